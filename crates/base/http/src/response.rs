//! Writes responses.

use bytes::Bytes;

use crate::Request;

/// The response that lets a client send its body.
pub const CONTINUE: &[u8] = b"HTTP/1.1 100 Continue\r\n\r\n";

/// Writes the response to a request, or to bytes that are none.
pub fn response(request: Option<&Request>, status: u16, body: &str) -> Bytes {
    response_with(request, status, &[], body)
}

/// Like [`response`], with further headers, whose values must not contain a line break.
pub fn response_with(request: Option<&Request>, status: u16, headers: &[(&str, String)], body: &str) -> Bytes {
    let mut text = format!("HTTP/1.1 {status} {}\r\n", reason_phrase(status));
    text.extend(headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")));
    if !request.is_some_and(|request| request.keeps_alive) {
        text += "Connection: close\r\n";
    }
    if matches!(status, ..200 | 204 | 304) {
        return (text + "\r\n").into();
    }
    let is_json = body.trim_start().starts_with(['{', '[']);
    if headers.iter().all(|(name, _)| *name != "Content-Type") {
        let content_type = if is_json { "application/json" } else { "text/plain; charset=utf-8" };
        text += &format!("Content-Type: {content_type}\r\n");
    }
    text += &format!("Content-Length: {}\r\n\r\n", body.len());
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
        401 => "Unauthorized",
        403 => "Forbidden",
        404 => "Not Found",
        405 => "Method Not Allowed",
        409 => "Conflict",
        415 => "Unsupported Media Type",
        429 => "Too Many Requests",
        500 => "Internal Server Error",
        501 => "Not Implemented",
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

    #[test]
    fn responses_to_head_and_with_status_204_have_no_body() {
        let (get, head) = (request("GET", "/", "", true), request("HEAD", "/", "", true));
        let headers = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n";
        assert_eq!(response(Some(&get), 200, "{}"), format!("{headers}{{}}"));
        assert_eq!(response(Some(&head), 200, "{}"), headers);
        assert_eq!(response(Some(&get), 204, "{}"), "HTTP/1.1 204 No Content\r\n\r\n");
    }
}
