//! The results of a request: the work for the node, and the response with RabbitMQ's error bodies.

use std::fmt::Display;

use bytes::Bytes;
use http1::Request;
use rabbitmq_definitions::Definitions;
use rabbitmq_metadata::Command;
use serde_json::{Value, json};

use crate::Session;

/// The work that a request needs.
pub enum Action {
    /// Send this response.
    Respond(Response),
    /// Collect the statistics of all nodes, and handle the request again.
    CollectStatistics,
    /// Apply these commands in order, and then send the response.
    Change(Vec<Command>, Response),
    /// Import these definitions, and then send the response.
    Import(Box<Definitions>, Response),
    /// Open a connection for this client, whose password is checked already, and send its response.
    Connect(Box<Session>),
}

/// A response, and the lines that it adds to the node's log.
#[derive(Debug)]
pub struct Response {
    /// The status code.
    pub status: u16,
    /// The reasons for a refusal, or the parts of the request that were not applied.
    pub refusals: Vec<String>,
    headers: Vec<(&'static str, String)>,
    body: Option<Value>,
}

impl From<Response> for Action {
    fn from(response: Response) -> Action {
        Action::Respond(response)
    }
}

impl Response {
    /// A response without a body.
    pub fn empty(status: u16) -> Response {
        Response { status, refusals: Vec::new(), headers: Vec::new(), body: None }
    }

    /// The error 400.
    pub fn bad_request(reason: impl Display) -> Response {
        Response::error(400, "bad_request", reason)
    }

    /// The error 500 for work that did not end in time, and may still take effect.
    pub fn timed_out() -> Response {
        let reason = "the operation timed out; a majority of the nodes may be down, or an alarm may block publishers";
        Response::error(500, "timeout", reason).logged(format!("a request to the management API failed: {reason}"))
    }

    /// The error 400 for bytes that are no request.
    pub fn malformed() -> Response {
        let (head, all) = (http1::MAX_HEAD_BYTES >> 10, http1::MAX_REQUEST_BYTES >> 20);
        let reason = format!("malformed HTTP/1.1 request, or more than {head} KiB of headers or {all} MiB in all");
        Response::bad_request(&reason).logged(reason)
    }

    /// The response's bytes. `request` is `None` for bytes that were no request.
    pub fn encode(mut self, request: Option<&Request>) -> Bytes {
        self.headers.push(("Content-Type", "application/json".into()));
        let body = self.body.map(|body| body.to_string()).unwrap_or_default();
        http1::response_with(request, self.status, &self.headers, &body)
    }

    pub(crate) fn json(status: u16, body: Value) -> Response {
        Response { body: Some(body), ..Response::empty(status) }
    }

    /// The response to a PUT.
    pub(crate) fn stored(existed: bool) -> Response {
        Response::empty(if existed { 204 } else { 201 })
    }

    pub(crate) fn error(status: u16, error: &str, reason: impl Display) -> Response {
        Response::json(status, json!({"error": error, "reason": reason.to_string()}))
    }

    /// The error 404 for an object that a path names.
    pub(crate) fn missing() -> Response {
        Response::error(404, "Object Not Found", "Not Found")
    }

    /// The error 404 for an object that an operation needs.
    pub(crate) fn not_found(reason: impl Display) -> Response {
        Response::error(404, "not_found", reason)
    }

    pub(crate) fn not_authorised(reason: &str) -> Response {
        Response::error(401, "not_authorised", reason)
    }

    /// The error 501 for a feature that RabbitMQ has.
    pub(crate) fn not_served(feature: impl Display) -> Response {
        let reason = format!("the management API of the built-in broker does not serve {feature}; use --original");
        Response::error(501, "not_implemented", &reason).logged(reason)
    }

    pub(crate) fn logged(mut self, reason: String) -> Response {
        self.refusals.push(reason);
        self
    }

    /// Logs those of the body's `keys` that have a value, which is not stored.
    pub(crate) fn ignoring(self, body: &Value, keys: &[&str], owner: &str) -> Response {
        let empty = [json!(null), json!(false), json!(""), json!([]), json!({})];
        keys.iter().filter(|key| !empty.contains(&body[**key])).fold(self, |response, key| {
            response.logged(format!("`{key}` of {owner} is not applied by the built-in broker; use --original"))
        })
    }

    pub(crate) fn with_header(mut self, name: &'static str, value: String) -> Response {
        self.headers.push((name, value));
        self
    }
}
