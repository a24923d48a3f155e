//! Tests of OpenWire, with a client that sends the Java client's commands.

mod connections;
mod conversions;
mod deliveries;

use std::collections::VecDeque;
use std::time::Duration;

use activemq_openwire::*;
use host::{Address, Connection};
use odradek_activemq_broker::{OPENWIRE_PORT, openwire_framing};
use trace::{EventKind, broker_name};

use crate::support::{Cluster, ROOT};

/// A connection with one session and one producer.
struct Jms {
    cluster: Cluster,
    socket: Connection,
    id: String,
    last_command: i32,
    /// The commands that arrived while the client waited for a response.
    inbox: VecDeque<Kind>,
}

impl Jms {
    /// Opens a socket, and sends nothing.
    async fn open(cluster: &Cluster, broker: i32, id: &str) -> Jms {
        let address = Address::new(broker_name(broker), OPENWIRE_PORT);
        let socket = cluster.client.connect(address, openwire_framing(), ROOT).await.unwrap();
        Jms { cluster: cluster.clone(), socket, id: id.into(), last_command: 0, inbox: VecDeque::new() }
    }

    /// Opens a socket without checks for inactivity, and does not log in.
    async fn negotiate(cluster: &Cluster, broker: i32, id: &str) -> Jms {
        let mut jms = Jms::open(cluster, broker, id).await;
        jms.post(Kind::WireFormatInfo(WireFormatInfo::loose(0, 0))).await;
        jms
    }

    async fn connect(cluster: &Cluster, broker: i32, id: &str) -> Jms {
        let mut jms = Jms::negotiate(cluster, broker, id).await;
        jms.call(Kind::ConnectionInfo(jms.login())).await.unwrap();
        jms.inbox.clear();
        jms
    }

    fn login(&self) -> ConnectionInfo {
        let connection_id = ConnectionId { value: self.id.clone() };
        ConnectionInfo { connection_id, client_id: Some(self.id.clone()), ..ConnectionInfo::default() }
    }

    /// Sends a command that needs no response.
    async fn post(&mut self, kind: Kind) {
        self.socket.sender.send(ROOT, Command::from(kind).encode()).await.unwrap();
    }

    /// Sends a command, and returns its exception as `CLASS: MESSAGE`.
    async fn call(&mut self, kind: Kind) -> Result<(), String> {
        self.last_command += 1;
        let command = Command { id: self.last_command, needs_response: true, kind };
        self.socket.sender.send(ROOT, command.encode()).await.unwrap();
        loop {
            match Command::decode(&self.socket.receiver.next().await.unwrap().bytes).unwrap().kind {
                Kind::Response(it) if it.correlation_id == command.id => return Ok(()),
                Kind::ExceptionResponse(it) if it.correlation_id == command.id => return Err(describe(&it.exception)),
                other => self.inbox.push_back(other),
            }
        }
    }

    /// Returns the commands that arrive until the broker has been silent for 0.2 s, or has closed the socket.
    async fn read(&mut self) -> Vec<Kind> {
        while let Ok(Ok(frame)) =
            self.cluster.client.timeout(Duration::from_millis(200), self.socket.receiver.next()).await
        {
            self.inbox.push_back(Command::decode(&frame.bytes).unwrap().kind);
        }
        self.inbox.drain(..).collect()
    }

    /// Returns the messages that arrive, and asserts that nothing else does.
    async fn messages(&mut self) -> Vec<Message> {
        let message = |kind| match kind {
            Kind::MessageDispatch(MessageDispatch { message: Some(message), .. }) => *message,
            other => panic!("{other:?}"),
        };
        self.read().await.into_iter().map(message).collect()
    }

    /// Reads until the broker closes the socket, and returns the seconds until then and the number of keep-alives.
    async fn await_close(&mut self) -> (f64, usize) {
        let (start, mut keep_alives) = (self.cluster.now(), 0);
        while let Ok(frame) = self.socket.receiver.next().await {
            keep_alives += usize::from(frame_label(&frame.bytes) == "KeepAliveInfo");
        }
        (self.cluster.now() - start, keep_alives)
    }

    fn producer(&self) -> ProducerId {
        ProducerId { connection_id: self.id.clone(), session_id: 1, value: 1 }
    }

    /// A persistent text message, whose body and sequence number are `number`.
    fn text(&self, address: &str, number: i64) -> Message {
        let message_id =
            MessageId { producer_id: self.producer(), producer_sequence_id: number, ..MessageId::default() };
        let destination = Destination::parse(address);
        let mut message = Message { destination, message_id, persistent: true, priority: 4, ..Message::default() };
        message.set_body(Body::Text(number.to_string()));
        message
    }

    async fn send(&mut self, message: Message) -> Result<(), String> {
        self.call(Kind::Message(message.into())).await
    }

    async fn put(&mut self, address: &str, numbers: impl IntoIterator<Item = i64>) {
        for number in numbers {
            self.send(self.text(address, number)).await.unwrap();
        }
    }

    fn consumer(&self, value: i64) -> ConsumerId {
        ConsumerId { connection_id: self.id.clone(), session_id: 1, value }
    }

    fn consumer_info(&self, value: i64, address: &str, prefetch_size: i32) -> ConsumerInfo {
        let (consumer_id, destination) = (self.consumer(value), Destination::parse(address));
        ConsumerInfo { consumer_id, destination, prefetch_size, ..ConsumerInfo::default() }
    }

    async fn consume(&mut self, value: i64, address: &str, prefetch: i32) -> Vec<Message> {
        self.call(Kind::ConsumerInfo(self.consumer_info(value, address, prefetch))).await.unwrap();
        self.messages().await
    }

    /// An acknowledgement of consumer 1.
    fn ack(&self, ack_type: AckType, messages: &[Message]) -> MessageAck {
        MessageAck {
            consumer_id: self.consumer(1),
            destination: messages.last().map(|it| it.destination.clone()),
            ack_type,
            first_message_id: messages.first().map(|it| it.message_id.clone()),
            last_message_id: messages.last().map(|it| it.message_id.clone()),
            message_count: messages.len() as i32,
            ..MessageAck::default()
        }
    }

    fn transaction(&self) -> Option<TransactionId> {
        Some(TransactionId::Local(LocalTransactionId { value: 1, connection_id: self.login().connection_id }))
    }

    async fn transact(&mut self, operation: TransactionOperation) -> Result<(), String> {
        let info = TransactionInfo { transaction_id: self.transaction(), operation, ..TransactionInfo::default() };
        self.call(Kind::TransactionInfo(info)).await
    }

    async fn remove(&mut self, object_id: ObjectId, last_delivered: Option<&Message>) {
        let last_delivered_sequence_id = last_delivered.map_or(-1, |it| it.message_id.broker_sequence_id);
        self.call(Kind::RemoveInfo(RemoveInfo { object_id, last_delivered_sequence_id })).await.unwrap();
    }
}

fn describe(exception: &Exception) -> String {
    format!("{}: {}", exception.class, exception.message.as_deref().unwrap_or_default())
}

/// The sequence number and the redelivery counter of each message.
fn counts(messages: &[Message]) -> Vec<(i64, i32)> {
    messages.iter().map(|it| (it.message_id.producer_sequence_id, it.redelivery_counter)).collect()
}

fn property(message: &Message, name: &str) -> Option<Primitive> {
    message.properties().unwrap().into_iter().find(|(key, _)| key == name).map(|(_, value)| value)
}

/// The reasons of all refused requests and dropped clients.
fn log(cluster: &Cluster) -> Vec<String> {
    let reason = |event: trace::Event| match event.kind {
        EventKind::RequestRefused { reason, .. } | EventKind::ClientDropped { reason, .. } => Some(reason.into()),
        _ => None,
    };
    cluster.events(|_| true).into_iter().filter_map(reason).collect()
}
