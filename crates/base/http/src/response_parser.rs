//! Parses the response to a request.

use bytes::{Buf, BytesMut};

use crate::{Body, Invalid, ResponseHead};

/// The limit for a response with its body, in bytes.
const MAX_RESPONSE_BYTES: usize = 16 << 20;

/// A complete response.
#[derive(PartialEq, Eq, Debug)]
pub struct Response {
    /// The status code.
    pub status: u16,
    /// The names and values, in their order.
    pub headers: Vec<(String, bytes::Bytes)>,
    /// The body, joined from its chunks.
    pub body: Vec<u8>,
}

impl Response {
    /// Creates a response.
    pub fn new(status: u16, body: Vec<u8>) -> Response {
        Response { status, headers: Vec::new(), body }
    }
}

/// The reason why a request got no response. The texts are few, since events intern them.
pub type ResponseError = &'static str;
const INVALID: ResponseError = "the response is not HTTP/1.1";

/// The received bytes of a connection with one request.
#[derive(Default)]
pub struct ResponseParser {
    bytes: BytesMut,
    received: usize,
    /// Whether the request's method is HEAD, whose response has no body.
    is_head: bool,
    /// The response whose body is incomplete.
    current: Option<(Response, Body)>,
}

impl ResponseParser {
    /// Creates the parser for a request with this method.
    pub fn new(method: &str) -> ResponseParser {
        ResponseParser { is_head: method == "HEAD", ..ResponseParser::default() }
    }

    /// Adds bytes, and returns the response if they complete it.
    pub fn push(&mut self, bytes: &[u8]) -> Result<Option<Response>, ResponseError> {
        self.received += bytes.len();
        if self.received > MAX_RESPONSE_BYTES {
            return Err("the response exceeds 16 MiB");
        }
        self.bytes.extend_from_slice(bytes);
        self.parse().map_err(|_| INVALID)?;
        Ok(self.take_at(Body::Complete))
    }

    /// Returns the response after the server has closed the connection.
    pub fn finish(mut self) -> Result<Response, ResponseError> {
        self.take_at(Body::UntilClose).ok_or("connection closed")
    }

    fn parse(&mut self) -> Result<(), Invalid> {
        loop {
            if let Some((response, body)) = &mut self.current {
                return body.collect(&mut self.bytes, &mut response.body).map(drop);
            }
            let Some(head) = ResponseHead::parse(&self.bytes)? else { return Ok(()) };
            self.bytes.advance(head.length);
            // Interim responses precede the final one.
            if head.status >= 200 {
                let body = Body::of_response(&head, self.is_head)?;
                self.current = Some((Response { status: head.status, headers: head.headers, body: Vec::new() }, body));
            }
        }
    }

    fn take_at(&mut self, end: Body) -> Option<Response> {
        self.current.take_if(|(_, body)| *body == end).map(|(response, _)| response)
    }
}

#[cfg(test)]
mod tests {
    use host::Entropy;

    use super::*;

    /// Feeds the text in pieces of `size` bytes. Also returns whether the result needed the end of the connection.
    fn parse(method: &str, text: &str, size: usize) -> (Result<Response, ResponseError>, bool) {
        let mut parser = ResponseParser::new(method);
        let early = text.as_bytes().chunks(size).find_map(|piece| parser.push(piece).transpose());
        let (result, needs_close) = early.map_or_else(|| (parser.finish(), true), |result| (result, false));
        (result.map(|it| Response::new(it.status, it.body)), needs_close)
    }

    #[test]
    fn a_body_ends_at_its_length_its_last_chunk_or_the_close() {
        for (method, text, status, body, needs_close) in [
            ("POST", "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201 \r\ncontent-length: 2\r\n\r\nhi", 201, "hi", false),
            (
                "GET",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\r\n\r\n1\r\nh\r\n1\r\ni\r\n0\r\n\r\n",
                200,
                "hi",
                false,
            ),
            ("GET", "HTTP/1.0 500 No\r\n\r\nhi", 500, "hi", true),
            ("GET", "HTTP/1.1 204 No Content\r\n\r\n", 204, "", false),
            ("HEAD", "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n", 200, "", false),
        ] {
            for size in 1..=text.len() {
                assert_eq!(parse(method, text, size), (Ok(Response::new(status, body.into())), needs_close), "{text}");
            }
        }
    }

    #[test]
    fn a_truncated_or_malformed_response_is_no_response() {
        for (text, error) in [
            ("", "connection closed"),
            ("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nhi", "connection closed"),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n", "connection closed"),
            ("HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n", INVALID),
            ("HTTP/1.1 000 OK\r\n\r\n", INVALID),
            ("220 mail ESMTP\r\n", INVALID),
        ] {
            assert_eq!(parse("GET", text, 5).0, Err(error), "{text}");
        }
    }

    #[test]
    fn random_responses_are_the_same_however_the_bytes_are_split() {
        let heads = ["200 \r\nTransfer-Encoding: chunked\r\n", "200 \r\nContent-Length: ", "103 \r\n\r\nHTTP/1.1 404 "];
        let pieces = ["\r\n", "\r\n", "\r\n\r\n", "0", "1", "2", "ü", "ffffffffffffffff", "99999999999999999999"];
        let mut entropy = Entropy::new(1, &["responses"]);
        for head in heads.repeat(300) {
            let rest: String = (0..6).map(|_| pieces[entropy.below(pieces.len() as u64) as usize]).collect();
            let text = format!("HTTP/1.1 {head}{rest}");
            assert_eq!(parse("GET", &text, 1).0, parse("GET", &text, text.len()).0, "{text:?}");
        }
    }
}
