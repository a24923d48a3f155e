//! Parses requests.

use bytes::{Buf, Bytes, BytesMut};

use crate::{Body, Invalid, RequestHead, tokens};

/// The limit for the body of a request, in bytes.
pub const MAX_REQUEST_BYTES: usize = 16 << 20;
/// The limit for the request line with the headers, in bytes.
pub const MAX_HEAD_BYTES: usize = 64 << 10;

/// A complete request, without its headers.
#[derive(PartialEq, Eq, Debug)]
pub struct Request {
    /// The method, such as `GET`.
    pub method: String,
    /// The path and the query.
    pub target: String,
    /// The body, joined from its chunks.
    pub body: Vec<u8>,
    /// Whether the connection stays open after the response.
    pub keeps_alive: bool,
}

/// The result of [`Parser::next_request`].
#[derive(PartialEq, Eq, Debug)]
pub enum Parsed {
    /// More bytes are needed.
    Incomplete,
    /// The client waits for [`CONTINUE`](crate::CONTINUE). Returned once for a request.
    ExpectsContinue,
    /// A request, whose headers are in [`Parser::headers`].
    Request(Request),
    /// The bytes are no request, or one that is too large.
    Invalid,
}

/// The received bytes of one connection.
#[derive(Default)]
pub struct Parser {
    bytes: BytesMut,
    /// The request whose body is incomplete.
    current: Option<(RequestHead, Body)>,
    /// That body so far.
    data: Vec<u8>,
    /// The headers of the last complete request.
    pub headers: Vec<(String, Bytes)>,
}

impl Parser {
    /// Adds received bytes.
    pub fn push(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// The number of received bytes that belong to no complete request yet, without a parsed head.
    pub fn buffered_bytes(&self) -> usize {
        self.bytes.len() + self.data.len()
    }

    /// Removes the next complete request.
    pub fn next_request(&mut self) -> Parsed {
        self.parse().unwrap_or(Parsed::Invalid)
    }

    fn parse(&mut self) -> Result<Parsed, Invalid> {
        let is_new = self.current.is_none();
        if is_new && let Some(head) = RequestHead::parse(&self.bytes[..self.bytes.len().min(MAX_HEAD_BYTES)])? {
            let body = Body::of_request(&head)?;
            self.bytes.advance(head.length);
            self.current = Some((head, body));
        }
        let Some((head, body)) = &mut self.current else {
            return if self.bytes.len() < MAX_HEAD_BYTES { Ok(Parsed::Incomplete) } else { Err(Invalid) };
        };
        if body.collect(&mut self.bytes, &mut self.data)? > MAX_REQUEST_BYTES as u64 {
            return Err(Invalid);
        }
        let is_waiting = is_new && tokens(&head.headers, "expect") == ["100-continue"];
        let Some((head, _)) = self.current.take_if(|(_, body)| *body == Body::Complete) else {
            return Ok(if is_waiting { Parsed::ExpectsContinue } else { Parsed::Incomplete });
        };
        let RequestHead { method, target, headers, keeps_alive, .. } = head;
        self.headers = headers;
        Ok(Parsed::Request(Request { method, target, body: std::mem::take(&mut self.data), keeps_alive }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(method: &str, target: &str, body: &str, keeps_alive: bool) -> Request {
        Request { method: method.into(), target: target.into(), body: body.into(), keeps_alive }
    }

    /// Feeds the text in pieces of `size` bytes, and returns all results but `Incomplete`.
    fn parse(text: &str, size: usize) -> Vec<Parsed> {
        let (mut parser, mut results) = (Parser::default(), Vec::new());
        for piece in text.as_bytes().chunks(size) {
            parser.push(piece);
            loop {
                match parser.next_request() {
                    Parsed::Incomplete => break,
                    Parsed::Invalid => return vec![Parsed::Invalid],
                    parsed => results.push(parsed),
                }
            }
        }
        results
    }

    #[test]
    fn pipelined_requests_are_the_same_however_the_bytes_are_split() {
        let text = "POST /a HTTP/1.1\r\ncontent-length: 2\r\n\r\nhi\
                    PUT /b?x=1 HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2;e=1\r\nab\r\n1\r\nc\r\n0\r\nSum: 1\r\n\r\n\
                    GET /c HTTP/1.1\r\nConnection: TE, Close\r\n\r\nGET /d HTTP/1.0\r\n\r\n";
        let requests = || {
            [
                ("POST", "/a", "hi", true),
                ("PUT", "/b?x=1", "abc", true),
                ("GET", "/c", "", false),
                ("GET", "/d", "", false),
            ]
            .map(|(method, target, body, keeps_alive)| Parsed::Request(request(method, target, body, keeps_alive)))
        };
        (1..=text.len()).for_each(|size| assert_eq!(parse(text, size), requests()));
    }

    #[test]
    fn a_target_in_absolute_form_loses_its_scheme_and_host() {
        for (sent, target) in [("http://api:80/a?b", "/a?b"), ("HTTP://api?b", "/?b"), ("/a?http://b", "/a?http://b")] {
            assert_eq!(
                parse(&format!("GET {sent} HTTP/1.1\r\n\r\n"), 9),
                [Parsed::Request(request("GET", target, "", true))]
            );
        }
    }

    #[test]
    fn a_client_that_expects_continue_gets_it_once() {
        let results = parse("POST / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 3\r\n\r\nabc", 1);
        assert_eq!(results, [Parsed::ExpectsContinue, Parsed::Request(request("POST", "/", "abc", true))]);
    }

    #[test]
    fn malformed_and_oversized_requests_are_invalid() {
        let chunked = "Transfer-Encoding: chunked\r\n\r\n";
        let chunks = [format!("{chunked}ffffffffffffffff\r\n"), format!("{chunked}1\r\nabc")];
        for rest in [
            "no colon\r\n\r\n",
            "Content-Length: -1\r\n\r\n",
            "Content-Length: 99999999\r\n\r\n",
            &chunks[0],
            &chunks[1],
        ] {
            assert_eq!(parse(&format!("POST / HTTP/1.1\r\n{rest}"), 7), [Parsed::Invalid], "{rest}");
        }
    }

    #[test]
    fn a_head_above_the_limit_is_invalid_before_it_ends() {
        assert_eq!(parse(&format!("GET /{}", "a".repeat(MAX_HEAD_BYTES)), 4096), [Parsed::Invalid]);
    }
}
