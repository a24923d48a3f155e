//! Errors that close a channel or a connection, with RabbitMQ's codes and texts.

use std::fmt::Display;

use amq_protocol_types::ShortString;

use super::frame::{FrameError, Payload};
use super::method::{Method, MethodId};
use crate::Restriction;

macro_rules! reply_codes {
    ($($code:literal $variant:ident $name:literal $closes:ident;)*) => {
        /// The code of an error. The specification calls those that close a connection hard errors.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum ReplyCode {
            $(#[doc = concat!("`", $name, "`, which closes the ", stringify!($closes), ".")] $variant = $code,)*
        }

        impl ReplyCode {
            /// The name that begins the error's text, such as `NOT_FOUND`.
            pub fn name(self) -> &'static str {
                match self { $(ReplyCode::$variant => $name,)* }
            }

            /// Whether the error closes the whole connection, and not only its channel.
            pub fn closes_connection(self) -> bool {
                match self { $(ReplyCode::$variant => stringify!($closes) == "connection",)* }
            }
        }
    };
}

reply_codes! {
    311 ContentTooLarge "CONTENT_TOO_LARGE" channel;
    320 ConnectionForced "CONNECTION_FORCED" connection;
    402 InvalidPath "INVALID_PATH" connection;
    403 AccessRefused "ACCESS_REFUSED" channel;
    404 NotFound "NOT_FOUND" channel;
    405 ResourceLocked "RESOURCE_LOCKED" channel;
    406 PreconditionFailed "PRECONDITION_FAILED" channel;
    501 FrameError "FRAME_ERROR" connection;
    502 SyntaxError "SYNTAX_ERROR" connection;
    503 CommandInvalid "COMMAND_INVALID" connection;
    504 ChannelError "CHANNEL_ERROR" connection;
    505 UnexpectedFrame "UNEXPECTED_FRAME" connection;
    506 ResourceError "RESOURCE_ERROR" connection;
    530 NotAllowed "NOT_ALLOWED" connection;
    540 NotImplemented "NOT_IMPLEMENTED" connection;
    541 InternalError "INTERNAL_ERROR" connection;
}

/// An error that the server reports with `channel.close` or `connection.close`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exception {
    /// The kind of error.
    pub code: ReplyCode,
    /// The explanation that follows the code's name. May be empty.
    pub explanation: String,
    /// The method that caused the error, or (0, 0).
    pub method: MethodId,
    /// The restriction behind the error, which the client does not learn.
    pub restriction: Option<Restriction>,
}

impl Exception {
    /// An error that no method caused.
    pub fn new(code: ReplyCode, explanation: impl Display) -> Exception {
        Exception { code, explanation: explanation.to_string(), method: (0, 0), restriction: None }
    }

    /// The same error, caused by `method`.
    #[must_use]
    pub fn caused_by(self, method: MethodId) -> Exception {
        Exception { method, ..self }
    }

    /// The same error, with the restriction behind it.
    #[must_use]
    pub fn because_of(self, restriction: Restriction) -> Exception {
        Exception { restriction: Some(restriction), ..self }
    }

    /// The code's name and the explanation, as the client gets them.
    pub fn reply_text(&self) -> ShortString {
        let separator = if self.explanation.is_empty() { "" } else { " - " };
        ShortString::truncated(format!("{}{separator}{}", self.code.name(), self.explanation))
    }

    /// The method that reports the error on `channel`. Channel 0 is the connection.
    pub fn to_method(&self, channel: u16) -> Method {
        let reply_text = self.reply_text();
        let (reply_code, (class_id, method_id)) = (self.code as u16, self.method);
        match channel {
            0 => Method::ConnectionClose { reply_code, reply_text, class_id, method_id },
            _ => Method::ChannelClose { reply_code, reply_text, class_id, method_id },
        }
    }

    /// The error for a valid frame on the wrong channel or at the wrong time.
    pub(super) fn unexpected_frame(payload: &Payload) -> Exception {
        let (frame_type, bytes) = payload.encode();
        Exception::new(ReplyCode::UnexpectedFrame, describe_frame(frame_type, &bytes))
    }

    /// The error for a frame that cannot be decoded. For an unknown method RabbitMQ reports none, and only closes the socket.
    pub(super) fn invalid_frame(error: &FrameError) -> Option<Exception> {
        let invalid = |frame_type: &u8, payload: &[u8], reason: String| {
            Exception::new(ReplyCode::FrameError, format!("{}: {reason}", describe_frame(*frame_type, payload)))
        };
        Some(match error {
            FrameError::TooLarge { frame_type, size, limit } => {
                invalid(frame_type, &[], format!("{{frame_too_large,{size},{limit}}}"))
                    .because_of(Restriction::FrameSize)
            }
            FrameError::InvalidEnd { frame_type, payload, marker } => {
                invalid(frame_type, payload, format!("{{invalid_frame_end_marker,{marker}}}"))
            }
            FrameError::Invalid { frame_type, payload } => invalid(frame_type, payload, "unknown_frame".into()),
            FrameError::InvalidArguments { id, arguments } => {
                // The text is cut at 255 bytes anyway.
                let shown = erlang_binary(&arguments[..arguments.len().min(255)]);
                Exception::new(ReplyCode::FrameError, format!("cannot decode {shown}")).caused_by(*id)
            }
            FrameError::UnknownMethod(_) => return None,
        })
    }
}

fn describe_frame(frame_type: u8, payload: &[u8]) -> String {
    let (amount, shown) = if payload.len() <= 16 { ("all", payload) } else { ("first 16", &payload[..16]) };
    format!("type {frame_type}, {amount} octets = {}", erlang_binary(shown))
}

/// Formats bytes as Erlang does: `<<"ab">>` if they are printable, and else `<<0,20>>`.
fn erlang_binary(bytes: &[u8]) -> String {
    let is_printable = |byte: &u8| matches!(byte, b' '..=b'~' | b'\n' | b'\r' | b'\t');
    match std::str::from_utf8(bytes) {
        Ok(text) if !text.is_empty() && bytes.iter().all(is_printable) => format!("<<{text:?}>>"),
        _ => format!("<<{}>>", bytes.iter().map(u8::to_string).collect::<Vec<_>>().join(",")),
    }
}
