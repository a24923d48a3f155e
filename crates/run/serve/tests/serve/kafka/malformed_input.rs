//! Tests that malformed input closes only the connection on which it arrived.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use serve::Node;
use wire::kafka::messages::ApiVersionsRequest;
use wire::kafka::{Api, Request, RequestHeader, encode_request};

use super::load::create_topic_with;
use super::support::TestCluster;

fn connect(socket: SocketAddr) -> TcpStream {
    let stream = TcpStream::connect(socket).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    stream.set_nodelay(true).unwrap();
    stream
}

/// Discards any response, and returns whether the peer then closed the connection.
fn is_closed_by_peer(stream: &mut TcpStream) -> bool {
    let mut response = [0; 1024];
    loop {
        match stream.read(&mut response) {
            Ok(0) => return true,
            Ok(_) => {}
            Err(error) => return error.kind() == std::io::ErrorKind::ConnectionReset,
        }
    }
}

/// Whether the broker responds to ApiVersions on this connection.
fn responds_to_api_versions(stream: &mut TcpStream) -> bool {
    let request: Request = ApiVersionsRequest::default().into();
    let frame = encode_request(&RequestHeader::new(Api::ApiVersions, 0, 7, None), &request).unwrap().join();
    let mut prefix = [0; 4];
    stream.write_all(&frame).and_then(|()| stream.read_exact(&mut prefix)).is_ok()
        && u32::from_be_bytes(prefix) > 4
        && stream.read_exact(&mut vec![0; u32::from_be_bytes(prefix) as usize]).is_ok()
}

/// A frame with a request header of this API and version, and a body.
fn request(api: i16, version: i16, body: &[u8]) -> Vec<u8> {
    let mut frame = Vec::new();
    frame.extend_from_slice(&[0; 4]);
    frame.extend_from_slice(&api.to_be_bytes());
    frame.extend_from_slice(&version.to_be_bytes());
    frame.extend_from_slice(&1_i32.to_be_bytes());
    frame.extend_from_slice(&(-1_i16).to_be_bytes()); // no client id
    frame.extend_from_slice(body);
    let length = frame.len() as u32 - 4;
    frame[..4].copy_from_slice(&length.to_be_bytes());
    frame
}

#[test]
fn a_malformed_frame_closes_only_its_connection() {
    let mut served = TestCluster::start(1, 1, &[]);
    let socket = served.layout.client_socket(Node::Broker(1));
    let mut valid = connect(socket);
    assert!(responds_to_api_versions(&mut valid));
    let malformed: [(&str, Vec<u8>); 7] = [
        ("text", b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n".to_vec()),
        ("a length of 2 GiB", [&0x7fff_ffff_u32.to_be_bytes()[..], &[0; 64]].concat()),
        ("a negative length", [&(-1_i32).to_be_bytes()[..], &[0; 64]].concat()),
        ("a length of 0", vec![0; 4]),
        ("a frame too short for a header", vec![0, 0, 0, 2, 0, 18]),
        ("Metadata with 2 billion topics", request(3, 1, &i32::MAX.to_be_bytes())),
        ("Metadata with a compact array of 2^32 topics", request(3, 12, &[0, 0xff, 0xff, 0xff, 0xff, 0x0f])),
    ];
    for (label, bytes) in &malformed {
        let mut stream = connect(socket);
        stream.write_all(bytes).unwrap();
        assert!(is_closed_by_peer(&mut stream), "{label}");
        assert!(responds_to_api_versions(&mut valid), "after {label}");
    }
    served.assert_alive();
    served.shut_down();
}

#[test]
fn a_partial_frame_is_buffered_and_blocks_no_other_connection() {
    let mut served = TestCluster::start(1, 1, &[]);
    let socket = served.layout.client_socket(Node::Broker(1));
    let frame = request(18, 0, &[]);
    let mut slow: Vec<TcpStream> = (0..frame.len()).map(|_| connect(socket)).collect();
    for (sent, stream) in slow.iter_mut().enumerate() {
        stream.write_all(&frame[..sent]).unwrap();
    }
    assert!(responds_to_api_versions(&mut connect(socket)));
    for (sent, stream) in slow.iter_mut().enumerate() {
        stream.write_all(&frame[sent..]).unwrap();
        stream.read_exact(&mut [0; 8]).unwrap();
    }
    drop(slow);
    let mut truncated = connect(socket);
    truncated.write_all(&frame[..6]).unwrap();
    drop(truncated);
    assert!(responds_to_api_versions(&mut connect(socket)));
    served.assert_alive();
    served.shut_down();
}

#[test]
#[ignore = "slow"]
fn a_broker_survives_garbage_bodies_for_every_client_api() {
    let mut served = TestCluster::start(1, 1, &[]);
    let socket = served.layout.client_socket(Node::Broker(1));
    let bodies: [&[u8]; 4] = [&[0xff; 64], &[0x7f, 0xff, 0xff, 0xff].repeat(16), &[0x01; 64], &[0; 64]];
    // Skip the inter-broker APIs: brokers trust these requests, as Kafka does without authorization.
    let client_apis = (-1..70).filter(|key| !matches!(key, 4..=7));
    for api in client_apis {
        for version in (0..14).chain([-1, i16::MAX]) {
            for body in bodies {
                let mut stream = connect(socket);
                let _ = stream.write_all(&request(api, version, body)); // the connection may be closed already
            }
        }
    }
    assert!(responds_to_api_versions(&mut connect(socket)));
    served.assert_alive();
    served.shut_down();
}

#[test]
fn the_ensemble_survives_garbage_on_all_its_ports() {
    let mut served = TestCluster::start(1, 3, &[]);
    let ports: Vec<SocketAddr> = served.layout.addresses().into_values().collect();
    for socket in ports.iter().copied() {
        for bytes in
            [&[0xff; 64][..], &[0x7f, 0xff, 0xff, 0xff, 1], &[0; 64], &[0, 0, 0, 8, 1, 1, 1, 1, 1, 1, 1, 1], b"ruok"]
        {
            let mut stream = connect(socket);
            let _ = stream.write_all(bytes);
            drop(stream);
        }
    }
    create_topic_with(&served.layout.bootstrap(), "after", 1);
    served.assert_alive();
    served.shut_down();
}
