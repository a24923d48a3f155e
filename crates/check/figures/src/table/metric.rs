//! Lists the quantities that a table can show, from the most harmful to the least.

use serde::Serialize;

use crate::text::grouped;

/// The way in which a review judges a quantity. More is worse in all but `Context`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Measure {
    /// A count of which one is too many.
    Loss,
    /// A count of errors.
    Errors,
    /// A count of repetitions. Fewer are no improvement, since a service that loses work repeats none.
    Repeats,
    /// A wait.
    Wait,
    /// A quantity that explains the others, and is never judged.
    Context,
}

/// The unit of a quantity.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Unit {
    /// Each run has the value 0 or 1.
    Runs,
    /// A number of records, messages or events.
    Count,
    /// A time.
    Seconds,
}

impl Metric {
    /// Whether a value of zero means none. A producer's wait is recorded only above a second.
    pub(super) fn is_zero_exact(self) -> bool {
        self != Metric::WriteWait
    }

    /// For example `1,200`, `8.7 s` or `12 ms`.
    pub fn format(self, value: f64) -> String {
        match self.unit() {
            Unit::Runs | Unit::Count => grouped(value as u64),
            Unit::Seconds if value == 0.0 && self.is_zero_exact() => "0 s".to_owned(),
            Unit::Seconds if value == 0.0 => "<1 s".to_owned(),
            Unit::Seconds if value < 0.00995 => format!("{:.1} ms", value * 1e3),
            Unit::Seconds if value < 0.0995 => format!("{:.0} ms", value * 1e3),
            Unit::Seconds => format!("{value:.1} s"),
        }
    }
}

macro_rules! metrics {
    ($($variant:ident: $name:literal, $measure:ident, $unit:ident, $meaning:literal;)*) => {
        /// A quantity of a run. Tables show them in this order.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Metric {
            $(#[doc = $meaning] $variant,)*
        }

        impl Metric {
            /// All quantities.
            pub const ALL: &[Metric] = &[$(Metric::$variant),*];

            /// The header of its column.
            pub const fn name(self) -> &'static str {
                match self { $(Metric::$variant => $name,)* }
            }

            /// The way in which it is judged.
            pub const fn measure(self) -> Measure {
                match self { $(Metric::$variant => Measure::$measure,)* }
            }

            /// The unit of its values.
            pub const fn unit(self) -> Unit {
                match self { $(Metric::$variant => Unit::$unit,)* }
            }

            /// The figure's definition, in a few words.
            pub const fn meaning(self) -> &'static str {
                match self { $(Metric::$variant => $meaning,)* }
            }
        }
    };
}

metrics! {
    FailedRuns: "runs that fail", Loss, Runs, "a check failed, or the run broke";
    IncompleteRuns: "incomplete runs", Errors, Runs, "no check failed, and a required one was not made";
    FailedCrashPoints: "crash points that fail", Loss, Count, "the cells of the table that fail";
    WithoutOutput: "without output", Loss, Count, "inputs of the flow that have no output";
    Lost: "acknowledged and lost", Loss, Count, "acknowledged, and no longer stored at the end";
    Missed: "missed by a reader", Loss, Count, "skipped, dropped or deleted before a reader processed it";
    NeverProcessed: "lost", Loss, Count, "accepted, but never processed, and no longer waiting to be";
    FailedWrites: "failed or unanswered writes", Errors, Count, "sent, and never acknowledged";
    NotAccepted: "not accepted", Errors, Count, "sent, but never accepted";
    FailedRequests: "failed requests", Errors, Count, "requests of the caller that were refused or got no response";
    Unread: "unread at the end", Errors, Count, "the readers' lag in records when the run ended";
    Waiting: "still waiting", Errors, Count, "accepted, but still waiting or a dead letter at the end";
    RepeatingCrashPoints: "crash points that repeat work", Repeats, Count, "the cells of the table that repeat work";
    Repeated: "repeated", Repeats, Count, "outputs of the flow that repeat another";
    StoredTwice: "stored twice", Repeats, Count, "stored more than once";
    StoredOutOfOrder: "stored out of order", Errors, Count, "stored after a later record of the same producer";
    ProcessedAgain: "processed again", Repeats, Count, "processed more than once by one reader";
    SentTwice: "sent twice", Repeats, Count, "processed more than once by one service";
    OutOfOrder: "out of order", Errors, Count, "processed after a later message with the same sender and key";
    WriteWait: "longest wait to write", Wait, Seconds, "a producer had records waiting for a partition or queue, and none was acknowledged";
    ReadWait: "longest wait to read", Wait, Seconds, "the longest lag, from sending a record until a reader began to process it";
    MedianLag: "median lag", Wait, Seconds, "from sending a record until a reader's client had it, in the slowest topic";
    CallerWait: "longest wait", Wait, Seconds, "the caller waited for a successful response";
    FlowDelay: "longest delay", Wait, Seconds, "from an input of the flow to its first output";
    SenderWait: "longest wait of senders", Wait, Seconds, "from sending a message until it was accepted or given up";
    WithoutMail: "longest time without mail", Wait, Seconds, "a service processed no new message, although one had been sent";
    SlowestMail: "slowest mail", Wait, Seconds, "from sending a message until it was processed";
    DeadLettered: "dead-lettered", Context, Count, "moved or copied to a dead-letter topic or queue";
    NeverRead: "never read", Context, Count, "sent before the offset at which a reader started";
    DoneTwice: "done twice", Context, Count, "times that the group repeated work, also on a second copy of a record";
    WithoutOwner: "without owner", Context, Seconds, "the longest time in which no member of a group had a partition";
    WithoutOwnerInAll: "without owner in all", Context, Seconds, "the time without an owner, summed over all partitions";
    Generations: "generations", Context, Count, "the rebalances of all groups";
    Hops: "network hops", Context, Count, "the least number of network hops from a producer to a reader";
    Acknowledged: "acknowledged", Context, Count, "reported to the sender as written";
    Accepted: "accepted", Context, Count, "taken by the broker, or sent without asking for its answer";
    ReadableAgain: "can be read again", Context, Count, "processed, and still there for a new reader at the end";
}

/// A quantity of a whole run, or of one of its flows, callers or groups.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
pub struct Figure {
    /// The quantity.
    pub metric: Metric,
    /// The flow, the caller or the group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
}

impl Figure {
    /// For example `stored twice` or `orders to invoices: repeated`.
    pub fn name(&self) -> String {
        match &self.subject {
            Some(subject) => format!("{subject}: {}", self.metric.name()),
            None => self.metric.name().to_owned(),
        }
    }
}

impl From<Metric> for Figure {
    fn from(metric: Metric) -> Figure {
        Figure { metric, subject: None }
    }
}
