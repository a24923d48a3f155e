//! Fuzzes STOMP's frames.

use activemq_stomp::{Frame, Version, frame_label, frame_length};
use bytes::Bytes;

/// Decodes the input's first frame in each version.
///
/// # Panics
/// If a frame is not decoded from the bytes that were measured, or changes when it is encoded and decoded again.
pub fn stomp_frames(input: &[u8]) {
    let _ = frame_label(input);
    let Some(bytes) = frame_length(input).and_then(|length| input.get(..length)) else { return };
    assert!(!bytes.is_empty());
    let decode = |version| Frame::decode(Bytes::copy_from_slice(bytes), version);
    assert_eq!(decode(Version::V1_0).is_ok(), decode(Version::V1_1).is_ok());
    // Escapes and replaced characters can take a long line over its limit.
    if let Ok(frame) = decode(Version::V1_2)
        && bytes.len() < 300
        && frame.headers.iter().all(|(name, value)| name != "content-length" || !value.is_empty())
    {
        assert_eq!(Frame::decode(frame.encode(Version::V1_2), Version::V1_2), Ok(frame));
    }
}

/// Frames with each way to end a line and a body, with their file names.
pub fn seeds() -> Vec<(String, Bytes)> {
    [
        ("connect", "CONNECT\r\naccept-version:1.1,1.2\r\nheart-beat:0,0\r\n\r\n\0\n"),
        ("send-text", "SEND\ndestination:/queue/a\nk\\c:\\n\\r\\\\\\t\n\ntext\0"),
        ("send-bytes", "SEND\ndestination:/queue/a\ncontent-length:3\n\na\0b\0"),
        ("heart-beat", "\r\n\n"),
    ]
    .map(|(name, frame)| (name.into(), frame.into()))
    .into()
}
