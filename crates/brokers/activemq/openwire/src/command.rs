//! The commands that clients and brokers exchange. Those between brokers are not decoded.

use std::fmt;

use bytes::Bytes;

use crate::field::{Field, Nullable, Reader, byte_enum, structure};
use crate::id::{BrokerId, ConnectionId, ConsumerId, Destination, MessageId, ObjectId, ProducerId, SessionId};
use crate::{DecodeError, Message, MessageType, TransactionId, WireFormatInfo};

/// The contents of one frame.
#[derive(Clone, PartialEq, Debug)]
pub struct Command {
    /// The number that a response repeats.
    pub id: i32,
    /// Whether the sender waits for a [`Response`] or an [`ExceptionResponse`].
    pub needs_response: bool,
    /// The command itself.
    pub kind: Kind,
}

macro_rules! kinds {
    ($($name:ident = $code:literal,)* ; $($empty:ident = $empty_code:literal,)*) => {
        /// A command with its fields.
        #[derive(Clone, PartialEq, Debug)]
        #[allow(missing_docs, reason = "each variant is described by its type")]
        pub enum Kind { $($name($name),)* Message(Box<Message>), $($empty,)* }

        impl Kind {
            pub(crate) fn code(&self) -> u8 {
                match self {
                    $(Kind::$name(_) => $code,)*
                    Kind::Message(message) => message.message_type as u8,
                    $(Kind::$empty => $empty_code,)*
                }
            }

            fn read_fields(code: u8, input: &mut Reader) -> Result<Kind, DecodeError> {
                match code {
                    $($code => $name::read_fields(input).map(Kind::$name),)*
                    $($empty_code => Ok(Kind::$empty),)*
                    _ => {
                        let message_type = Reader::new(vec![code].into()).read::<MessageType>();
                        let message_type = message_type.map_err(|_| DecodeError::UnexpectedType(code))?;
                        Ok(Kind::Message(Box::new(Message::read_fields(message_type, input)?)))
                    }
                }
            }

            fn write_fields(&self, out: &mut Vec<u8>) {
                match self {
                    $(Kind::$name(fields) => fields.write_fields(out),)*
                    Kind::Message(message) => message.write_fields(out),
                    $(Kind::$empty => {})*
                }
            }
        }

        pub(crate) fn name_of_type(code: u8) -> Option<&'static str> {
            match code {
                $($code => Some(stringify!($name)),)*
                $($empty_code => Some(stringify!($empty)),)*
                23..=29 => Some("Message"),
                _ => None,
            }
        }
    };
}

kinds! {
    WireFormatInfo = 1,
    BrokerInfo = 2,
    ConnectionInfo = 3,
    SessionInfo = 4,
    ConsumerInfo = 5,
    ProducerInfo = 6,
    TransactionInfo = 7,
    DestinationInfo = 8,
    RemoveSubscriptionInfo = 9,
    RemoveInfo = 12,
    ConnectionError = 16,
    ConsumerControl = 17,
    ConnectionControl = 18,
    ProducerAck = 19,
    MessagePull = 20,
    MessageDispatch = 21,
    MessageAck = 22,
    Response = 30,
    ExceptionResponse = 31,
    ;
    KeepAliveInfo = 10,
    ShutdownInfo = 11,
    FlushCommand = 15,
}

/// The type of the only command without an id.
const WIRE_FORMAT_INFO: u8 = 1;

impl Command {
    /// Decodes one whole frame. Bodies and properties share its bytes.
    ///
    /// # Errors
    /// If the frame is malformed, or has a command that only brokers exchange.
    pub fn decode(frame: &Bytes) -> Result<Command, DecodeError> {
        let mut input = Reader::new(frame.clone());
        let length = input.read::<i32>()?;
        if usize::try_from(length) != Ok(input.rest.len()) {
            return Err(DecodeError::Invalid("the frame does not have the length in its prefix"));
        }
        let command = Command::read_typed(&mut input)?;
        if input.rest.is_empty() { Ok(command) } else { Err(DecodeError::Invalid("bytes follow the command")) }
    }

    /// Encodes a frame. Strings outside bodies and properties are cut after 65,535 bytes.
    pub fn encode(&self) -> Bytes {
        let mut out = vec![0; 4];
        self.write_typed(&mut out);
        let length = (out.len() - 4) as u32;
        out[..4].copy_from_slice(&length.to_be_bytes());
        out.into()
    }

    fn read_typed(input: &mut Reader) -> Result<Command, DecodeError> {
        input.count(1)?;
        input.enter()?;
        let code = input.read()?;
        let (id, needs_response) = if code == WIRE_FORMAT_INFO { (0, false) } else { (input.read()?, input.read()?) };
        let kind = Kind::read_fields(code, input)?;
        input.leave();
        Ok(Command { id, needs_response, kind })
    }

    fn write_typed(&self, out: &mut Vec<u8>) {
        out.push(self.kind.code());
        if self.kind.code() != WIRE_FORMAT_INFO {
            self.id.write(out);
            self.needs_response.write(out);
        }
        self.kind.write_fields(out);
    }
}

/// A command that needs no response.
impl From<Kind> for Command {
    fn from(kind: Kind) -> Command {
        Command { id: 0, needs_response: false, kind }
    }
}

impl Nullable for Box<Command> {
    fn read_value(input: &mut Reader) -> Result<Box<Command>, DecodeError> {
        Command::read_typed(input).map(Box::new)
    }

    fn write_value(&self, out: &mut Vec<u8>) {
        self.write_typed(out);
    }
}

structure! {
    /// A Java exception, without its stack trace and its cause.
    Exception {
        /// The qualified name of a class with a constructor that takes the message.
        class: String,
        message: Option<String>,
    }
}

impl Nullable for Exception {
    fn read_value(input: &mut Reader) -> Result<Exception, DecodeError> {
        Exception::read_fields(input)
    }

    fn write_value(&self, out: &mut Vec<u8>) {
        self.write_fields(out);
    }
}

/// A password, which `Debug` does not print.
#[derive(Clone, PartialEq)]
pub struct Password(pub String);

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("Password(..)")
    }
}

impl Nullable for Password {
    fn read_value(input: &mut Reader) -> Result<Password, DecodeError> {
        input.utf().map(Password)
    }

    fn write_value(&self, out: &mut Vec<u8>) {
        self.0.write_value(out);
    }
}

structure! {
    /// A broker's introduction, to a client or to another broker.
    BrokerInfo {
        broker_id: Option<BrokerId>,
        broker_url: Option<String>,
        peer_broker_infos: Option<Vec<Box<Command>>>,
        broker_name: Option<String>,
        slave_broker: bool,
        master_broker: bool,
        fault_tolerant_configuration: bool,
        duplex_connection: bool,
        network_connection: bool,
        connection_id: i64,
        broker_upload_url: Option<String>,
        network_properties: Option<String>,
    }
}

structure! {
    /// Opens a connection, and logs in.
    ConnectionInfo {
        connection_id: ConnectionId,
        client_id: Option<String>,
        password: Option<Password>,
        user_name: Option<String>,
        broker_path: Option<Vec<BrokerId>>,
        broker_master_connector: bool,
        /// Whether the client takes a [`ConnectionControl`].
        manageable: bool,
        client_master: bool,
        fault_tolerant: bool,
        failover_reconnect: bool,
        client_ip: Option<String>,
    }
}

structure! {
    /// Opens a session.
    SessionInfo { session_id: SessionId, }
}

structure! {
    /// Adds a consumer or a browser.
    ConsumerInfo {
        consumer_id: ConsumerId,
        browser: bool,
        destination: Destination,
        /// With 0, the consumer requests each message with a [`MessagePull`].
        prefetch_size: i32,
        maximum_pending_message_limit: i32,
        dispatch_async: bool,
        selector: Option<String>,
        client_id: Option<String>,
        /// Set for a durable subscription.
        subscription_name: Option<String>,
        no_local: bool,
        exclusive: bool,
        retroactive: bool,
        priority: i8,
        broker_path: Option<Vec<BrokerId>>,
        /// Always null from a client.
        additional_predicate: Option<Box<Command>>,
        network_subscription: bool,
        optimized_acknowledge: bool,
        no_range_acks: bool,
        network_consumer_path: Option<Vec<ConsumerId>>,
    }
}

structure! {
    /// Adds a producer.
    ProducerInfo {
        producer_id: ProducerId,
        /// `None` if each message names its own.
        destination: Option<Destination>,
        broker_path: Option<Vec<BrokerId>>,
        dispatch_async: bool,
        /// The bytes of asynchronous sends after which the producer waits for a [`ProducerAck`]; 0 for no limit.
        window_size: i32,
    }
}

byte_enum! {
    /// A step of a transaction. A local one has only `Begin`, `CommitOnePhase` and `Rollback`.
    TransactionOperation {
        Begin = 0, Prepare = 1, CommitOnePhase = 2, CommitTwoPhase = 3, Rollback = 4, Recover = 5, Forget = 6, End = 7,
    }
}

structure! {
    /// Begins or ends a transaction.
    TransactionInfo {
        connection_id: ConnectionId,
        transaction_id: Option<TransactionId>,
        operation: TransactionOperation,
    }
}

byte_enum! {
    /// The request of a [`DestinationInfo`].
    DestinationOperation { Add = 0, Remove = 1, }
}

structure! {
    /// Creates or deletes a destination, usually a temporary one.
    DestinationInfo {
        connection_id: Option<ConnectionId>,
        destination: Destination,
        operation: DestinationOperation,
        timeout: i64,
        broker_path: Option<Vec<BrokerId>>,
    }
}

structure! {
    /// Deletes a durable subscription.
    RemoveSubscriptionInfo { connection_id: ConnectionId, subscription_name: String, client_id: Option<String>, }
}

structure! {
    /// Closes a connection, a session, a consumer or a producer.
    RemoveInfo {
        object_id: ObjectId,
        /// The `broker_sequence_id` of the last message that the application got; -1 for none, and -2 if unknown.
        last_delivered_sequence_id: i64,
    }
}

structure! {
    /// The failure of a command that needed no response.
    ConnectionError { exception: Exception, connection_id: Option<ConnectionId>, }
}

structure! {
    /// Changes a consumer's prefetch, or closes it. After a failover, a client restores its prefetch with this.
    ConsumerControl {
        destination: Option<Destination>,
        close: bool,
        consumer_id: ConsumerId,
        prefetch: i32,
        flush: bool,
        start: bool,
        stop: bool,
    }
}

structure! {
    /// Describes the cluster to a client.
    ConnectionControl {
        close: bool,
        exit: bool,
        fault_tolerant: bool,
        resume: bool,
        suspend: bool,
        connected_brokers: Option<String>,
        reconnect_to: Option<String>,
        rebalance_connection: bool,
        token: Option<Bytes>,
    }
}

structure! {
    /// Frees `size` bytes of a producer's window.
    ProducerAck { producer_id: ProducerId, size: i32, }
}

structure! {
    /// Requests one message for a consumer without prefetch.
    MessagePull {
        consumer_id: ConsumerId,
        destination: Option<Destination>,
        /// The milliseconds until a dispatch without a message; -1 for at once, and 0 for never.
        timeout: i64,
        correlation_id: Option<String>,
        message_id: Option<MessageId>,
    }
}

structure! {
    /// Delivers a message to a consumer.
    MessageDispatch {
        consumer_id: ConsumerId,
        destination: Option<Destination>,
        /// `None` ends a browser or a pull.
        message: Option<Box<Message>>,
        redelivery_counter: i32,
    }
}

byte_enum! {
    /// The meaning of a [`MessageAck`].
    AckType {
        /// The messages are consumed.
        Standard = 2,
        /// The application has the messages, which no longer count against the prefetch.
        Delivered = 0,
        /// The messages have been redelivered too often.
        Poison = 1,
        /// The client delivers the messages again by itself.
        Redelivered = 3,
        /// Only the last message is consumed.
        Individual = 4,
        /// The messages did not match a network's subscription.
        Unmatched = 5,
        /// The messages expired in the client.
        Expired = 6,
    }
}

structure! {
    /// Acknowledges a range of a consumer's messages, in the order of their dispatch.
    MessageAck {
        destination: Option<Destination>,
        transaction_id: Option<TransactionId>,
        consumer_id: ConsumerId,
        ack_type: AckType,
        /// `None` for the oldest message that the consumer holds.
        first_message_id: Option<MessageId>,
        last_message_id: Option<MessageId>,
        message_count: i32,
        poison_cause: Option<Exception>,
    }
}

structure! {
    /// The success of the command whose id is `correlation_id`.
    Response { correlation_id: i32, }
}

structure! {
    /// The failure of the command whose id is `correlation_id`.
    ExceptionResponse { correlation_id: i32, exception: Exception, }
}
