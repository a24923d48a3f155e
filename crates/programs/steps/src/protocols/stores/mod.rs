//! Reads the HTTP of a store whose requests carry many documents or rows. Unlike `http.rs`, it keeps each body until it is complete.

pub mod clickhouse;
mod compression;
mod search;

use std::collections::VecDeque;
use std::rc::Rc;

use http1::{Body, RequestHead, ResponseHead, tokens};

use super::requests::expect;
use super::{MAX_MESSAGE_BYTES, Parsed, Protocol};
use crate::{Item, Refusal, Role, Step, StepName, Stream};

const STREAM: Stream = Stream::Connection(0);
/// The number of a request's documents or rows that a journey can find.
const MAX_ITEMS: usize = 10_000;

/// The API that a server has over HTTP.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Store {
    OpenSearch,
    Elasticsearch,
    ClickHouse,
}

/// A whole request.
struct Request {
    head: RequestHead,
    /// Without compression. `None` if that cannot be undone.
    body: Option<Vec<u8>>,
}

/// A store's response to a write that it has not carried out.
struct Rejection {
    status: &'static str,
    /// Whole lines.
    headers: String,
    body: String,
}

/// The meaning of a request that is not routine.
struct Operation {
    /// The verb and the object.
    label: StepName,
    role: Role,
    /// The content of each document or row.
    items: Vec<Vec<u8>>,
}

/// A request without a response.
struct Pending {
    /// `None` for a routine request.
    step: Option<Step>,
    is_head: bool,
}

pub struct HttpStore {
    peer: String,
    store: Store,
    last_index: i64,
    /// The head and the content of the request whose body is incomplete.
    request: Option<(RequestHead, Vec<u8>, Body)>,
    /// The latest request with its verb, if it can be refused.
    refusable: Option<(Rc<Request>, String)>,
    /// The status and the content of the response whose body is incomplete.
    response: Option<(u16, Vec<u8>, Body)>,
    pending: VecDeque<Pending>,
}

/// Reads the next part of a body into `content`.
fn read_body(body: &mut Body, bytes: &[u8], content: &mut Vec<u8>) -> Option<Parsed> {
    let Ok((length, data)) = body.read(bytes).transpose()? else { return Some(Parsed::Unknown) };
    if content.len() < MAX_MESSAGE_BYTES {
        content.extend_from_slice(data);
    }
    Some(Parsed::Bytes(length))
}

/// The lines of a body that are not empty.
fn lines(body: &[u8]) -> impl Iterator<Item = &[u8]> {
    body.split(|byte| *byte == b'\n').filter(|line| !line.trim_ascii().is_empty())
}

/// Whether the client sends the body only after the server has seen the head, so that the request cannot be withheld.
fn expects_continue(head: &RequestHead) -> bool {
    !tokens(&head.headers, "expect").is_empty()
}

impl Request {
    fn new(head: RequestHead, content: Vec<u8>) -> Request {
        let codings = tokens(&head.headers, "content-encoding");
        let body = codings.iter().rev().try_fold(content, |body, coding| compression::decode(coding, &body));
        let mut request = Request { head, body };
        if matches!(request.parameter("decompress"), Some("1" | "true")) {
            request.body = request.body.and_then(|body| compression::decode_blocks(&body));
        }
        request
    }

    /// The value of a parameter of the URL, still encoded.
    fn parameter(&self, name: &str) -> Option<&str> {
        let (_, parameters) = self.head.target.split_once('?')?;
        parameters.split('&').find_map(|parameter| parameter.strip_prefix(name)?.strip_prefix('='))
    }
}

impl HttpStore {
    pub fn new(peer: &str, store: Store) -> HttpStore {
        HttpStore {
            peer: peer.to_owned(),
            store,
            last_index: 0,
            request: None,
            refusable: None,
            response: None,
            pending: VecDeque::new(),
        }
    }

    fn step(&mut self, request: Request) -> Option<Step> {
        self.refusable = None;
        let operation = match self.store {
            Store::OpenSearch | Store::Elasticsearch => search::operation(&request)?,
            Store::ClickHouse => clickhouse::operation(&request)?,
        };
        let mut step = Step::new(operation.label.with_destination(&self.peer), operation.role);
        step.is_refusable = step.role == Role::Write && !expects_continue(&request.head);
        if step.is_refusable {
            self.refusable = Some((Rc::new(request), step.name.verb().to_owned()));
        }
        for content in operation.items.iter().take(MAX_ITEMS) {
            self.last_index += 1;
            step.items.push(Item::new(STREAM, self.last_index, &[content]));
        }
        Some(step)
    }

    /// The response to a step, and the error for those of its items that have failed.
    fn responses(&self, step: &Step, status: u16, body: &[u8]) -> Vec<Step> {
        if status >= 400 {
            return vec![step.response().or_error(Some(&format!("status {status}")))];
        }
        let failures = if self.store == Store::ClickHouse { Vec::new() } else { search::failed_items(body) };
        let Some((_, reason)) = failures.first() else { return vec![step.response()] };
        let mut success = Step::new(step.name.response(), Role::Response);
        let mut error = success.clone().or_error(Some(reason));
        for (position, item) in step.items.iter().enumerate() {
            let has_failed = failures.binary_search_by_key(&position, |(failed, _)| *failed).is_ok();
            let response = if has_failed { &mut error } else { &mut success };
            response.covers.push(crate::Cover { stream: STREAM, indexes: item.index..=item.index });
        }
        [success, error].into_iter().filter(|response| !response.covers.is_empty()).collect()
    }
}

impl Protocol for HttpStore {
    fn on_sent(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let parsed = if let Some((_, content, body)) = &mut self.request {
            read_body(body, bytes, content)?
        } else {
            let Ok(head) = RequestHead::parse(bytes).transpose()? else { return Some(Parsed::Unknown) };
            let Ok(body) = Body::of_request(&head) else { return Some(Parsed::Unknown) };
            let length = head.length;
            // A server may respond before the body is complete.
            expect(&mut self.pending, Pending { step: None, is_head: head.method == "HEAD" });
            self.request = Some((head, Vec::new(), body));
            Parsed::Bytes(length)
        };
        if let Some((head, content, _)) = self.request.take_if(|(.., body)| *body == Body::Complete) {
            let step = self.step(Request::new(head, content));
            steps.extend(step.clone());
            if let Some(pending) = self.pending.back_mut() {
                pending.step = step;
            }
        }
        Some(parsed)
    }

    fn on_received(&mut self, bytes: &[u8], steps: &mut Vec<Step>) -> Option<Parsed> {
        let parsed = if let Some((_, content, body)) = &mut self.response {
            read_body(body, bytes, content)?
        } else {
            let Ok(head) = ResponseHead::parse(bytes).transpose()? else { return Some(Parsed::Unknown) };
            if head.status < 200 {
                return Some(Parsed::Bytes(head.length));
            }
            let is_head = self.pending.front().is_some_and(|pending| pending.is_head);
            self.response =
                Some((head.status, Vec::new(), Body::of_response(&head, is_head).unwrap_or(Body::UntilClose)));
            Parsed::Bytes(head.length)
        };
        let Some((status, content, body)) = &self.response else { return Some(parsed) };
        if matches!(body, Body::Complete | Body::UntilClose)
            && let Some(Pending { step: Some(step), .. }) = self.pending.pop_front()
        {
            steps.extend(self.responses(&step, *status, content));
        }
        self.response.take_if(|(.., body)| *body == Body::Complete);
        Some(parsed)
    }

    fn is_within_request(&self) -> bool {
        self.request.as_ref().is_some_and(|(head, ..)| !expects_continue(head))
    }

    /// The server gets a ping in place of the request. So the error takes the network's time, and a server that is down gives none.
    fn refusals(&self, _requests: &[u8]) -> Vec<Refusal> {
        let Some((request, verb)) = self.refusable.clone().filter(|_| self.pending.len() == 1) else {
            return Vec::new();
        };
        let store = self.store;
        let target = if store == Store::ClickHouse { "/ping" } else { "/" };
        let connection = if request.head.keeps_alive { "keep-alive" } else { "close" };
        let ping = format!("GET {target} HTTP/1.1\r\nHost: {}\r\nConnection: {connection}\r\n\r\n", self.peer);
        let rejection = move || match store {
            Store::OpenSearch | Store::Elasticsearch => search::rejection(store, &verb, &request),
            Store::ClickHouse => clickhouse::rejection(&verb),
        };
        vec![Refusal::new(ping.into_bytes(), move |response| Some(rejection().encode(&complete_head(response)?)))]
    }
}

/// The head of a response, once all of its body has arrived.
fn complete_head(bytes: &[u8]) -> Option<ResponseHead> {
    let head = ResponseHead::parse(bytes).ok()??;
    let mut body = Body::of_response(&head, false).ok()?;
    let mut rest = &bytes[head.length..];
    while !matches!(body, Body::Complete | Body::UntilClose) {
        let (length, _) = body.read(rest).ok()??;
        rest = &rest[length..];
    }
    Some(head)
}

impl Rejection {
    /// Keeps the headers with which the server names itself and its connection. Elasticsearch's clients require one of them.
    fn encode(&self, of_ping: &ResponseHead) -> Vec<u8> {
        let Rejection { status, headers, body } = self;
        let mut response = format!("HTTP/1.1 {status}\r\n{headers}Content-Length: {}\r\n", body.len()).into_bytes();
        for (name, value) in &of_ping.headers {
            let lower = name.to_ascii_lowercase();
            if !lower.starts_with("content-") && lower != "transfer-encoding" {
                response.extend([name.as_bytes(), b": ", value, b"\r\n"].concat());
            }
        }
        [&response, &b"\r\n"[..], body.as_bytes()].concat()
    }
}
