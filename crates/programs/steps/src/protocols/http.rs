//! Reads HTTP/1.1 (RFC 9112), on the client's and on the server's side. Bodies are skipped as they come, since they may never end.

use std::collections::VecDeque;

use http1::{Body, RequestHead, ResponseHead};

use super::requests::expect;
use super::{Parsed, Protocol};
use crate::labels::{append, printable};
use crate::{Item, Role, Step, StepName, Stream, without_ids};

const METHODS: [&str; 7] = ["GET ", "HEAD ", "OPTIONS ", "POST ", "PUT ", "PATCH ", "DELETE "];
/// The beginnings of the names of headers that carry no id, but numbers that look like one.
const COMMON_HEADERS: [&str; 5] = ["host", "content-", "user-agent", "accept", "authorization"];

pub fn is_request(bytes: &[u8]) -> bool {
    METHODS.iter().any(|method| bytes.starts_with(method.as_bytes()))
}

/// Reads the next part of a body, and adds its data to `content`.
fn read_body(body: &mut Body, bytes: &[u8], content: &mut Vec<u8>) -> Option<Parsed> {
    let Ok((length, data)) = body.read(bytes).transpose()? else { return Some(Parsed::Unknown) };
    append(content, data);
    Some(Parsed::Bytes(length))
}

pub struct Http {
    peer: String,
    is_accepted: bool,
    last_index: i64,
    request_body: Body,
    /// The step of the request whose body is incomplete, and its content so far.
    request: Option<(Step, Vec<u8>)>,
    response_body: Body,
    /// The step of the response whose body is incomplete.
    response: Option<Step>,
    /// The response to each request, and whether its method is HEAD.
    expected: VecDeque<(Step, bool)>,
}

/// A path without its query and its ids. A version such as `v1` stays.
fn path_label(target: &str) -> String {
    let is_version = |segment: &str| matches!(segment.as_bytes(), [b'v', b'0'..=b'9']);
    let segments = target.split('?').next().unwrap_or_default().split('/');
    printable(
        &segments.map(|it| if is_version(it) { it.into() } else { without_ids(it) }).collect::<Vec<_>>().join("/"),
    )
}

/// The step of a request. `is_accepted` means that the program is the server.
pub fn request_step(method: &str, target: &str, peer: &str, is_accepted: bool) -> Step {
    let name = StepName::new(&printable(method)).with_object(&path_label(target));
    if is_accepted {
        return Step::new(name.with_source(peer), Role::Input);
    }
    let role = if matches!(method, "GET" | "HEAD" | "OPTIONS") { Role::Read } else { Role::Write };
    Step::new(name.with_destination(peer), role)
}

/// Gives a response its role. A server's own response finishes its input.
pub fn response_step(response: Step, is_success: bool, peer: &str, is_accepted: bool) -> Step {
    let role = match (is_accepted, is_success) {
        (true, true) => Role::Acknowledge,
        (true, false) => Role::Reject,
        (false, true) => Role::Response,
        (false, false) => Role::Error,
    };
    let name = if is_accepted { StepName::new("response").with_destination(peer) } else { response.name };
    Step { name, role, ..response }
}

impl Http {
    pub fn new(peer: &str, is_accepted: bool) -> Http {
        let (last_index, request, response, expected) = Default::default();
        let (request_body, response_body) = (Body::Complete, Body::Complete);
        Http {
            peer: peer.to_owned(),
            is_accepted,
            last_index,
            request_body,
            request,
            response_body,
            response,
            expected,
        }
    }

    fn item(&self, content: &[u8]) -> Item {
        Item::new(Stream::Connection(0), self.last_index, &[content])
    }

    fn read_request(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let parsed = match &mut self.request {
            Some((_, content)) => read_body(&mut self.request_body, bytes, content)?,
            None => self.read_request_head(bytes)?,
        };
        if let Some((step, content)) = self.request.take_if(|_| self.request_body == Body::Complete) {
            steps.push(step.with_item(self.item(&content)));
        }
        Some(parsed)
    }

    fn read_request_head(&mut self, bytes: &[u8]) -> Option<Parsed> {
        let Ok(head) = RequestHead::parse(bytes).transpose()? else { return Some(Parsed::Unknown) };
        let length = head.length;
        let (method, target, mut content) = (&*head.method, &*head.target, Vec::new());
        let is_common = |name: &str| COMMON_HEADERS.iter().any(|it| name.to_ascii_lowercase().starts_with(it));
        let values = head.headers.iter().filter(|(name, _)| !is_common(name)).map(|(_, value)| &**value);
        [target.as_bytes()]
            .into_iter()
            .chain(values)
            .flat_map(|it| [it, b"\n"])
            .for_each(|it| append(&mut content, it));
        let step = request_step(method, target, &self.peer, self.is_accepted);
        // A server may respond before the body is complete.
        self.last_index += 1;
        let response = step.clone().with_item(self.item(&[])).response();
        expect(&mut self.expected, (response, method == "HEAD"));
        (self.request_body, self.request) = (Body::of_request(&head).unwrap_or(Body::Complete), Some((step, content)));
        Some(Parsed::Bytes(length))
    }

    /// A program can act on a response once it has the status, but its own response counts only when it is complete.
    fn read_response(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let parsed = match self.response_body {
            Body::Complete => self.read_response_head(bytes)?,
            _ => read_body(&mut self.response_body, bytes, &mut Vec::new())?,
        };
        if !self.is_accepted || matches!(self.response_body, Body::Complete | Body::UntilClose) {
            steps.extend(self.response.take());
        }
        Some(parsed)
    }

    fn read_response_head(&mut self, bytes: &[u8]) -> Option<Parsed> {
        let Ok(head) = ResponseHead::parse(bytes).transpose()? else { return Some(Parsed::Unknown) };
        let length = head.length;
        let status = match head.status {
            101 => return Some(Parsed::Unknown),
            ..200 => return Some(Parsed::Bytes(length)),
            status => status,
        };
        let (response, is_head) = self.expected.pop_front().unzip();
        self.response_body = Body::of_response(&head, is_head == Some(true)).unwrap_or(Body::UntilClose);
        let response = response.map(|response| Step { detail: format!("status {status}"), ..response });
        self.response = response.map(|response| response_step(response, status < 400, &self.peer, self.is_accepted));
        Some(Parsed::Bytes(length))
    }
}

impl Protocol for Http {
    fn on_sent(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        if self.is_accepted { self.read_response(bytes, steps) } else { self.read_request(bytes, steps) }
    }

    fn on_received(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        if self.is_accepted { self.read_request(bytes, steps) } else { self.read_response(bytes, steps) }
    }
}
