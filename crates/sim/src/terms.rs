//! The words in which results are reported.

/// The words of one kind of broker.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Terms {
    /// `topic` or `queue`.
    pub topic: &'static str,
    /// `record` or `message`.
    pub record: &'static str,
    /// The broker's promise as a noun: `ack` or `confirm`.
    pub ack: &'static str,
    /// The same as the header of a column: `acked` or `confirmed`.
    pub acked: &'static str,
    /// The same in a sentence: `acknowledged` or `confirmed`.
    pub acknowledged: &'static str,
    /// The arrival at a consumer: `poll` or `delivery`.
    pub poll: &'static str,
    /// The same as the header of a column: `polled` or `received`.
    pub polled: &'static str,
}

impl Terms {
    /// The words of a queue broker, or else of Kafka.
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
