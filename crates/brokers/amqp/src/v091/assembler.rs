//! Joins the frames of one channel into commands: a method, and for some methods a header and body frames.

use bytes::{Bytes, BytesMut};

use super::exception::{Exception, ReplyCode};
use super::frame::Payload;
use super::method::Method;
use crate::Restriction;

/// A complete method, with its content if it has any.
#[derive(Clone, Debug, PartialEq)]
pub struct Command {
    /// The method.
    pub method: Method,
    /// Present exactly if [`Method::has_content`].
    pub content: Option<Content>,
}

/// A message's properties and body.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Content {
    /// The encoded [`super::Properties`].
    pub properties: Bytes,
    /// The body, joined from its frames.
    pub body: Bytes,
}

/// The frame that a channel expects next.
#[derive(Default)]
pub enum Assembler {
    /// A method frame.
    #[default]
    Method,
    /// The content header of this method.
    Header(Method),
    /// A body frame.
    Body(PartialContent),
}

/// A command whose body is incomplete.
pub struct PartialContent {
    method: Method,
    properties: Bytes,
    size: u64,
    missing: u64,
    /// `None` for a message that is too large. Its frames are counted and dropped, so that it takes no memory.
    body: Option<BytesMut>,
}

impl Assembler {
    /// Adds a frame, and returns the command if it is complete. After an error, a method is expected.
    ///
    /// # Errors
    /// If the frame is not the expected one, or the message is larger than `max_message_size`.
    pub fn push(&mut self, payload: Payload, max_message_size: u64) -> Result<Option<Command>, Exception> {
        let unexpected = |text: &str| Exception::new(ReplyCode::UnexpectedFrame, text);
        let partial = match (std::mem::take(self), payload) {
            (Assembler::Method, Payload::Method(method)) if method.has_content() => {
                *self = Assembler::Header(method);
                return Ok(None);
            }
            (Assembler::Method, Payload::Method(method)) => return Ok(Some(Command { method, content: None })),
            (Assembler::Method, _) => return Err(unexpected("expected method frame, got non method frame instead")),
            (Assembler::Header(method), Payload::Header { class, body_size, properties }) if class == method.id().0 => {
                let body = (body_size <= max_message_size).then(BytesMut::new);
                PartialContent { method, properties, size: body_size, missing: body_size, body }
            }
            (Assembler::Header(method), other) => {
                let found = match other {
                    Payload::Header { class, .. } => format!("one for class {class}"),
                    _ => "non content header frame".to_owned(),
                };
                let text = format!("expected content header for class {}, got {found} instead", method.id().0);
                return Err(unexpected(&text).caused_by(method.id()));
            }
            (Assembler::Body(mut partial), Payload::Body(part)) if part.len() as u64 <= partial.missing => {
                partial.missing -= part.len() as u64;
                partial.body.iter_mut().for_each(|body| body.extend_from_slice(&part));
                partial
            }
            (Assembler::Body(partial), _) => {
                let text = "expected content body, got non content body frame instead";
                return Err(unexpected(text).caused_by(partial.method.id()));
            }
        };
        if partial.missing > 0 {
            *self = Assembler::Body(partial);
            return Ok(None);
        }
        let PartialContent { method, properties, size, body, .. } = partial;
        let Some(body) = body else {
            let text = format!("message size {size} is larger than configured max size {max_message_size}");
            let exception = Exception::new(ReplyCode::PreconditionFailed, text).because_of(Restriction::MessageSize);
            return Err(exception.caused_by(method.id()));
        };
        Ok(Some(Command { method, content: Some(Content { properties, body: body.freeze() }) }))
    }
}
