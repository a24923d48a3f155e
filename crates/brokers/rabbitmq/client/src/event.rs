//! The methods that a broker sends without a call.

use amqp::v091::{Command, Content, Method, Properties, ShortString};

/// Something that the broker sent on a channel, other than the response to a call.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// A message for a consumer.
    Delivery(Delivery),
    /// A publisher confirm.
    Confirm {
        /// The number that [`crate::Channel::publish`] returned.
        delivery_tag: u64,
        /// Whether the confirm also covers all lower numbers.
        multiple: bool,
        /// False for Basic.Nack.
        is_ack: bool,
    },
    /// A mandatory message that no queue took. Its confirm follows.
    Return {
        /// The reply code: 312 for `NO_ROUTE`.
        code: u16,
        /// The message.
        content: Content,
    },
    /// The broker cancelled the consumer with this tag.
    Cancelled(ShortString),
    /// The broker stopped (true) or resumed reading from the connection. Every channel gets this event.
    Blocked(bool),
}

/// A message from Basic.Deliver or Basic.GetOk.
#[derive(Clone, Debug, PartialEq)]
pub struct Delivery {
    /// The consumer's tag; empty after Basic.Get.
    pub consumer_tag: ShortString,
    /// The number by which the delivery is acknowledged on its channel.
    pub delivery_tag: u64,
    /// Whether the queue may have delivered the message before.
    pub redelivered: bool,
    /// The exchange to which the message was published.
    pub exchange: ShortString,
    /// The routing key with which the message was published.
    pub routing_key: ShortString,
    /// The message.
    pub content: Content,
}

impl Delivery {
    /// Returns the message in a Basic.Deliver or Basic.GetOk, and `None` for any other command.
    pub fn from_command(Command { method, content }: Command) -> Option<Delivery> {
        let (consumer_tag, delivery_tag, redelivered, exchange, routing_key) = match method {
            Method::BasicDeliver { consumer_tag, delivery_tag, redelivered, exchange, routing_key } => {
                (consumer_tag, delivery_tag, redelivered, exchange, routing_key)
            }
            Method::BasicGetOk { delivery_tag, redelivered, exchange, routing_key, .. } => {
                (ShortString::default(), delivery_tag, redelivered, exchange, routing_key)
            }
            _ => return None,
        };
        Some(Delivery { consumer_tag, delivery_tag, redelivered, exchange, routing_key, content: content? })
    }

    /// Decodes the message's properties. Returns `None` if they are invalid.
    pub fn properties(&self) -> Option<Properties> {
        Properties::decode(&self.content.properties)
    }
}

/// The meaning of a command from the broker.
pub(crate) enum Incoming {
    Event(Event),
    Response(Command),
}

impl From<Command> for Incoming {
    fn from(command: Command) -> Incoming {
        const HAS_CONTENT: &str = "the assembler adds the content";
        Incoming::Event(match command.method {
            Method::BasicDeliver { .. } => Event::Delivery(Delivery::from_command(command).expect(HAS_CONTENT)),
            Method::BasicAck { delivery_tag, multiple } => Event::Confirm { delivery_tag, multiple, is_ack: true },
            Method::BasicNack { delivery_tag, multiple, .. } => {
                Event::Confirm { delivery_tag, multiple, is_ack: false }
            }
            Method::BasicReturn { reply_code, .. } => {
                Event::Return { code: reply_code, content: command.content.expect(HAS_CONTENT) }
            }
            Method::BasicCancel { consumer_tag, .. } => Event::Cancelled(consumer_tag),
            _ => return Incoming::Response(command),
        })
    }
}
