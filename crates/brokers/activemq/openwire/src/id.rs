//! The ids of connections and their parts, and the names of destinations. Each prints as in ActiveMQ.

use std::fmt::{self, Display, Formatter};

use bytes::Bytes;

use crate::DecodeError;
use crate::field::{Field, Nullable, Reader, byte_enum, structure};

structure! {
    /// The id that a client chooses for its connection, and keeps across failovers.
    ConnectionId = 120 { value: String, }
}

structure! {
    /// A session. The session -1 belongs to the connection itself.
    SessionId = 121 { connection_id: String, value: i64, }
}

structure! {
    /// A consumer.
    #[derive(Eq, PartialOrd, Ord)]
    ConsumerId = 122 { connection_id: String, session_id: i64, value: i64, }
}

structure! {
    /// A producer.
    #[derive(Eq, PartialOrd, Ord)]
    ProducerId = 123 { connection_id: String, value: i64, session_id: i64, }
}

structure! {
    /// A broker.
    BrokerId = 124 { value: String, }
}

structure! {
    /// A message, which its producer and its number at that producer identify.
    MessageId = 110 {
        /// The id that the message had in another protocol.
        text_view: Option<String>,
        producer_id: ProducerId,
        producer_sequence_id: i64,
        broker_sequence_id: i64,
    }
}

structure! {
    /// A transaction of one session.
    LocalTransactionId = 111 { value: i64, connection_id: ConnectionId, }
}

structure! {
    /// A branch of a distributed transaction.
    XaTransactionId = 112 { format_id: i32, global_transaction_id: Option<Bytes>, branch_qualifier: Option<Bytes>, }
}

/// Defines an enum of objects, which their types tell apart.
macro_rules! one_of {
    ($(#[$meta:meta])* $name:ident { $($variant:ident($type:ty) = $code:literal,)* }) => {
        $(#[$meta])*
        #[derive(Clone, PartialEq, Debug)]
        #[allow(missing_docs, reason = "each variant is described by its type")]
        pub enum $name { $($variant($type),)* }

        impl Nullable for $name {
            fn read_value(input: &mut Reader) -> Result<Self, DecodeError> {
                match input.read::<u8>()? {
                    $($code => <$type>::read_fields(input).map($name::$variant),)*
                    other => Err(DecodeError::UnexpectedType(other)),
                }
            }

            fn write_value(&self, out: &mut Vec<u8>) {
                match self { $($name::$variant(id) => id.write_value(out),)* }
            }
        }
    };
}

one_of! {
    /// A transaction of either kind.
    TransactionId { Local(LocalTransactionId) = 111, Xa(XaTransactionId) = 112, }
}

one_of! {
    /// The subject of a [`crate::RemoveInfo`].
    ObjectId {
        Connection(ConnectionId) = 120,
        Session(SessionId) = 121,
        Consumer(ConsumerId) = 122,
        Producer(ProducerId) = 123,
    }
}

impl Default for ObjectId {
    fn default() -> ObjectId {
        ObjectId::Connection(ConnectionId::default())
    }
}

byte_enum! {
    /// The kind of a [`Destination`].
    DestinationKind { Queue = 100, Topic = 101, TempQueue = 102, TempTopic = 103, }
}

impl DestinationKind {
    /// The beginning of a qualified name, such as `queue://`.
    pub fn prefix(self) -> &'static str {
        match self {
            DestinationKind::Queue => "queue://",
            DestinationKind::Topic => "topic://",
            DestinationKind::TempQueue => "temp-queue://",
            DestinationKind::TempTopic => "temp-topic://",
        }
    }
}

/// A queue or a topic.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Destination {
    /// The kind.
    pub kind: DestinationKind,
    /// The name without a prefix. Commas separate the members of a composite destination.
    pub name: String,
}

impl Destination {
    /// Reads a qualified name. A name without a known prefix is a queue's.
    pub fn parse(address: &str) -> Destination {
        use DestinationKind::{Queue, TempQueue, TempTopic, Topic};
        let strip = |kind: DestinationKind| Some((kind, address.strip_prefix(kind.prefix())?));
        let (kind, name) = [Queue, Topic, TempQueue, TempTopic].into_iter().find_map(strip).unwrap_or((Queue, address));
        Destination { kind, name: name.into() }
    }

    /// Whether the destination ends with the connection that created it.
    pub fn is_temporary(&self) -> bool {
        matches!(self.kind, DestinationKind::TempQueue | DestinationKind::TempTopic)
    }
}

impl Nullable for Destination {
    fn read_value(input: &mut Reader) -> Result<Destination, DecodeError> {
        Ok(Destination { kind: input.read()?, name: input.read()? })
    }

    fn write_value(&self, out: &mut Vec<u8>) {
        self.kind.write(out);
        self.name.write(out);
    }
}

impl Display for Destination {
    fn fmt(&self, f: &mut Formatter) -> fmt::Result {
        write!(f, "{}{}", self.kind.prefix(), self.name)
    }
}

impl Display for SessionId {
    fn fmt(&self, f: &mut Formatter) -> fmt::Result {
        write!(f, "{}:{}", self.connection_id, self.value)
    }
}

impl Display for ConsumerId {
    fn fmt(&self, f: &mut Formatter) -> fmt::Result {
        write!(f, "{}:{}:{}", self.connection_id, self.session_id, self.value)
    }
}

impl Display for ProducerId {
    fn fmt(&self, f: &mut Formatter) -> fmt::Result {
        write!(f, "{}:{}:{}", self.connection_id, self.session_id, self.value)
    }
}

impl Display for LocalTransactionId {
    fn fmt(&self, f: &mut Formatter) -> fmt::Result {
        write!(f, "TX:{}:{}", self.connection_id.value, self.value)
    }
}

impl MessageId {
    /// Whether both ids name the same message.
    pub fn is_same(&self, other: &MessageId) -> bool {
        self.producer_sequence_id == other.producer_sequence_id && self.producer_id == other.producer_id
    }
}

/// Prints the `JMSMessageID`.
impl Display for MessageId {
    fn fmt(&self, f: &mut Formatter) -> fmt::Result {
        match &self.text_view {
            Some(text) => write!(f, "ID:{}", text.strip_prefix("ID:").unwrap_or(text)),
            None => write!(f, "{}:{}", self.producer_id, self.producer_sequence_id),
        }
    }
}
