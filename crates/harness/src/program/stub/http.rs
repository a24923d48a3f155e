//! Parses HTTP/1.1 requests (RFC 9112), and writes responses.

use bytes::{Buf, Bytes, BytesMut};
use httparse::Status;

/// The limit for a request with its body, in bytes.
const MAX_REQUEST_BYTES: usize = 16 << 20;
const MAX_HEADERS: usize = 100;
/// The response that lets a client send its body.
pub const CONTINUE: &[u8] = b"HTTP/1.1 100 Continue\r\n\r\n";

#[derive(PartialEq, Eq, Debug)]
pub struct Request {
    pub method: String,
    /// The path and the query.
    pub target: String,
    pub body: Vec<u8>,
    /// Whether the connection stays open after the response.
    pub keeps_alive: bool,
}

#[derive(PartialEq, Eq, Debug)]
pub enum Parsed {
    Incomplete,
    /// The client waits for [`CONTINUE`]. Returned once for a request.
    ExpectsContinue,
    Request(Request),
    /// The bytes are no request, or one that is too large.
    Invalid,
}

/// The received bytes of one connection.
#[derive(Default)]
pub struct Parser {
    bytes: BytesMut,
    has_continued: bool,
    /// The headers of the last complete request.
    pub headers: crate::flows::Headers,
}

impl Parser {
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
        let Status::Complete(head_length) = head.parse(&self.bytes).ok()? else { return Some(Parsed::Incomplete) };
        let values =
            |name: &'static str| head.headers.iter().filter(move |header| header.name.eq_ignore_ascii_case(name));
        let has = |name, token: &str| {
            let mut tokens = values(name).flat_map(|header| header.value.split(|byte| *byte == b','));
            tokens.any(|it| it.trim_ascii().eq_ignore_ascii_case(token.as_bytes()))
        };
        let rest = &self.bytes[head_length..];
        let body = if has("transfer-encoding", "chunked") {
            parse_chunks(rest)?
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

/// Returns a chunked body and the length of its encoding, or `None` if that is invalid.
pub fn parse_chunks(bytes: &[u8]) -> Option<Status<(Vec<u8>, usize)>> {
    let (mut body, mut rest) = (Vec::new(), bytes);
    loop {
        let Status::Complete((start, size)) = httparse::parse_chunk_size(rest).ok()? else {
            return Some(Status::Partial);
        };
        let size = usize::try_from(size).ok().filter(|size| *size <= MAX_REQUEST_BYTES)?;
        rest = &rest[start..];
        if size == 0 {
            return Some(match httparse::parse_headers(rest, &mut [httparse::EMPTY_HEADER; MAX_HEADERS]).ok()? {
                Status::Complete((trailers, _)) => Status::Complete((body, bytes.len() - rest.len() + trailers)),
                Status::Partial => Status::Partial,
            });
        }
        let Some((chunk, after)) = rest.split_at_checked(size + 2) else { return Some(Status::Partial) };
        body.extend(chunk.strip_suffix(b"\r\n")?);
        rest = after;
    }
}

/// Writes the response to a request, or to bytes that are none.
pub fn response(request: Option<&Request>, status: u16, body: &str) -> Bytes {
    let mut text = format!("HTTP/1.1 {status} {}\r\n", reason_phrase(status));
    if !request.is_some_and(|request| request.keeps_alive) {
        text += "Connection: close\r\n";
    }
    if matches!(status, ..200 | 204 | 304) {
        return (text + "\r\n").into();
    }
    let is_json = body.trim_start().starts_with(['{', '[']);
    let content_type = if is_json { "application/json" } else { "text/plain; charset=utf-8" };
    text += &format!("Content-Type: {content_type}\r\nContent-Length: {}\r\n\r\n", body.len());
    if request.is_none_or(|request| request.method != "HEAD") {
        text += body;
    }
    text.into()
}

fn reason_phrase(status: u16) -> &'static str {
    match status {
        200 => "OK",
        201 => "Created",
        202 => "Accepted",
        204 => "No Content",
        400 => "Bad Request",
        404 => "Not Found",
        409 => "Conflict",
        429 => "Too Many Requests",
        500 => "Internal Server Error",
        503 => "Service Unavailable",
        _ => "Status",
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
    fn responses_to_head_and_with_status_204_have_no_body() {
        let (get, head) = (request("GET", "/", "", true), request("HEAD", "/", "", true));
        let headers = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n";
        assert_eq!(response(Some(&get), 200, "{}"), format!("{headers}{{}}"));
        assert_eq!(response(Some(&head), 200, "{}"), headers);
        assert_eq!(response(Some(&get), 204, "{}"), "HTTP/1.1 204 No Content\r\n\r\n");
    }
}
