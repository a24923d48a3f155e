//! The frames of STOMP 1.0, 1.1 and 1.2, as ActiveMQ Classic reads and writes them.

mod layout;
#[cfg(test)]
mod tests;

use bytes::Bytes;
use thiserror::Error;

use crate::layout::Layout;
pub use crate::layout::{MAX_FRAME_LENGTH, frame_label, frame_length};

/// A version of the protocol. `CONNECT` and `CONNECTED` are always in 1.0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Version {
    /// Writes no escapes, and trims the values of headers.
    V1_0,
    /// Ends lines with a line feed only.
    V1_1,
    /// Also has an escape for a carriage return.
    V1_2,
}

impl Version {
    /// The highest version in a list such as `1.0,1.1`.
    pub fn highest_of(list: &str) -> Option<Version> {
        let is_listed = |version: &Version| list.trim().split(',').any(|it| it == version.name());
        [Version::V1_2, Version::V1_1, Version::V1_0].into_iter().find(is_listed)
    }

    /// The version as headers name it.
    pub fn name(self) -> &'static str {
        match self {
            Version::V1_0 => "1.0",
            Version::V1_1 => "1.1",
            Version::V1_2 => "1.2",
        }
    }
}

/// Bytes that are not a frame, with ActiveMQ's description. The stream cannot be read any further.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
#[error("{0}")]
pub struct DecodeError(&'static str);

/// A frame. A heart-beat has an empty command.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Frame {
    /// The first line, such as `SEND`.
    pub command: String,
    /// The names and values without escapes, in order. Of a repeated header, the first counts.
    pub headers: Vec<(String, String)>,
    /// A body with a zero byte needs the header `content-length`.
    pub body: Bytes,
}

impl Frame {
    /// A frame without headers and body.
    pub fn new(command: &str) -> Frame {
        Frame { command: command.into(), ..Frame::default() }
    }

    /// Adds a header.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl Into<String>) -> Frame {
        self.headers.push((name.into(), value.into()));
        self
    }

    /// Sets the body.
    #[must_use]
    pub fn with_body(self, body: impl Into<Bytes>) -> Frame {
        Frame { body: body.into(), ..self }
    }

    /// The value of the first header with this name.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Decodes the bytes that [`frame_length`] has measured. Invalid UTF-8 in a header is replaced.
    ///
    /// # Errors
    /// If the frame is incomplete, malformed or beyond a limit.
    pub fn decode(bytes: Bytes, version: Version) -> Result<Frame, DecodeError> {
        let layout = Layout::of(&bytes)?.filter(|it| it.length <= bytes.len());
        let Layout { command, headers, body, .. } = layout.ok_or(DecodeError("The frame is incomplete"))?;
        let headers = headers.into_iter().map(|line| decode_header(line, version)).collect();
        Ok(Frame { command: String::from_utf8_lossy(command).into(), headers, body: bytes.slice(body) })
    }

    /// The frame's bytes on the wire. As in ActiveMQ, a line feed follows the zero byte.
    pub fn encode(&self, version: Version) -> Bytes {
        if self.command.is_empty() {
            return Bytes::from_static(b"\n");
        }
        let mut head = format!("{}\n", self.command);
        for (name, value) in &self.headers {
            escape(name, version, &mut head);
            head.push(':');
            escape(value, version, &mut head);
            head.push('\n');
        }
        [head.as_bytes(), b"\n", &self.body, b"\0\n"].concat().into()
    }
}

fn decode_header(line: &[u8], version: Version) -> (String, String) {
    let line = String::from_utf8_lossy(line.strip_suffix(b"\r").filter(|_| version != Version::V1_1).unwrap_or(line));
    let (name, value) = line.split_once(':').unwrap_or((&line, ""));
    let value = if version == Version::V1_0 { value.trim_ascii() } else { value };
    (unescape(name, version), unescape(value, version))
}

fn unescape(mut text: &str, version: Version) -> String {
    let mut out = String::with_capacity(text.len());
    while let Some((before, after)) = text.split_once('\\') {
        let (character, length) = match after.as_bytes().first() {
            Some(b'n') => ('\n', 1),
            Some(b'c') => (':', 1),
            Some(b'\\') => ('\\', 1),
            Some(b'r') if version == Version::V1_2 => ('\r', 1),
            _ => ('\\', 0),
        };
        out.push_str(before);
        out.push(character);
        text = &after[length..];
    }
    out + text
}

fn escape(text: &str, version: Version, out: &mut String) {
    for character in text.chars() {
        match (character, version) {
            ('\n', Version::V1_0) => out.push(' '),
            (_, Version::V1_0) => out.push(character),
            ('\n', _) => out.push_str("\\n"),
            (':', _) => out.push_str("\\c"),
            ('\\', _) => out.push_str("\\\\"),
            ('\r', Version::V1_2) => out.push_str("\\r"),
            _ => out.push(character),
        }
    }
}
