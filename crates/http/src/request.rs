//! Parses requests.

use bytes::{Buf, Bytes, BytesMut};
use httparse::Status;

/// The limit for a request with its body, in bytes.
pub const MAX_REQUEST_BYTES: usize = 16 << 20;
/// The limit for the request line with the headers, in bytes.
pub const MAX_HEAD_BYTES: usize = 64 << 10;
const MAX_HEADERS: usize = 100;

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
    has_continued: bool,
    chunks: Chunks,
    /// The headers of the last complete request.
    pub headers: Vec<(String, Bytes)>,
}

impl Parser {
    /// Adds received bytes.
    pub fn push(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// Removes the next complete request.
    pub fn next_request(&mut self) -> Parsed {
        match self.parse() {
            Some(Parsed::Incomplete) if self.bytes.len() > MAX_REQUEST_BYTES => Parsed::Invalid,
            parsed => parsed.unwrap_or(Parsed::Invalid),
        }
    }

    fn parse(&mut self) -> Option<Parsed> {
        let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
        let mut head = httparse::Request::new(&mut headers);
        let Status::Complete(head_length) = head.parse(&self.bytes[..self.bytes.len().min(MAX_HEAD_BYTES)]).ok()?
        else {
            return (self.bytes.len() < MAX_HEAD_BYTES).then_some(Parsed::Incomplete);
        };
        let values =
            |name: &'static str| head.headers.iter().filter(move |header| header.name.eq_ignore_ascii_case(name));
        let has = |name, token: &str| {
            let mut tokens = values(name).flat_map(|header| header.value.split(|byte| *byte == b','));
            tokens.any(|it| it.trim_ascii().eq_ignore_ascii_case(token.as_bytes()))
        };
        let rest = &self.bytes[head_length..];
        let body = if has("transfer-encoding", "chunked") {
            self.chunks.parse(rest)?
        } else {
            let length =
                values("content-length").next().map_or(Some(0), |it| str::from_utf8(it.value).ok()?.parse().ok());
            let length: usize = length.filter(|length| *length <= MAX_REQUEST_BYTES)?;
            rest.get(..length).map_or(Status::Partial, |body| Status::Complete((body.to_vec(), length)))
        };
        let Status::Complete((body, body_length)) = body else {
            let is_waiting = has("expect", "100-continue") && !std::mem::replace(&mut self.has_continued, true);
            return Some(if is_waiting { Parsed::ExpectsContinue } else { Parsed::Incomplete });
        };
        let keeps_alive = head.version == Some(1) && !has("connection", "close");
        let request = Request { method: head.method?.into(), target: head.path?.into(), body, keeps_alive };
        self.headers = head.headers.iter().map(|it| (it.name.to_owned(), Bytes::copy_from_slice(it.value))).collect();
        self.bytes.advance(head_length + body_length);
        self.has_continued = false;
        Some(Parsed::Request(request))
    }
}

/// The complete chunks of a body so far. Keeping them makes the time linear in the body's length.
#[derive(Default)]
struct Chunks {
    body: Vec<u8>,
    /// The length of their encoding.
    length: usize,
}

impl Chunks {
    /// Continues with `bytes`, which begin with those of the earlier calls.
    fn parse(&mut self, bytes: &[u8]) -> Option<Status<(Vec<u8>, usize)>> {
        loop {
            let Status::Complete((start, size)) = httparse::parse_chunk_size(&bytes[self.length..]).ok()? else {
                return (bytes.len() - self.length <= MAX_HEAD_BYTES).then_some(Status::Partial);
            };
            let size = usize::try_from(size).ok().filter(|size| *size <= MAX_REQUEST_BYTES)?;
            let (start, rest) = (self.length + start, &bytes[self.length + start..]);
            if size == 0 {
                return match httparse::parse_headers(rest, &mut [httparse::EMPTY_HEADER; MAX_HEADERS]).ok()? {
                    Status::Complete((end, _)) => Some(Status::Complete((std::mem::take(self).body, start + end))),
                    Status::Partial => (rest.len() <= MAX_HEAD_BYTES).then_some(Status::Partial),
                };
            }
            let Some(chunk) = rest.get(..size + 2) else { return Some(Status::Partial) };
            self.body.extend(chunk.strip_suffix(b"\r\n")?);
            self.length = start + chunk.len();
        }
    }
}

/// Returns a chunked body and the length of its encoding, or `None` if that is invalid.
pub fn parse_chunks(bytes: &[u8]) -> Option<Status<(Vec<u8>, usize)>> {
    Chunks::default().parse(bytes)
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
