//! Reads and authorizes HTTP requests, and forwards them to the thread that manages the cluster.

use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use http1::{Parsed, Parser, Request};
use percent_encoding::percent_decode_str;
use serde::Serialize;

use super::api::ErrorResponse;
use crate::ServeError;

const MAX_BODY_BYTES: usize = 64 << 10;
/// The time that the cluster's thread has to respond.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);
/// The pause after a failed `accept`, which fails again at once while no file descriptor is free.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);

/// An authorized request whose body has been read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct ControlRequest {
    pub method: String,
    pub path: String,
    /// The text after the `?` of the URL.
    pub query: String,
    pub body: String,
}

impl ControlRequest {
    /// The decoded values of the only parameter that a route has.
    pub fn values_of(&self, parameter: &str) -> Result<Vec<String>, String> {
        let value = |pair: &str| match pair.split_once('=') {
            Some((name, value)) if name == parameter => Ok(percent_decode_str(value).decode_utf8_lossy().into_owned()),
            _ => Err(format!("{} takes only the parameter {parameter}=VALUE", self.path)),
        };
        self.query.split('&').filter(|pair| !pair.is_empty()).map(value).collect()
    }
}

/// An HTTP status and a JSON body.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct ControlResponse {
    pub status: u16,
    pub body: String,
}

impl ControlResponse {
    pub fn ok(body: &impl Serialize) -> ControlResponse {
        ControlResponse { status: 200, body: serde_json::to_string(body).expect("the response serializes to JSON") }
    }

    pub fn error(status: u16, error: impl Into<String>) -> ControlResponse {
        ControlResponse { status, ..ControlResponse::ok(&ErrorResponse { error: error.into() }) }
    }
}

/// A request with the channel for its response.
pub(super) struct PendingRequest {
    pub request: ControlRequest,
    pub reply_to: Sender<ControlResponse>,
}

/// The access policy. Without a token the server listens on loopback and accepts local programs, but not web pages open
/// in a local browser.
#[derive(Clone)]
enum AccessPolicy {
    Token(String),
    Loopback,
}

/// Listens at `address`, which must be a loopback address unless there is a token. Returns the bound address and the
/// incoming requests.
pub(super) fn listen(
    address: SocketAddr,
    token: Option<String>,
) -> Result<(SocketAddr, Receiver<PendingRequest>), ServeError> {
    let control_error = |reason: String| ServeError::Control { address, reason };
    let policy = match token {
        Some(token) if token.trim().is_empty() => {
            return Err(control_error("the token in ODRADEK_CONTROL_TOKEN is empty".into()));
        }
        Some(token) => AccessPolicy::Token(token),
        None if address.ip().is_loopback() => AccessPolicy::Loopback,
        None => {
            let reason = "other machines can reach this address: set a secret token in ODRADEK_CONTROL_TOKEN, here and for each client";
            return Err(control_error(reason.into()));
        }
    };
    let server = TcpListener::bind(address)
        .map_err(|error| control_error(format!("{error}; choose another port, or 0 for a free one")))?;
    let bound = server.local_addr().unwrap_or(address);
    let (sender, receiver) = channel();
    let accept = move || {
        for stream in server.incoming() {
            let Ok(stream) = stream else {
                std::thread::sleep(ACCEPT_BACKOFF);
                continue;
            };
            let (sender, policy) = (sender.clone(), policy.clone());
            // One thread per connection, so that a client that sends half a request blocks no other.
            std::thread::spawn(move || serve_connection(stream, &policy, &sender));
        }
    };
    std::thread::Builder::new()
        .name("control".into())
        .spawn(accept)
        .map_err(|source| ServeError::Thread { node: "--control".into(), source })?;
    Ok((bound, receiver))
}

/// Responds to requests until either side closes the connection.
fn serve_connection(mut stream: TcpStream, policy: &AccessPolicy, sender: &Sender<PendingRequest>) -> io::Result<()> {
    let (mut parser, mut buffer) = (Parser::default(), [0; 8192]);
    loop {
        match parser.next_request() {
            // The request is not authorized yet, so it must not fill the memory.
            Parsed::Incomplete if parser.buffered_bytes() > MAX_BODY_BYTES => {
                let response = invalid_body();
                stream.write_all(&http1::response(None, response.status, &response.body))?;
                // Closing with unread bytes would reset the connection before the client has read the response.
                stream.shutdown(Shutdown::Write)?;
                return io::copy(&mut stream.take(http1::MAX_REQUEST_BYTES as u64), &mut io::sink()).map(drop);
            }
            Parsed::Incomplete => match stream.read(&mut buffer)? {
                0 => return Ok(()),
                length => parser.push(&buffer[..length]),
            },
            Parsed::ExpectsContinue => stream.write_all(http1::CONTINUE)?,
            Parsed::Invalid => {
                let response = ControlResponse::error(400, "the request is not HTTP/1.1, or is too large");
                return stream.write_all(&http1::response(None, response.status, &response.body));
            }
            Parsed::Request(request) => {
                let response =
                    read_request(&request, &parser, policy).map_or_else(|error| error, |it| forward(it, sender));
                stream.write_all(&http1::response(Some(&request), response.status, &response.body))?;
                if !request.keeps_alive {
                    return Ok(());
                }
            }
        }
    }
}

fn forward(request: ControlRequest, sender: &Sender<PendingRequest>) -> ControlResponse {
    let (reply_to, receiver) = channel();
    let sent = sender.send(PendingRequest { request, reply_to });
    let response = sent.ok().and_then(|()| receiver.recv_timeout(RESPONSE_TIMEOUT).ok());
    response.unwrap_or_else(|| ControlResponse::error(503, "the cluster is stopping"))
}

/// A header of the parser's last request.
fn header<'a>(parser: &'a Parser, name: &str) -> Option<&'a str> {
    parser
        .headers
        .iter()
        .find(|(it, _)| it.eq_ignore_ascii_case(name))
        .and_then(|(_, value)| str::from_utf8(value).ok())
}

fn read_request(request: &Request, parser: &Parser, policy: &AccessPolicy) -> Result<ControlRequest, ControlResponse> {
    match policy {
        AccessPolicy::Token(token) if header(parser, "Authorization") != Some(&format!("Bearer {token}")) => {
            return Err(ControlResponse::error(
                401,
                "send the word of ODRADEK_CONTROL_TOKEN as `Authorization: Bearer WORD`",
            ));
        }
        // A page in a browser can reach this address under another name (DNS rebinding).
        AccessPolicy::Loopback if !header(parser, "Host").is_some_and(is_loopback_host) => {
            return Err(ControlResponse::error(403, "ask by an address of this machine, such as 127.0.0.1"));
        }
        _ => {}
    }
    // A web page cannot send JSON without a CORS preflight, which this server never grants.
    let is_json = header(parser, "Content-Type").is_some_and(|kind| kind.starts_with("application/json"));
    if request.method == "POST" && !is_json {
        return Err(ControlResponse::error(415, "send JSON, with `Content-Type: application/json`"));
    }
    let Some(body) = str::from_utf8(&request.body).ok().filter(|body| body.len() <= MAX_BODY_BYTES) else {
        return Err(invalid_body());
    };
    let (path, query) = request.target.split_once('?').unwrap_or((&request.target, ""));
    Ok(ControlRequest { method: request.method.clone(), path: path.into(), query: query.into(), body: body.into() })
}

fn invalid_body() -> ControlResponse {
    ControlResponse::error(400, format!("the body must be text of at most {MAX_BODY_BYTES} bytes"))
}

/// Whether a `Host` header is `localhost` or a loopback address.
fn is_loopback_host(host: &str) -> bool {
    let name = match host.strip_prefix('[') {
        Some(rest) => rest.split(']').next().unwrap_or_default(),
        None => host.split(':').next().unwrap_or_default(),
    };
    name.eq_ignore_ascii_case("localhost")
        || name.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_body_above_the_limit_is_refused_before_it_is_complete() {
        let (address, _requests) = listen(([127, 0, 0, 1], 0).into(), Some("secret".into())).unwrap();
        let (mut stream, mut response) = (TcpStream::connect(address).unwrap(), String::new());
        stream.set_read_timeout(Some(RESPONSE_TIMEOUT)).unwrap();
        write!(stream, "POST / HTTP/1.1\r\nContent-Length: 9000000\r\n\r\n{}", "x".repeat(2 * MAX_BODY_BYTES)).unwrap();
        stream.read_to_string(&mut response).unwrap();
        assert!(response.starts_with("HTTP/1.1 400") && response.contains("at most 65536 bytes"), "{response}");
    }

    #[test]
    fn only_loopback_host_headers_are_accepted() {
        for (host, is_accepted) in [
            ("127.0.0.1:9190", true),
            ("LocalHost", true),
            ("[::1]:9190", true),
            ("evil.example:9190", false),
            ("", false),
        ] {
            assert_eq!(is_loopback_host(host), is_accepted, "{host}");
        }
    }
}
