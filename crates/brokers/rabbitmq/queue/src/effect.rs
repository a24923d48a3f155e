//! The outputs of a queue. Of a quorum queue's members, only the leader executes them.

use amqp::v091::{AMQPValue, Content, Exception, ReplyCode};
use trace::EventKind;

use crate::{ChannelId, ConsumerId, Message, QueueName, Record};

/// An action for the broker. Execute a command's effects in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Send a reply to a channel, on this node or another.
    Reply {
        /// The recipient.
        channel: ChannelId,
        /// The reply.
        reply: Reply,
    },
    /// Append a record to a classic queue's file.
    Write(Record),
    /// Send `Reply::Confirm` once all earlier `Write`s are synced to disk.
    ConfirmAfterSync {
        /// The publishing channel.
        channel: ChannelId,
        /// The publisher's sequence number.
        sequence: u64,
    },
    /// Route a message by its exchange and keys, and enqueue it in each queue for which [`Message::is_cycle`] is false.
    DeadLetter {
        /// The message, already with its new exchange, keys and headers.
        message: Message,
        /// In at-least-once mode, the entry for `Command::ReleaseDeadLetters`.
        held: Option<u64>,
    },
    /// Delete the queue from the metadata. Its messages are not dead-lettered.
    Delete(DeleteReason),
    /// Apply `Command::Tick` at this time, or never. Replaces the previous timer.
    Timer(Option<u64>),
    /// Record an event in the trace.
    Event(EventKind),
}

/// The reason why a queue requests its own deletion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeleteReason {
    /// The last consumer of an auto-delete queue is gone.
    AutoDelete,
    /// The queue was unused for `x-expires`.
    Expired,
}

impl DeleteReason {
    /// The `reason` of the event `QueueDeleted`.
    pub fn name(self) -> &'static str {
        match self {
            DeleteReason::AutoDelete => "auto-delete",
            DeleteReason::Expired => "expired",
        }
    }
}

/// A message from a queue to a channel.
#[derive(Clone, Debug, PartialEq)]
pub enum Reply {
    /// The queue has taken responsibility for a message.
    Confirm {
        /// The publisher's sequence number.
        sequence: u64,
    },
    /// The queue is full and did not take a message. The sequence number is used up.
    Nack {
        /// The publisher's sequence number.
        sequence: u64,
    },
    /// A quorum queue ignored a message after a gap. The channel must resend its unconfirmed messages in order.
    OutOfSequence {
        /// The sequence number that the queue accepts next.
        expected: u64,
    },
    /// A quorum queue's leader or its connection to the channel's node is new, so commands and replies may have been lost.
    /// The channel must resend its unanswered commands, and compare its deliveries with [`crate::Queue::checked_out`].
    Resend,
    /// A quorum queue with `reject-publish` went over its limit, or has room again. While it is full, the channel itself
    /// nacks new messages and records `MessageRefused`. The queue still accepts the messages that are under way.
    Full {
        /// Whether the channel must nack.
        full: bool,
    },
    /// A message for a consumer.
    Deliver {
        /// The message and its consumer.
        delivery: Delivery,
    },
    /// The consumer is added. Precedes its deliveries.
    ConsumeOk {
        /// The consumer.
        consumer: ConsumerId,
    },
    /// The consumer is removed. Follows its deliveries.
    CancelOk {
        /// The consumer.
        consumer: ConsumerId,
    },
    /// The message for a `Get`.
    GetOk {
        /// The message, with the id of the `Get` as its consumer.
        delivery: Delivery,
        /// The number of messages that are still ready.
        ready: u32,
    },
    /// A `Get` found no message.
    GetEmpty {
        /// The id of the `Get`.
        consumer: ConsumerId,
    },
    /// A `Consume` or a `Get` is not allowed.
    Refused {
        /// The id in the request.
        consumer: ConsumerId,
        /// The reason.
        refusal: Refusal,
    },
    /// The result of `Purge`.
    PurgeOk {
        /// The number of removed messages.
        count: u32,
    },
    /// The result of `Declare`.
    DeclareOk {
        /// The numbers for Queue.DeclareOk.
        counts: Counts,
    },
    /// The queue has messages for a limited channel. Not repeated before the next `Credit`.
    CreditWanted,
    /// The result of `Credit`.
    CreditUsed {
        /// The number of deliveries that were allowed.
        granted: u32,
        /// The number of deliveries that were made.
        used: u32,
    },
    /// The result of `Flow`. A quorum queue also sends this to the links of a node that is connected again.
    LinkState {
        /// The [`crate::LinkCredit::request`], or 0 without a request.
        request: u64,
        /// The sequence number of the link's latest delivery. Earlier ones that have not arrived were requeued.
        last_sequence: u64,
        /// The number of ready messages.
        available: u32,
    },
}

/// A message on its way to a consumer.
#[derive(Clone, Debug, PartialEq)]
pub struct Delivery {
    /// The consumer, or the id of the `Get`.
    pub consumer: ConsumerId,
    /// Numbers the consumer's deliveries, from 1 and without gaps.
    pub sequence: u64,
    /// The message.
    pub message: Message,
    /// The `redelivered` flag.
    pub redelivered: bool,
    /// The header `x-delivery-count`, or 0 for none.
    pub delivery_count: u64,
    /// Whether the queue has already removed the message. A quorum queue does not do so for a consumer with `auto_ack`:
    /// the channel acknowledges such a delivery when it arrives.
    pub settled: bool,
}

impl Delivery {
    /// The properties and body for the client.
    pub fn content(&self) -> Content {
        if self.delivery_count == 0 {
            return self.message.content().clone();
        }
        let mut properties = self.message.properties();
        let count = AMQPValue::LongLongInt(i64::try_from(self.delivery_count).unwrap_or(i64::MAX));
        properties.headers.get_or_insert_default().insert("x-delivery-count".into(), count);
        Content { properties: properties.encode(), body: self.message.content().body.clone() }
    }
}

/// The size of a queue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// The messages that wait for a consumer: the `message-count` of Queue.DeclareOk.
    pub ready: u32,
    /// The messages that consumers hold.
    pub unacked: u32,
    /// The at-least-once dead letters that are not confirmed yet.
    pub dead_letters: u32,
    /// The `consumer-count` of Queue.DeclareOk.
    pub consumers: u32,
}

/// The reason why a queue refuses a consumer or a Basic.Get.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// An exclusive consumer would not be the only one.
    ExclusiveUse,
    /// A quorum queue with a single active consumer has no Basic.Get.
    SingleActiveConsumer,
    /// A quorum queue has no channel-wide prefetch. The channel checks this before it sends `Consume`.
    GlobalPrefetch,
}

impl Refusal {
    /// The error for the client.
    pub fn to_exception(self, queue: &QueueName) -> Exception {
        match self {
            Refusal::ExclusiveUse => Exception::new(ReplyCode::AccessRefused, format!("{queue} in exclusive use")),
            Refusal::SingleActiveConsumer => Exception::new(
                ReplyCode::ResourceLocked,
                format!(
                    "cannot obtain access to locked {queue}. basic.get operations are not supported by quorum queues \
                     with single active consumer"
                ),
            ),
            Refusal::GlobalPrefetch => {
                Exception::new(ReplyCode::NotImplemented, format!("{queue} does not support global qos"))
            }
        }
    }
}

struct_codec!(Delivery { consumer, sequence, message, redelivered, delivery_count, settled });
struct_codec!(Counts { ready, unacked, dead_letters, consumers });
enum_codec!(Refusal { 0 ExclusiveUse, 1 SingleActiveConsumer, 2 GlobalPrefetch, });
enum_codec!(Reply {
    0 Confirm { sequence },
    1 Nack { sequence },
    2 OutOfSequence { expected },
    3 Resend,
    4 Full { full },
    5 Deliver { delivery },
    6 ConsumeOk { consumer },
    7 CancelOk { consumer },
    8 GetOk { delivery, ready },
    9 GetEmpty { consumer },
    10 Refused { consumer, refusal },
    11 PurgeOk { count },
    12 DeclareOk { counts },
    13 CreditWanted,
    14 CreditUsed { granted, used },
    15 LinkState { request, last_sequence, available },
});
public_codec!(Reply, "reply");
