//! Finds the parts and the end of a frame, which are the same in all versions.

use std::ffi::CStr;
use std::ops::Range;

use crate::DecodeError;

const MAX_COMMAND_LENGTH: usize = 1024;
const MAX_HEADER_LENGTH: usize = 10 << 10;
const MAX_HEADERS: usize = 1000;
const MAX_BODY_LENGTH: usize = 100 << 20;
/// The largest result of [`frame_length`], in bytes. It leaves room for a `MESSAGE` with the largest message of AMQP.
pub const MAX_FRAME_LENGTH: usize = 256 << 20;

const BODY_TOO_LONG: DecodeError = DecodeError("The maximum data length was exceeded");
#[rustfmt::skip]
const COMMANDS: [&str; 15] = [
    "CONNECT", "STOMP", "SEND", "SUBSCRIBE", "UNSUBSCRIBE", "ACK", "NACK", "BEGIN", "COMMIT", "ABORT", "DISCONNECT",
    "CONNECTED", "MESSAGE", "RECEIPT", "ERROR",
];

pub struct Layout<'a> {
    pub command: &'a [u8],
    /// The lines without their line feeds.
    pub headers: Vec<&'a [u8]>,
    pub body: Range<usize>,
    /// Exceeds the buffered bytes if a body of a known length is incomplete.
    pub length: usize,
}

impl Layout<'_> {
    /// Returns `None` if too few bytes are buffered to know the frame's length.
    pub fn of(buffered: &[u8]) -> Result<Option<Layout<'_>>, DecodeError> {
        let line_ends = buffered.iter().take(MAX_COMMAND_LENGTH).take_while(|it| matches!(it, b'\r' | b'\n')).count();
        if line_ends > 0 {
            return Ok(Some(Layout { command: b"", headers: Vec::new(), body: 0..0, length: line_ends }));
        }
        let mut rest = buffered;
        let Some(command) = take_line(&mut rest, MAX_COMMAND_LENGTH, "The maximum command length was exceeded")? else {
            return Ok(None);
        };
        let (command, mut headers) = (command.trim_ascii(), Vec::new());
        if command.is_empty() {
            return Ok(Some(Layout { command, headers, body: 0..0, length: buffered.len() - rest.len() }));
        }
        loop {
            match take_line(&mut rest, MAX_HEADER_LENGTH, "The maximum header length was exceeded")? {
                None => return Ok(None),
                Some(b"" | b"\r") => break,
                Some(_) if headers.len() == MAX_HEADERS => {
                    return Err(DecodeError("The maximum number of headers was exceeded"));
                }
                Some(line) => headers.push(line),
            }
        }
        let declared = headers.iter().find_map(|line| line.strip_prefix(b"content-length:"));
        let Some(size) = body_size(rest, declared.filter(|_| matches!(command, b"SEND" | b"MESSAGE")))? else {
            return Ok(None);
        };
        let start = buffered.len() - rest.len();
        let length = start + size + 1 + usize::from(rest.get(size + 1) == Some(&b'\n'));
        Ok(Some(Layout { command, headers, body: start..start + size, length }))
    }
}

fn take_line<'a>(rest: &mut &'a [u8], limit: usize, error: &'static str) -> Result<Option<&'a [u8]>, DecodeError> {
    let Some(end) = rest.iter().take(limit + 1).position(|it| *it == b'\n') else {
        return if rest.len() > limit { Err(DecodeError(error)) } else { Ok(None) };
    };
    let line = &rest[..end];
    *rest = &rest[end + 1..];
    Ok(Some(line))
}

fn body_size(rest: &[u8], declared: Option<&[u8]>) -> Result<Option<usize>, DecodeError> {
    let Some(declared) = declared else {
        return match CStr::from_bytes_until_nul(&rest[..rest.len().min(MAX_BODY_LENGTH + 1)]) {
            Ok(body) => Ok(Some(body.count_bytes())),
            Err(_) if rest.len() > MAX_BODY_LENGTH => Err(BODY_TOO_LONG),
            Err(_) => Ok(None),
        };
    };
    let number = str::from_utf8(declared).ok().and_then(|it| it.trim().parse::<i32>().ok());
    let number = number.ok_or(DecodeError("Specified content-length is not a valid integer"))?;
    match usize::try_from(number) {
        Err(_) => Err(DecodeError("Specified content-length may not be negative")),
        Ok(size) if size > MAX_BODY_LENGTH => Err(BODY_TOO_LONG),
        Ok(size) if rest.get(size).is_some_and(|end| *end != 0) => {
            Err(DecodeError("content-length bytes were read and there was no trailing null byte"))
        }
        Ok(size) => Ok(Some(size)),
    }
}

/// Returns the length of the frame at the start of `buffered`, or `None` if too few bytes are buffered to know. Line ends
/// between frames are a heart-beat, except for one line feed that has arrived with its frame.
///
/// Bytes that cannot be a frame count as one, so that the connection gets them at once and responds with an error.
pub fn frame_length(buffered: &[u8]) -> Option<usize> {
    Layout::of(buffered).map_or(Some(buffered.len().min(MAX_FRAME_LENGTH)), |layout| Some(layout?.length))
}

/// Returns a complete frame's name in traces: its command, or `heart-beat` or `invalid`.
pub fn frame_label(frame: &[u8]) -> &'static str {
    match frame.split(|it| *it == b'\n').next().unwrap_or_default().trim_ascii() {
        b"" => "heart-beat",
        command => COMMANDS.into_iter().find(|it| it.as_bytes() == command).unwrap_or("invalid"),
    }
}
