//! Parses the first line and the headers of a message.

use bytes::Bytes;
use httparse::{EMPTY_HEADER, Status};

const MAX_HEADERS: usize = 200;

/// The bytes are not HTTP/1.1.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Invalid;

/// A request up to its body.
pub struct RequestHead {
    /// The method, such as `GET`.
    pub method: String,
    /// The path and the query.
    pub target: String,
    /// The names and values, in their order.
    pub headers: Vec<(String, Bytes)>,
    /// Whether the connection stays open after the response.
    pub keeps_alive: bool,
    /// The number of bytes.
    pub length: usize,
}

impl RequestHead {
    /// Parses the head at the start of `bytes`. `None` if more bytes are needed.
    pub fn parse(bytes: &[u8]) -> Result<Option<RequestHead>, Invalid> {
        let mut headers = [EMPTY_HEADER; MAX_HEADERS];
        let mut head = httparse::Request::new(&mut headers);
        let Status::Complete(length) = head.parse(bytes).map_err(|_| Invalid)? else { return Ok(None) };
        let ((method, target), headers) = (head.method.zip(head.path).ok_or(Invalid)?, owned(head.headers));
        let keeps_alive = head.version == Some(1) && tokens(&headers, "connection").iter().all(|it| it != "close");
        Ok(Some(RequestHead { method: method.into(), target: origin_form(target), headers, keeps_alive, length }))
    }
}

/// A response up to its body.
pub struct ResponseHead {
    /// The status code.
    pub status: u16,
    /// The names and values, in their order.
    pub headers: Vec<(String, Bytes)>,
    /// The number of bytes.
    pub length: usize,
}

impl ResponseHead {
    /// Parses the head at the start of `bytes`. `None` if more bytes are needed.
    pub fn parse(bytes: &[u8]) -> Result<Option<ResponseHead>, Invalid> {
        let mut headers = [EMPTY_HEADER; MAX_HEADERS];
        let mut head = httparse::Response::new(&mut headers);
        let Status::Complete(length) = head.parse(bytes).map_err(|_| Invalid)? else { return Ok(None) };
        let status = head.code.filter(|status| *status >= 100).ok_or(Invalid)?;
        Ok(Some(ResponseHead { status, headers: owned(head.headers), length }))
    }
}

/// The comma-separated elements of all headers with this name, in lower case.
pub fn tokens(headers: &[(String, Bytes)], name: &str) -> Vec<String> {
    let named = headers.iter().filter(|(it, _)| it.eq_ignore_ascii_case(name));
    let elements = named.flat_map(|(_, value)| value.split(|byte| *byte == b','));
    elements.map(|it| String::from_utf8_lossy(it.trim_ascii()).to_ascii_lowercase()).collect()
}

fn owned(headers: &[httparse::Header<'_>]) -> Vec<(String, Bytes)> {
    headers.iter().map(|it| (it.name.to_owned(), Bytes::copy_from_slice(it.value))).collect()
}

/// Removes the scheme and the host from a target in absolute form, which a server must accept (section 3.2.2).
fn origin_form(target: &str) -> String {
    let Some((_, rest)) = target.split_once("://").filter(|_| !target.starts_with('/')) else { return target.into() };
    let path = &rest[rest.find(['/', '?']).unwrap_or(rest.len())..];
    format!("/{}", path.strip_prefix('/').unwrap_or(path))
}
