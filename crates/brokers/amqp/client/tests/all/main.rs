//! The client in a simulated world, against a server that has AMQP's connection rules and one queue.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use std::time::Duration;

use amqp::v10::{
    self, Accepted, AmqpError, Attach, LinkId, Output, Role, SendError, attach_response, error, target_of,
};
use bytes::Bytes;
use host::sim::WorldOptions;
use host::{Address, Host, Time};
use odradek_amqp_client::{
    Body, Config, Connection, Delivery, Disconnect, Error, ErrorKind, Event, Message, Outcome, Receiver, Sections,
    Settled, framing,
};
use trace::EventId;

const ROOT: EventId = EventId::ROOT;
const SECOND: Duration = Duration::from_secs(1);
const MAX_MESSAGE_SIZE: u64 = 500_000;

struct Server {
    core: v10::Connection,
    queue: VecDeque<Bytes>,
    unsettled: BTreeMap<(LinkId, u64), Bytes>,
}

impl Server {
    /// The container `twice` and the address `missing` are refused, and the address `end` ends the session.
    fn on_output(&mut self, output: Output, now: Duration) {
        let core = &mut self.core;
        match output {
            Output::Login(login) if login.plain().is_some_and(|it| it != ("user", "secret")) => core.refuse_login(),
            Output::Login(_) => core.accept_login(now),
            Output::Open(open) if open.container_id == "twice" => {
                core.close(Some(error(AmqpError::InvalidField, "already connected")), now);
            }
            Output::Open(_) => core.accept_open(now),
            Output::AttachRequested(link, attach) => match target_of(&attach).and_then(|it| it.address.as_deref()) {
                Some("missing") => core.refuse_link(link, error(AmqpError::NotFound, "no queue")),
                Some("end") => core.end_session(link.channel(), Some(error(AmqpError::NotAllowed, "no"))),
                _ => {
                    core.accept_link(
                        link,
                        Attach { max_message_size: Some(MAX_MESSAGE_SIZE), ..attach_response(&attach) },
                    );
                    if attach.role == Role::Sender {
                        core.set_credit(link, 1, false);
                    }
                }
            },
            Output::Delivery(link, delivery) => {
                self.queue.push_back(delivery.payload);
                core.settle(link, delivery.id, Outcome::Accepted(Accepted {}));
                core.set_credit(link, 1, false);
            }
            Output::Credit { link, .. } => {
                while core.credit(link) > 0
                    && let Some(message) = self.queue.pop_front()
                {
                    self.unsettled.insert((link, core.send(link, message.clone(), false).unwrap()), message);
                }
                core.finish_drain(link);
            }
            Output::Settled { link, number, outcome: Some(Outcome::Released(_) | Outcome::Modified(_)) } => {
                self.queue.push_back(self.unsettled.remove(&(link, number)).unwrap());
            }
            _ => {}
        }
    }
}

/// Serves one connection. The server has no timers, so it sends no empty frames, and it fails if the client is silent for 10 s.
async fn serve(host: Host) {
    let mut socket = host.listen(5672, framing()).await.unwrap().accept().await;
    let now = || host.now() - Time::ZERO;
    let config = Config { announces_refusal: true, idle_timeout: Some(10 * SECOND), ..Config::default() };
    let core = v10::Connection::server(Rc::new(config), now());
    let mut server = Server { core, queue: VecDeque::new(), unsettled: BTreeMap::new() };
    while let Ok(Ok(frame)) = host.timeout(10 * SECOND, socket.receiver.next()).await {
        server.core.on_bytes(&frame.bytes, now());
        while let outputs = server.core.take_outputs()
            && !outputs.is_empty()
        {
            for output in outputs {
                match output {
                    Output::Send(bytes) => drop(socket.sender.send(frame.cause, bytes).await),
                    other => server.on_output(other, now()),
                }
            }
        }
    }
}

/// Runs `client` on a node beside the server, and returns its result.
fn simulate<T: Send + 'static>(client: impl AsyncFnOnce(Host) -> T + Send + 'static) -> T {
    let run = host::sim::run_on_scheduler(WorldOptions::default(), |world| {
        Box::pin(async move {
            let (sender, receiver) = tokio::sync::oneshot::channel();
            let once = std::cell::Cell::new(Some((client, sender)));
            world.add_node("server", |host| Box::pin(serve(host)));
            world.add_node("client", move |host| {
                let (client, sender) = once.take().unwrap();
                Box::pin(async move { drop(sender.send(client(host).await)) })
            });
            world.start("server", ROOT);
            world.start("client", ROOT);
            receiver.await.expect("the client does not panic")
        })
    });
    run.unwrap_or_else(|panic| panic!("{panic}"))
}

async fn connect(host: &Host, config: Config) -> Result<Connection, Error> {
    Connection::open(host, Address::new("server", 5672), config, 5 * SECOND, ROOT).await
}

fn message(body: impl Into<Bytes>) -> Message {
    Message::new(Sections { body: Body::Data(body.into()), ..Sections::default() })
}

/// The deliveries up to the end of a drain.
async fn drain(receiver: &Receiver) -> Vec<Delivery> {
    receiver.drain(ROOT, 10);
    let mut deliveries = Vec::new();
    while let (Event::Delivery(delivery), _) = receiver.next().await.unwrap() {
        deliveries.push(delivery);
    }
    deliveries
}

fn bodies(deliveries: &[Delivery]) -> Vec<Bytes> {
    deliveries.iter().map(|it| it.message.body_bytes()).collect()
}

#[test]
fn messages_are_accepted_and_only_released_or_modified_ones_come_again() {
    simulate(async |host| {
        let credentials = Some(("user".into(), "secret".into()));
        let connection = connect(&host, Config { credentials, ..Config::default() }).await.unwrap();
        let sender = connection.sender("out", "mail".into(), ROOT).await.unwrap();
        for body in ["a", "b", "c", "d"] {
            let number = sender.send(ROOT, &message(body)).await.unwrap();
            let (settled, cause) = sender.next().await.unwrap();
            assert_eq!(settled, Settled { number, outcome: Some(Outcome::Accepted(Accepted {})) });
            assert!(cause > sender.attached());
        }
        let receiver = connection.receiver("in", "mail".into(), ROOT).await.unwrap();
        let first = drain(&receiver).await;
        assert_eq!(bodies(&first), ["a", "b", "c", "d"]);
        receiver.accept(ROOT, first[0].id);
        receiver.release(ROOT, first[1].id);
        receiver.reject(ROOT, first[2].id, None);
        receiver.modify(ROOT, first[3].id, true, false);
        assert_eq!(bodies(&drain(&receiver).await), ["b", "d"]);
        receiver.detach(ROOT).await.unwrap();
        sender.close(ROOT).await.unwrap();
        assert_eq!(connection.close(ROOT).await.kind, ErrorKind::Disconnected(Disconnect::Local(None)));
    });
}

#[test]
fn a_presettled_message_of_several_frames_arrives_without_an_outcome_and_a_larger_one_is_not_sent() {
    simulate(async |host| {
        let connection = connect(&host, Config::default()).await.unwrap();
        let sender = connection.presettled_sender("out", "mail".into(), ROOT).await.unwrap();
        let failure = sender.send(ROOT, &message(vec![1; 600_000])).await.unwrap_err();
        assert_eq!(failure.kind, ErrorKind::NotSent(SendError::TooLarge { size: 600_008, limit: MAX_MESSAGE_SIZE }));
        sender.send(ROOT, &message(vec![7; 400_000])).await.unwrap();
        assert!(host.timeout(SECOND, sender.next()).await.is_err());
        let receiver = connection.receiver("in", "mail".into(), ROOT).await.unwrap();
        assert!(bodies(&drain(&receiver).await) == [vec![7; 400_000]]);
    });
}

#[test]
fn after_a_refused_link_or_an_ended_session_another_link_can_be_attached() {
    simulate(async |host| {
        let connection = connect(&host, Config::default()).await.unwrap();
        for (address, condition) in [("missing", "amqp:not-found"), ("end", "amqp:not-allowed")] {
            let failure = connection.sender("out", address.into(), ROOT).await.err().unwrap();
            assert!(failure.is_link_error());
            assert_eq!(failure.condition().unwrap(), condition);
        }
        connection.sender("out", "mail".into(), ROOT).await.unwrap().ready().await.unwrap();
    });
}

#[test]
fn a_wrong_password_or_a_refused_open_fails_the_connect() {
    let failure_with = |config| simulate(async |host| connect(&host, config).await.err().unwrap().to_string());
    let credentials = Some(("user".into(), "wrong".into()));
    assert_eq!(failure_with(Config { credentials, ..Config::default() }), "the login was refused");
    assert_eq!(
        failure_with(Config { container_id: "twice".into(), ..Config::default() }),
        "the peer closed the connection: amqp:invalid-field: already connected"
    );
}

#[test]
fn an_idle_client_sends_empty_frames_and_gives_up_a_silent_server_after_its_idle_timeout() {
    simulate(async |host| {
        let connection = connect(&host, Config { idle_timeout: Some(60 * SECOND), ..Config::default() }).await.unwrap();
        let receiver = connection.receiver("in", "mail".into(), ROOT).await.unwrap();
        let start = host.now();
        assert_eq!(receiver.next().await.unwrap_err().condition().unwrap(), "amqp:resource-limit-exceeded");
        assert_eq!((host.now() - start).as_millis().div_ceil(100) / 10, 60);
    });
}
