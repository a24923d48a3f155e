//! Reads the body of a message as its bytes arrive (sections 6.3 and 7.1).

use bytes::{Buf, Bytes, BytesMut};
use httparse::Status;

use crate::{Invalid, MAX_HEAD_BYTES, MAX_REQUEST_BYTES, RequestHead, ResponseHead, tokens};

/// The part of a body that comes next.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Body {
    /// Nothing follows.
    Complete,
    /// The last bytes of a body with a known length.
    Bytes(u64),
    /// The line that begins a chunk.
    ChunkSize,
    /// The last bytes of a chunk.
    Chunk(u64),
    /// The line break after a chunk.
    ChunkEnd,
    /// The lines after the last chunk.
    Trailers,
    /// All bytes until the connection is closed.
    UntilClose,
}

impl Body {
    /// The beginning of a request's body.
    pub fn of_request(head: &RequestHead) -> Result<Body, Invalid> {
        Body::declared(&head.headers, Body::Complete)
    }

    /// The beginning of a response's body. `is_head` says that the request's method was HEAD.
    pub fn of_response(head: &ResponseHead, is_head: bool) -> Result<Body, Invalid> {
        let is_empty = is_head || matches!(head.status, ..200 | 204 | 304);
        if is_empty { Ok(Body::Complete) } else { Body::declared(&head.headers, Body::UntilClose) }
    }

    fn declared(headers: &[(String, Bytes)], default: Body) -> Result<Body, Invalid> {
        if tokens(headers, "transfer-encoding").iter().any(|coding| coding == "chunked") {
            return Ok(Body::ChunkSize);
        }
        let length = tokens(headers, "content-length").first().map(|length| length.parse().map_err(|_| Invalid));
        Ok(length.transpose()?.map_or(default, |length| if length == 0 { Body::Complete } else { Body::Bytes(length) }))
    }

    /// Reads the next part. Returns its length and its data, or `None` if more bytes are needed or the body is complete.
    pub fn read<'a>(&mut self, bytes: &'a [u8]) -> Result<Option<(usize, &'a [u8])>, Invalid> {
        let (missing, more, end): (_, fn(u64) -> Body, _) = match *self {
            _ if bytes.is_empty() => return Ok(None),
            Body::Complete => return Ok(None),
            Body::UntilClose => return Ok(Some((bytes.len(), bytes))),
            Body::Bytes(missing) => (missing, Body::Bytes, Body::Complete),
            Body::Chunk(missing) => (missing, Body::Chunk, Body::ChunkEnd),
            Body::ChunkSize | Body::ChunkEnd | Body::Trailers => {
                return Ok(self.read_line(bytes)?.map(|length| (length, &[][..])));
            }
        };
        let length = missing.min(bytes.len() as u64);
        *self = if length == missing { end } else { more(missing - length) };
        Ok(Some((length as usize, &bytes[..length as usize])))
    }

    fn read_line(&mut self, bytes: &[u8]) -> Result<Option<usize>, Invalid> {
        let limit = if *self == Body::ChunkEnd { 2 } else { MAX_HEAD_BYTES };
        let Some(end) = bytes.iter().take(limit).position(|byte| *byte == b'\n') else {
            return if bytes.len() < limit { Ok(None) } else { Err(Invalid) };
        };
        *self = match (*self, &bytes[..=end]) {
            (Body::ChunkEnd, b"\r\n") => Body::ChunkSize,
            (Body::ChunkEnd, _) => return Err(Invalid),
            (Body::Trailers, b"\r\n" | b"\n") => Body::Complete,
            (Body::Trailers, _) => Body::Trailers,
            (_, line) => match httparse::parse_chunk_size(line) {
                Ok(Status::Complete((_, 0))) => Body::Trailers,
                Ok(Status::Complete((_, size))) => Body::Chunk(size),
                _ => return Err(Invalid),
            },
        };
        Ok(Some(end + 1))
    }

    /// Moves all data of the body from `received` to `data`. Returns the least length that the whole body has.
    pub(crate) fn collect(&mut self, received: &mut BytesMut, data: &mut Vec<u8>) -> Result<u64, Invalid> {
        while let Some((length, part)) = self.read(received)? {
            data.extend_from_slice(part);
            received.advance(length);
        }
        let missing = if let Body::Bytes(missing) | Body::Chunk(missing) = *self { missing } else { 0 };
        Ok(missing.saturating_add(data.len() as u64))
    }
}

/// Returns a chunked body and the length of its encoding, or `None` if that is invalid.
pub fn parse_chunks(bytes: &[u8]) -> Option<Status<(Vec<u8>, usize)>> {
    let (mut body, mut rest, mut data) = (Body::ChunkSize, BytesMut::from(bytes), Vec::new());
    body.collect(&mut rest, &mut data).ok().filter(|length| *length <= MAX_REQUEST_BYTES as u64)?;
    Some(if body == Body::Complete { Status::Complete((data, bytes.len() - rest.len())) } else { Status::Partial })
}
