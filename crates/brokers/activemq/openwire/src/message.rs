//! A JMS message. Its body and its properties stay encoded until they are read.

use bytes::Bytes;

use crate::command::Command;
use crate::field::{Field, Nullable, Reader, byte_enum, structure};
use crate::id::{BrokerId, ConsumerId, Destination, MessageId, ProducerId, TransactionId};
use crate::primitive::{PrimitiveMap, decode_map, encode_map};
use crate::{DecodeError, Kind};

byte_enum! {
    /// The JMS interface of a message. A plain `Message` has no body.
    MessageType { Plain = 23, Bytes = 24, Map = 25, Object = 26, Stream = 27, Text = 28, Blob = 29, }
}

structure! {
    /// The place of a `BlobMessage`'s body, which does not pass through the broker.
    Blob { remote_url: Option<String>, mime_type: Option<String>, deleted_by_broker: bool, }
}

/// Defines [`Message`], whose type comes before the fields that all commands have, and whose [`Blob`] comes last.
macro_rules! message {
    ($($(#[$doc:meta])* $field:ident: $type:ty,)*) => {
        /// A message from a producer or to a consumer. Times are in milliseconds since the Unix epoch, and 0 for none.
        #[derive(Clone, PartialEq, Debug, Default)]
        #[allow(missing_docs, reason = "fields have the names of ActiveMQ's")]
        pub struct Message {
            pub message_type: MessageType,
            $($(#[$doc])* pub $field: $type,)*
            /// Only encoded for [`MessageType::Blob`].
            pub blob: Blob,
        }

        impl Message {
            pub(crate) fn read_fields(message_type: MessageType, input: &mut Reader) -> Result<Message, DecodeError> {
                let mut message = Message { message_type, $($field: input.read()?,)* blob: Blob::default() };
                if message_type == MessageType::Blob {
                    message.blob = Blob::read_fields(input)?;
                }
                Ok(message)
            }

            pub(crate) fn write_fields(&self, out: &mut Vec<u8>) {
                $(self.$field.write(out);)*
                if self.message_type == MessageType::Blob {
                    self.blob.write_fields(out);
                }
            }
        }
    };
}

message! {
    producer_id: Option<ProducerId>,
    destination: Destination,
    transaction_id: Option<TransactionId>,
    original_destination: Option<Destination>,
    message_id: MessageId,
    original_transaction_id: Option<TransactionId>,
    group_id: Option<String>,
    group_sequence: i32,
    correlation_id: Option<String>,
    persistent: bool,
    expiration: i64,
    priority: u8,
    reply_to: Option<Destination>,
    timestamp: i64,
    jms_type: Option<String>,
    /// See [`Message::body`].
    content: Option<Bytes>,
    /// See [`Message::properties`].
    marshalled_properties: Option<Bytes>,
    /// The command that an advisory message reports.
    data_structure: Option<Box<Command>>,
    target_consumer_id: Option<ConsumerId>,
    compressed: bool,
    redelivery_counter: i32,
    broker_path: Option<Vec<BrokerId>>,
    arrival: i64,
    user_id: Option<String>,
    received_by_bridge: bool,
    droppable: bool,
    cluster: Option<Vec<BrokerId>>,
    broker_in_time: i64,
    broker_out_time: i64,
    group_first_for_consumer: bool,
}

impl Message {
    /// Decodes the application's properties.
    ///
    /// # Errors
    /// If they are malformed, nested too deeply or too many.
    pub fn properties(&self) -> Result<PrimitiveMap, DecodeError> {
        decode_map(self.marshalled_properties.clone())
    }

    /// Replaces the application's properties.
    pub fn set_properties(&mut self, properties: &PrimitiveMap) {
        self.marshalled_properties = (!properties.is_empty()).then(|| encode_map(properties));
    }

    /// The bytes that the message takes of its producer's window.
    pub fn window_size(&self) -> usize {
        1024 + [&self.content, &self.marshalled_properties].into_iter().flatten().map(Bytes::len).sum::<usize>()
    }
}

impl Nullable for Box<Message> {
    fn read_value(input: &mut Reader) -> Result<Box<Message>, DecodeError> {
        match <Box<Command>>::read_value(input)?.kind {
            Kind::Message(message) => Ok(message),
            other => Err(DecodeError::UnexpectedType(other.code())),
        }
    }

    fn write_value(&self, out: &mut Vec<u8>) {
        self.message_type.write(out);
        // A nested message is no request, and has no command id.
        0_i32.write(out);
        false.write(out);
        self.write_fields(out);
    }
}
