//! Blocking requests to nodes.

use std::io::{self, Read, Write};
use std::net::SocketAddr;

use bytes::Bytes;
use wire::kafka::{MAXIMUM_FRAME, Request, RequestHeader, Response, decode_response, encode_request};

use crate::probe::connect;

/// Sends `ruok` to a ZooKeeper node. Without a quorum the node closes the connection.
pub(super) fn responds_to_ruok(socket: SocketAddr) -> io::Result<bool> {
    let mut stream = connect(socket)?;
    stream.write_all(b"ruok")?;
    let mut response = [0; 4];
    stream.read_exact(&mut response)?;
    Ok(response == *b"imok")
}

/// Sends a request to a broker, in the newest version.
pub(crate) fn call(socket: SocketAddr, request: &Request) -> io::Result<Response> {
    let (api, version) = (request.api(), request.api().range().maximum);
    let frame = encode_request(&RequestHeader::new(api, version, 1, None), request).map_err(io::Error::other)?.join();
    let mut stream = connect(socket)?;
    stream.write_all(&frame)?;
    let mut frame = vec![0; 4];
    stream.read_exact(&mut frame)?;
    let length = u32::from_be_bytes([frame[0], frame[1], frame[2], frame[3]]) as usize;
    if length > MAXIMUM_FRAME {
        return Err(io::ErrorKind::InvalidData.into());
    }
    frame.resize(4 + length, 0);
    stream.read_exact(&mut frame[4..])?;
    let (_, response) = decode_response(api.key(), version, Bytes::from(frame)).map_err(io::Error::other)?;
    Ok(response)
}
