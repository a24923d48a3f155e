//! Tests of the framing, the escapes and the limits.

use bytes::Bytes;

use crate::Version::{V1_0, V1_1, V1_2};
use crate::{Frame, Version, frame_label, frame_length};

fn decode(bytes: &[u8], version: Version) -> Result<Frame, String> {
    assert_eq!(frame_length(bytes), Some(bytes.len()));
    Frame::decode(Bytes::copy_from_slice(bytes), version).map_err(|error| error.to_string())
}

/// A generator of numbers below a limit (xorshift).
fn numbers(mut state: u64) -> impl FnMut(usize) -> usize {
    move |limit| {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        state as usize % limit
    }
}

#[test]
fn each_version_reads_headers_by_its_own_rules() {
    let values = [V1_0, V1_1, V1_2].map(|version| {
        let frame = decode(b"SEND\r\nk: a\\cb\\r\\t\r\nk:second\n\r\nbody\0", version).unwrap();
        assert_eq!((frame.command.as_str(), &frame.body[..]), ("SEND", &b"body"[..]));
        frame.header("k").unwrap().to_owned()
    });
    assert_eq!(values, ["a:b\\r\\t", " a:b\\r\\t\r", " a:b\r\\t"]);
}

#[test]
fn a_content_length_lets_a_body_have_zero_bytes() {
    assert_eq!(frame_length(b"SEND\ncontent-length:3\n\na"), Some(27));
    assert_eq!(decode(b"SEND\ncontent-length:3\n\na\0b\0", V1_2).unwrap().body, b"a\0b"[..]);
}

#[test]
fn line_ends_between_frames_are_a_heart_beat() {
    assert_eq!(frame_length(b"\r\n\nSEND"), Some(3));
    assert_eq!((decode(b"\n", V1_2), frame_label(b"\r\n")), (Ok(Frame::default()), "heart-beat"));
}

#[test]
fn bytes_beyond_a_limit_are_refused_before_their_frame_ends() {
    let cases = [
        ("X".repeat(1025), "command length"),
        (format!("SEND\n{}", "x".repeat(10_241)), "header length"),
        (format!("SEND\n{}", "a:b\n".repeat(1001)), "number of headers"),
        ("SEND\ncontent-length:104857601\n\n".into(), "data length"),
        ("SEND\ncontent-length:-1\n\n".into(), "negative"),
        ("SEND\ncontent-length:x\n\n".into(), "not a valid integer"),
        ("SEND\ncontent-length:1\n\nab".into(), "no trailing null"),
    ];
    for (text, problem) in cases {
        assert!(decode(text.as_bytes(), V1_2).unwrap_err().contains(problem), "{problem}");
    }
}

#[test]
fn random_frames_survive_encoding_and_no_part_of_one_is_taken_for_a_frame() {
    let mut next = numbers(1);
    for _ in 0..500 {
        let mut text =
            || (0..next(6)).map(|_| ['a', ':', '\\', '\n', '\r', 'c', 'é', ' '][next(8)]).collect::<String>();
        let frame = Frame::new("SEND").with(&text(), text()).with(&text(), text()).with_body(text());
        let bytes = frame.encode(V1_2);
        assert_eq!(decode(&bytes, V1_2), Ok(frame));
        assert!((0..bytes.len() - 1).all(|end| frame_length(&bytes[..end]).is_none()));
    }
}

#[test]
fn random_bytes_never_panic() {
    let parts: [&[u8]; 9] = [b"SEND", b"\n", b"\n", b"\r", b"\0", b"content-length:", b"2", b"\\", b"\xff"];
    let (mut next, mut decoded) = (numbers(2), 0);
    for _ in 0..20_000 {
        let bytes: Bytes = (0..next(12)).flat_map(|_| parts[next(parts.len())]).copied().collect();
        assert_ne!(frame_length(&bytes), Some(0));
        decoded += usize::from(Frame::decode(bytes, V1_2).is_ok_and(|frame| !frame.command.is_empty()));
    }
    assert!(decoded > 100, "{decoded}");
}
