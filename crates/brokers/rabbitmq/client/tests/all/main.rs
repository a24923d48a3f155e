//! The client in a simulated world, against a server that has AMQP's connection rules and a few fixed responses.

use std::rc::Rc;
use std::time::Duration;

use amqp::v091::{Exception, Output, ReplyCode, ServerConfig};
use host::sim::WorldOptions;
use host::{Address, Host, Time};
use odradek_rabbitmq_client::{ClientConfig, Connection, Error, ErrorKind, Event, Method, framing, request};
use trace::EventId;

const ROOT: EventId = EventId::ROOT;
const SECOND: Duration = Duration::from_secs(1);

/// Serves one connection. Queue.Declare of `missing` fails, of `slow` takes two seconds, and of `alarm` blocks the connection.
async fn serve(host: Host) {
    let mut socket = host.listen(5672, framing()).await.unwrap().accept().await;
    let now = || host.now() - Time::ZERO;
    let mut server = amqp::v091::Connection::new(Rc::new(ServerConfig::default()), now());
    while let Ok(frame) = socket.receiver.next().await {
        server.on_bytes(&frame.bytes, now());
        while let outputs = server.take_outputs()
            && !outputs.is_empty()
        {
            for output in outputs {
                match output {
                    Output::Send(bytes) => drop(socket.sender.send(frame.cause, bytes).await),
                    Output::Command(channel, command) => {
                        let Method::QueueDeclare { queue, .. } = command.method else { panic!("{command:?}") };
                        match queue.as_str() {
                            "missing" => server.fail(channel, &Exception::new(ReplyCode::NotFound, "no queue"), now()),
                            "slow" => host.sleep(2 * SECOND).await,
                            "alarm" => server.send(0, Method::ConnectionBlocked { reason: "low on memory".into() }),
                            _ => {}
                        }
                        server.send(channel, Method::QueueDeclareOk { queue, message_count: 0, consumer_count: 0 });
                    }
                    _ => {}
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

async fn connect(host: &Host, port: u16) -> Result<Connection, Error> {
    Connection::open(host, Address::new("server", port), ClientConfig::default(), SECOND, ROOT).await
}

#[test]
fn a_channel_error_has_the_brokers_reply_and_leaves_the_connection_usable() {
    let (error, retry) = simulate(async |host| {
        let connection = connect(&host, 5672).await.unwrap();
        let error = connection.open_channel(ROOT).await.unwrap().call(ROOT, request::inspect_queue("missing")).await;
        let retry = connection.open_channel(ROOT).await.unwrap().call(ROOT, request::inspect_queue("mail")).await;
        (error.unwrap_err(), retry)
    });
    assert_eq!(error.to_string(), "the broker closed the channel: 404 NOT_FOUND - no queue");
    assert!(error.is_channel_error() && retry.is_ok());
}

#[test]
fn the_late_response_to_a_cancelled_call_is_not_taken_for_the_next_one() {
    let response = simulate(async |host| {
        let mut channel = connect(&host, 5672).await.unwrap().open_channel(ROOT).await.unwrap();
        assert!(host.timeout(SECOND, channel.call(ROOT, request::inspect_queue("slow"))).await.is_err());
        channel.call(ROOT, request::inspect_queue("mail")).await.unwrap().0.method
    });
    assert!(matches!(response, Method::QueueDeclareOk { queue, .. } if queue.as_str() == "mail"));
}

#[test]
fn events_that_arrived_before_the_end_of_the_connection_come_before_its_error() {
    let (first, second) = simulate(async |host| {
        let mut channel = connect(&host, 5672).await.unwrap().open_channel(ROOT).await.unwrap();
        channel.call(ROOT, request::inspect_queue("alarm")).await.unwrap();
        channel.connection().close(ROOT).await;
        (channel.next().await, channel.next().await)
    });
    assert_eq!(first.unwrap().0, Event::Blocked(true));
    assert_eq!(second.unwrap_err().to_string(), "the client closed the connection");
}

#[test]
fn a_closed_port_is_a_refused_connection() {
    let kind = simulate(async |host| connect(&host, 1).await.err().map(|error| error.kind));
    assert_eq!(kind, Some(ErrorKind::Connect(host::ConnectFailure::Refused)));
}
