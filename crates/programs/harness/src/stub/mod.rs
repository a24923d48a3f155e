//! Runs a stub: a node that responds to HTTP requests as its routes or its preset say, and records each as a fact.

mod registry;
mod smtp;

use std::borrow::Cow;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use flows::{Envelope, Headers};
use harness::component::{Component, StartOrder};
use harness::context::{Listener, RunContext};
use harness::judge::Judge;
use host::{BoxFuture, CloseReason, Connection, Framing, Host};
use http1::{self as http, Parsed, Parser, Request};
use plan::{Plan, Stub, StubPreset};
use processes::lines::{recorded, truncate};
use stubs::routes;
use trace::{EventId, EventKind, Name};

use crate::HasPrograms;
use crate::listeners::tcp_framing;

/// The statuses that the fault `error-response` can have, the default first.
const ERRORS: [u16; 6] = [503, 408, 429, 500, 502, 504];

/// The component of one stub.
pub struct StubComponent(pub Rc<Stub>);

impl Component for StubComponent {
    fn listeners(&self, _: &Plan) -> Vec<Listener> {
        vec![Listener {
            nodes: vec![Name::new(&self.0.name)],
            port: self.0.port,
            framing: framing(&self.0),
            is_balanced: false,
            observer: None,
            steps: None,
            required_address: None,
        }]
    }

    fn add_nodes(&self, run: &RunContext) {
        let (task_run, stub) = (run.clone(), self.0.clone());
        run.world.add_node(&self.0.name, move |host| Box::pin(serve(host, stub.clone(), task_run.clone())));
    }

    fn start_order(&self) -> StartOrder {
        StartOrder::Stub
    }

    fn start<'a>(&'a self, run: &'a RunContext, _: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(async move { _ = run.world.start(&self.0.name, cause) })
    }
}

fn framing(stub: &Stub) -> Framing {
    if matches!(stub.preset, Some(StubPreset::Smtp { .. })) { tcp_framing() } else { http::framing() }
}

/// The main function of a stub's node.
async fn serve(host: Host, stub: Rc<Stub>, run: RunContext) {
    let listener = host.listen(stub.port, framing(&stub)).await.expect("a new process has no listener");
    loop {
        let connection = listener.accept().await;
        let mut server = Server { host: host.clone(), stub: stub.clone(), run: run.clone(), connection };
        host.spawn("connection", async move {
            // A connection that has ended needs no response.
            _ = match server.stub.preset.clone() {
                Some(StubPreset::Smtp { fact, latency }) => server.serve_smtp(Name::new(&fact), latency.into()).await,
                _ => server.serve_http().await,
            };
        });
    }
}

/// The server's side of one connection.
struct Server {
    host: Host,
    stub: Rc<Stub>,
    run: RunContext,
    connection: Connection,
}

impl Server {
    async fn serve_http(&mut self) -> Result<(), CloseReason> {
        let (mut parser, mut cause) = (Parser::default(), self.host.started());
        loop {
            match parser.next_request() {
                Parsed::Incomplete => {
                    let frame = self.connection.receiver.next().await?;
                    parser.push(&frame.bytes);
                    cause = frame.cause;
                }
                Parsed::ExpectsContinue => {
                    self.connection.sender.send(cause, Bytes::from_static(http::CONTINUE)).await?;
                }
                Parsed::Request(mut request) => {
                    match stubs::decode_body(&parser.headers, &request.body) {
                        Ok(body) => request.body = body,
                        Err(coding) => _ = self.warn(cause, "unreadable-body", &coding),
                    }
                    self.respond(&request, std::mem::take(&mut parser.headers), cause).await?;
                    if !request.keeps_alive {
                        return Ok(());
                    }
                }
                Parsed::Invalid => {
                    let warned = self.warn(cause, "bad-request", self.connection.peer.as_str());
                    return self.connection.sender.send(warned, http::response(None, 400, "")).await.map(drop);
                }
            }
        }
    }

    /// Returns the request's event, and its method as the event has it.
    fn record_request(&self, request: &Request, status: u16, cause: EventId) -> (EventId, Name) {
        let (client, method) = (self.connection.peer, Name::new(&truncate(&request.method, 20)));
        let kind = EventKind::HttpRequested { client, method, path: recorded(&request.target).into(), status };
        (self.host.emit(cause, kind), method)
    }

    fn warn(&self, cause: EventId, problem: &str, subject: &str) -> EventId {
        self.run.programs().warn(&self.host, cause, problem, subject)
    }

    async fn respond(&self, request: &Request, headers: Headers, cause: EventId) -> Result<EventId, CloseReason> {
        let error = self.run.state.request_faults.refuse((self.connection.peer, self.host.name()), "HTTP", &ERRORS);
        if self.stub.preset == Some(StubPreset::SchemaRegistry) {
            return match error {
                Some(status) => self.connection.sender.send(cause, error_response(request, status)).await,
                None => self.respond_as_registry(request, cause).await,
            };
        }
        let path = request.target.split('?').next().unwrap_or_default();
        let route = routes::find(&self.stub.routes, &request.method, path);
        let status = route.map_or(404, |route| error.unwrap_or(route.status));
        let (requested, method) = self.record_request(request, status, cause);
        let Some(route) = route else {
            self.warn(requested, "unknown-route", &format!("{method} {path}"));
            let body = format!("the stub `{}` has no route for {method} {path}\n", self.stub.name);
            return self.connection.sender.send(requested, http::response(Some(request), status, &body)).await;
        };
        let id: Cow<'_, str> = match routes::id_in_path(&route.path, path) {
            Some(id) => id.into(),
            None if request.body.is_empty() => request.target.as_str().into(),
            None => {
                match formats::PlainDecoder::of(&self.run.plan, &route.fact).and_then(|it| it.decode(&request.body)) {
                    Some(decoded) => decoded.json.to_string().into(),
                    None => String::from_utf8_lossy(&request.body),
                }
            }
        };
        // The request has its effect at once, so that a client that is killed during the latency never learns of it.
        let did = self.host.emit(requested, EventKind::Did { what: Name::new(&route.fact), id: id.into() });
        self.run
            .state
            .contents
            .requests
            .borrow_mut()
            .insert(did, Envelope { headers, url: Some(request.target.clone()), ..Envelope::default() });
        if error.is_some() || !route.accepts() {
            self.run.state.contents.refused.borrow_mut().insert(did, status);
        }
        if error.is_none() && !route.accepts() {
            let key = (self.host.name(), Name::new(&route.fact), status);
            *self.run.programs().refused_requests.borrow_mut().entry(key).or_default() += 1;
        }
        self.host.sleep(Duration::from(route.latency)).await;
        let response = match error {
            Some(status) => error_response(request, status),
            None => http::response(Some(request), status, &route.body),
        };
        self.connection.sender.send(did, response).await
    }
}

/// The body has the fields that clients of a Schema Registry read.
fn error_response(request: &Request, status: u16) -> Bytes {
    let body = format!(r#"{{"error_code":{status},"message":"Try again later"}}"#);
    let retry_after = matches!(status, 429 | 503).then(|| ("Retry-After", "1".to_owned()));
    http::response_with(Some(request), status, retry_after.as_slice(), &body)
}
