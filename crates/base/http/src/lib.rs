//! Reads and writes HTTP/1.1 (RFC 9112), without I/O.

mod body;
mod head;
mod request;
mod response;
mod response_parser;

use host::{Framing, Label};
use trace::{Name, Protocol};

pub use self::body::{Body, parse_chunks};
pub use self::head::{Invalid, RequestHead, ResponseHead, tokens};
pub use self::request::{MAX_HEAD_BYTES, MAX_REQUEST_BYTES, Parsed, Parser, Request};
pub use self::response::{CONTINUE, response, response_with};
pub use self::response_parser::{Response, ResponseError, ResponseParser};

const METHODS: [&str; 7] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];

/// The framing of HTTP connections. A frame is the bytes of one write, because the length of an HTTP message can depend on earlier
/// ones (HEAD, `Expect`).
pub fn framing() -> Framing {
    Framing {
        protocol: Protocol::Http,
        maximum: u32::MAX as usize,
        length: |buffered| Ok(Some(buffered.len()).filter(|length| *length > 0)),
        describe: |frame, is_request| {
            let method = METHODS.into_iter().find(|method| frame.starts_with(method.as_bytes()));
            Label { api: method.filter(|_| is_request).map(Name::new), correlation: 0 }
        },
    }
}
