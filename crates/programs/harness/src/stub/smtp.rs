//! Runs an SMTP stub: a node that accepts every mail, and records each as a fact.

use crate::HasPrograms;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use host::{BoxFuture, CloseReason, Connection, Host};
use plan::{Plan, Stub, StubPreset};
use stubs::smtp::{ACCEPTED, Action, GREETING, Session, TLS_REFUSED, UNREADABLE};
use trace::{EventId, EventKind, Name};

use crate::listeners::tcp_framing;
use harness::component::{Component, StartOrder};
use harness::context::Listener;
use harness::context::{RunContext, SharedState};
use harness::judge::Judge;

/// The temporary failures at the end of a mail's data (RFC 5321, section 4.3.2), the default of `error-response` first.
const ERRORS: [u16; 3] = [451, 450, 452];

/// The component of a stub with the preset `smtp`.
pub fn component(stub: &Stub) -> Option<Rc<dyn Component>> {
    let Some(StubPreset::Smtp { fact, latency }) = &stub.preset else { return None };
    let (name, fact, latency) = (Name::new(&stub.name), Name::new(fact), Duration::from_nanos(latency.nanos()));
    Some(Rc::new(SmtpStub { name, port: stub.port, fact, latency }))
}

#[derive(Clone, Copy)]
struct SmtpStub {
    name: Name,
    port: u16,
    fact: Name,
    latency: Duration,
}

impl Component for SmtpStub {
    fn listeners(&self, _: &Plan) -> Vec<Listener> {
        let (nodes, port) = (vec![self.name], self.port);
        vec![Listener {
            nodes,
            port,
            framing: tcp_framing(),
            is_balanced: false,
            observer: None,
            steps: None,
            required_address: None,
        }]
    }

    fn add_nodes(&self, run: &RunContext) {
        let (stub, state) = (*self, run.state.clone());
        run.world.add_node(self.name, move |host| Box::pin(serve(host, stub, state.clone())));
    }

    fn start_order(&self) -> StartOrder {
        StartOrder::Stub
    }

    fn start<'a>(&'a self, run: &'a RunContext, _: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(async move { _ = run.world.start(self.name, cause) })
    }
}

/// The main function of the stub's node.
async fn serve(host: Host, stub: SmtpStub, state: SharedState) {
    let listener = host.listen(stub.port, tcp_framing()).await.expect("a new process has no listener");
    loop {
        let connection = listener.accept().await;
        let server = Server { host: host.clone(), stub, state: state.clone(), connection };
        // A connection that has ended needs no reply.
        host.spawn("connection", async move { _ = server.serve().await });
    }
}

/// The server's side of one connection.
struct Server {
    host: Host,
    stub: SmtpStub,
    state: SharedState,
    connection: Connection,
}

impl Server {
    async fn serve(self) -> Result<(), CloseReason> {
        let Server { host, stub, state, connection: Connection { sender, mut receiver, peer, .. } } = self;
        let send = |cause, reply: &str| sender.send(cause, Bytes::from(format!("{reply}\r\n")));
        let warn_of_tls = |cause| state.programs().warn(&host, cause, "mail-over-tls", peer.as_str());
        let warn_of_refusal =
            |cause, reply| state.programs().warn(&host, cause, "bad-mail", &format!("{peer}: {reply}"));
        let (mut session, mut cause) = (Session::default(), receiver.last_event());
        send(cause, GREETING).await?;
        loop {
            let (cause, reply) = match session.next_action() {
                None => {
                    let frame = receiver.next().await?;
                    session.push(&frame.bytes);
                    cause = frame.cause;
                    continue;
                }
                Some(Action::Reply(reply)) => (cause, reply),
                Some(Action::Refuse(reply)) => (warn_of_refusal(cause, reply), reply),
                Some(Action::RefuseStartTls) => (warn_of_tls(cause), TLS_REFUSED),
                Some(Action::RefuseHandshake) => {
                    warn_of_tls(cause);
                    return Ok(());
                }
                Some(Action::Close(reply)) => return send(cause, reply).await.map(drop),
                Some(Action::Deliver(_))
                    if let Some(code) = state.request_faults.refuse((peer, stub.name), "SMTP", &ERRORS) =>
                {
                    send(cause, &format!("{code} Try again later")).await?;
                    continue;
                }
                Some(Action::Deliver(mail)) => match mail.to_json() {
                    None => (warn_of_refusal(cause, UNREADABLE), UNREADABLE),
                    Some(id) => {
                        // The mail counts at once, so that a client that is killed during the latency never learns of it.
                        let did = host.emit(cause, EventKind::Did { what: stub.fact, id: id.into() });
                        host.sleep(stub.latency).await;
                        (did, ACCEPTED)
                    }
                },
            };
            send(cause, reply).await?;
        }
    }
}
