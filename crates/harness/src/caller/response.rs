//! Parses the HTTP/1.1 response to a caller's request (RFC 9112).

use httparse::Status;

use crate::program::parse_chunks;

/// The limit for a response with its body, in bytes.
const MAX_RESPONSE_BYTES: usize = 16 << 20;
const MAX_HEADERS: usize = 200;

#[derive(PartialEq, Eq, Debug)]
pub struct Response {
    pub status: u16,
    pub body: Vec<u8>,
}

/// The reason why an attempt got no response. It recurs, since events intern it.
pub type Error = &'static str;
const INVALID: Error = "the response is not HTTP/1.1";

/// The received bytes of one connection.
pub struct Parser {
    bytes: Vec<u8>,
    /// Whether the request's method is HEAD, whose response has no body.
    is_head: bool,
}

impl Parser {
    pub fn new(method: &str) -> Parser {
        Parser { bytes: Vec::new(), is_head: method == "HEAD" }
    }

    /// Adds bytes, and returns the response if they complete it.
    pub fn push(&mut self, bytes: &[u8]) -> Result<Option<Response>, Error> {
        self.bytes.extend_from_slice(bytes);
        if self.bytes.len() > MAX_RESPONSE_BYTES { Err("the response exceeds 16 MiB") } else { self.parse(false) }
    }

    /// Returns the response after the server has closed the connection.
    pub fn finish(mut self) -> Result<Response, Error> {
        self.parse(true)?.ok_or("connection closed")
    }

    fn parse(&mut self, is_closed: bool) -> Result<Option<Response>, Error> {
        loop {
            let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
            let mut head = httparse::Response::new(&mut headers);
            let Status::Complete(length) = head.parse(&self.bytes).map_err(|_| INVALID)? else { return Ok(None) };
            match head.code.ok_or(INVALID)? {
                ..100 => return Err(INVALID),
                // An interim response precedes the final one.
                100..200 => drop(self.bytes.drain(..length)),
                status if self.is_head || matches!(status, 204 | 304) => {
                    return Ok(Some(Response { status, body: Vec::new() }));
                }
                status => {
                    return Ok(
                        body(head.headers, &self.bytes[length..], is_closed)?.map(|body| Response { status, body })
                    );
                }
            }
        }
    }
}

/// The body at the start of `bytes`, if it is complete (section 6.3).
fn body(headers: &[httparse::Header<'_>], bytes: &[u8], is_closed: bool) -> Result<Option<Vec<u8>>, Error> {
    let value = |name| {
        let header = headers.iter().rfind(|header| header.name.eq_ignore_ascii_case(name))?;
        Some(String::from_utf8_lossy(header.value).trim().to_ascii_lowercase())
    };
    match (value("transfer-encoding"), value("content-length")) {
        (Some(coding), _) if coding.ends_with("chunked") => {
            // Decoding after every frame would take quadratic time, and the last chunk ends with an empty line.
            let may_be_complete = is_closed || bytes.ends_with(b"\r\n\r\n");
            match may_be_complete.then(|| parse_chunks(bytes).ok_or(INVALID)).transpose()? {
                Some(Status::Complete((body, _))) => Ok(Some(body)),
                _ => Ok(None),
            }
        }
        (None, Some(length)) => Ok(bytes.get(..length.parse().map_err(|_| INVALID)?).map(<[u8]>::to_vec)),
        _ => Ok(is_closed.then(|| bytes.to_vec())),
    }
}

#[cfg(test)]
mod tests {
    use host::Entropy;

    use super::*;

    /// Feeds the text in pieces of `size` bytes. Also returns whether the result needed the end of the connection.
    fn parse(method: &str, text: &str, size: usize) -> (Result<Response, Error>, bool) {
        let mut parser = Parser::new(method);
        let early = text.as_bytes().chunks(size).find_map(|piece| parser.push(piece).transpose());
        early.map_or_else(|| (parser.finish(), true), |result| (result, false))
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
                assert_eq!(
                    parse(method, text, size),
                    (Ok(Response { status, body: body.into() }), needs_close),
                    "{text}"
                );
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
