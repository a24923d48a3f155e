//! The words in which results are reported.

use crate::System;

/// The words of one kind of broker.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Terms {
    /// `topic` or `queue`.
    pub topic: &'static str,
    /// `record` or `message`.
    pub record: &'static str,
    /// The broker's promise as a noun: `ack`, `confirm` or `accept`.
    pub ack: &'static str,
    /// The same as the header of a column: `acked`, `confirmed` or `accepted`.
    pub acked: &'static str,
    /// The same in a sentence: `acknowledged`, `confirmed` or `accepted`.
    pub acknowledged: &'static str,
    /// The arrival at a consumer: `poll` or `delivery`.
    pub poll: &'static str,
    /// The same as the header of a column: `polled` or `received`.
    pub polled: &'static str,
}

impl Terms {
    /// The words of a system.
    pub fn of(system: System) -> Terms {
        match system {
            System::Kafka => Terms::new(false),
            System::RabbitMq => Terms::new(true),
            System::ActiveMq => {
                Terms { ack: "accept", acked: "accepted", acknowledged: "accepted", ..Terms::new(true) }
            }
        }
    }

    /// The words of RabbitMQ, or else of Kafka.
    pub fn new(has_queues: bool) -> Terms {
        let choose = |kafka, queue| if has_queues { queue } else { kafka };
        Terms {
            topic: choose("topic", "queue"),
            record: choose("record", "message"),
            ack: choose("ack", "confirm"),
            acked: choose("acked", "confirmed"),
            acknowledged: choose("acknowledged", "confirmed"),
            poll: choose("poll", "delivery"),
            polled: choose("polled", "received"),
        }
    }
}
