//! Finds frame boundaries in ZooKeeper's protocol, and identifies a frame from its first bytes.

use super::code::{OpCode, xid};
use crate::frame::{FrameError, Label, PREFIX, read_i32, total_length};

/// The longest request that a server accepts, without its prefix: the default of its `jute.maxbuffer`, just under 1 MiB.
pub const MAXIMUM_REQUEST: usize = 0xfffff;

/// The longest message of any kind, without its prefix: the default of a client's `jute.maxbuffer`. Replies may be
/// longer than requests, because they add a stat to the data, and a list of children can grow with every create.
pub const MAXIMUM_FRAME: usize = 4 << 20;

/// Total length (prefix included) of the first frame in `buffered`, or `None` if the prefix is incomplete.
///
/// # Errors
/// If the declared length is negative or over [`MAXIMUM_FRAME`].
pub fn frame_length(buffered: &[u8]) -> Result<Option<usize>, FrameError> {
    total_length(buffered, MAXIMUM_FRAME)
}

/// The length of `buffered` if it is plain text instead of a frame: a four-letter word or the response to one. Four
/// printable characters would be a length over 500 MB, so there is no ambiguity.
pub fn text_length(buffered: &[u8]) -> Option<usize> {
    let first: &[u8; PREFIX] = buffered.first_chunk()?;
    first.iter().all(u8::is_ascii_graphic).then_some(buffered.len())
}

/// The four-letter word at the start of `buffered`, if any. Read as a prefix, each would be a length over 1.6 GB, so
/// there is no ambiguity.
pub fn four_letter_word(buffered: &[u8]) -> Option<&'static str> {
    const WORDS: &[&str] = &[
        "conf", "cons", "crst", "dirs", "dump", "envi", "hash", "isro", "lead", "mntr", "ruok", "srst", "srvr", "stat",
        "wchc", "wchp", "wchs",
    ];
    WORDS.iter().find(|word| buffered.starts_with(word.as_bytes())).copied()
}

/// Extracts the operation and xid of a frame (prefix included). A reply's operation is known only for reserved xids.
/// The connect request and response have no header; they start with 0, which no client uses as an xid, and are labelled
/// `CreateSession`.
pub fn describe(frame: &[u8], from_client: bool) -> Label {
    let Some(xid) = read_i32(frame, PREFIX) else { return Label::default() };
    let operation = match xid {
        0 => Some(OpCode::CreateSession.code()),
        _ if from_client => read_i32(frame, PREFIX + 4),
        xid::NOTIFICATION => Some(OpCode::Notification.code()),
        xid::PING => Some(OpCode::Ping.code()),
        xid::AUTH => Some(OpCode::Auth.code()),
        xid::SET_WATCHES => Some(OpCode::SetWatches.code()),
        _ => None,
    };
    Label { api: operation.and_then(|code| i16::try_from(code).ok()), correlation: xid }
}
