//! Reads and authorizes HTTP requests, and forwards them to the thread that manages the cluster.

use std::io::Read;
use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use serde::Serialize;
use tiny_http::{Header, Method, Request, Response, Server};

use super::api::ErrorResponse;
use crate::ServeError;

const MAX_BODY_BYTES: u64 = 64 << 10;
/// The time that the cluster's thread has to respond.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);

/// An authorized request whose body has been read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct ControlRequest {
    pub method: String,
    pub path: String,
    pub body: String,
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
    let server = Server::http(address)
        .map_err(|error| control_error(format!("{error}; choose another port, or 0 for a free one")))?;
    let bound = server.server_addr().to_ip().unwrap_or(address);
    let (sender, receiver) = channel();
    let accept = move || {
        for request in server.incoming_requests() {
            let (sender, policy) = (sender.clone(), policy.clone());
            // One thread per request, so that a client that sends half a request blocks no other.
            std::thread::spawn(move || handle_http(request, &policy, &sender));
        }
    };
    std::thread::Builder::new()
        .name("control".into())
        .spawn(accept)
        .map_err(|source| ServeError::Thread { node: "--control".into(), source })?;
    Ok((bound, receiver))
}

fn handle_http(mut request: Request, policy: &AccessPolicy, sender: &Sender<PendingRequest>) {
    let response = match read_request(&mut request, policy) {
        Ok(parsed) => forward(parsed, sender),
        Err(error) => error,
    };
    let json = Header::from_bytes("Content-Type", "application/json").expect("the Content-Type header is valid");
    let response = Response::from_string(response.body).with_status_code(response.status).with_header(json);
    // The client may have disconnected.
    let _ = request.respond(response);
}

fn forward(request: ControlRequest, sender: &Sender<PendingRequest>) -> ControlResponse {
    let (reply_to, receiver) = channel();
    let sent = sender.send(PendingRequest { request, reply_to });
    let response = sent.ok().and_then(|()| receiver.recv_timeout(RESPONSE_TIMEOUT).ok());
    response.unwrap_or_else(|| ControlResponse::error(503, "the cluster is stopping"))
}

fn header<'a>(request: &'a Request, name: &'static str) -> Option<&'a str> {
    request.headers().iter().find(|header| header.field.equiv(name)).map(|header| header.value.as_str())
}

fn read_request(request: &mut Request, policy: &AccessPolicy) -> Result<ControlRequest, ControlResponse> {
    match policy {
        AccessPolicy::Token(token) if header(request, "Authorization") != Some(&format!("Bearer {token}")) => {
            return Err(ControlResponse::error(
                401,
                "send the word of ODRADEK_CONTROL_TOKEN as `Authorization: Bearer WORD`",
            ));
        }
        // A page in a browser can reach this address under another name (DNS rebinding).
        AccessPolicy::Loopback if !header(request, "Host").is_some_and(is_loopback_host) => {
            return Err(ControlResponse::error(403, "ask by an address of this machine, such as 127.0.0.1"));
        }
        _ => {}
    }
    // A web page cannot send JSON without a CORS preflight, which this server never grants.
    let is_json = header(request, "Content-Type").is_some_and(|kind| kind.starts_with("application/json"));
    if *request.method() == Method::Post && !is_json {
        return Err(ControlResponse::error(415, "send JSON, with `Content-Type: application/json`"));
    }
    // Java's client offers an HTTP/2 upgrade with each request. The body reader then ends only when the connection
    // closes.
    let offers_upgrade = header(request, "Connection").is_some_and(|it| it.to_ascii_lowercase().contains("upgrade"));
    let length = match request.body_length() {
        Some(length) => length as u64,
        None if offers_upgrade => 0,
        None => MAX_BODY_BYTES + 1,
    };
    let mut body = String::new();
    let read = request.as_reader().take(length.min(MAX_BODY_BYTES + 1)).read_to_string(&mut body);
    if read.is_err() || body.len() as u64 > MAX_BODY_BYTES {
        return Err(ControlResponse::error(400, format!("the body must be text of at most {MAX_BODY_BYTES} bytes")));
    }
    let path = request.url().split('?').next().unwrap_or_default().to_owned();
    Ok(ControlRequest { method: request.method().to_string(), path, body })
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
