//! The tables `[[consumer]]` and `[[processor]]`. A queue broker has its further keys in `queue/subscriber.rs`.

use super::queue::subscriber;
use crate::keys::{Choice, declare_keys};
use crate::{ActiveMqClient, CommitOffset, Config, Duration, FailurePolicy, Program, Receiver, Scope, Subscriber};

declare_keys! {
    /// A service that reads records. A `[[processor]]` is a consumer with an [`Output`].
    #[derive(Clone, Debug, PartialEq)]
    pub struct Consumer {
        /// The service's name. Its nodes are `NAME-0`, `NAME-1` and so on.
        pub name: String,
        /// The initial number of nodes.
        pub count: u32,
        /// The user's program that runs in place of the built-in client.
        pub program: Option<Program>,
        /// The consumer group or share group. Without one, each node reads every partition.
        pub group: Option<String> => processor::GROUP,
        /// Whether `group` is a share group.
        pub is_share: bool,
        /// The topics or queues to read. With `pattern`, the scenario's topics that match it.
        pub topics: Vec<String> => kafka_source::TOPICS | processor::FROM | subscriber::source::QUEUES,
        /// The records on which processing fails, and the reaction.
        pub failures: FailurePolicy,
        /// The delay before a supervisor restarts a process that exited, such as a fenced static member; `None` for never.
        pub restart: Option<Duration> => kafka::RESTART | processor::RESTART | subscriber::keys::RESTART,
        /// The output, if the service is a processor.
        pub output: Option<Output>,
        /// The settings of Kafka's consumer.
        pub config: Config = Config::new(Scope::Consumer) => kafka::CONFIG | processor::CONSUMER,
        /// The way in which it consumes from a queue broker; `None` on Kafka.
        pub subscriber: Option<Subscriber>,
        /// The client library on ActiveMQ.
        pub activemq_client: ActiveMqClient,
        /// Its topics, selector and redelivery policy on ActiveMQ; `None` on another broker.
        pub receiver: Option<Receiver>,
    }

    /// The group and the topics of a consumer of Kafka.
    pub mod kafka_source {
        /// The consumer group whose members share the partitions. Without one, each node reads all partitions.
        GROUP("group", example = r#""mail""#): String, for_programs;
        /// Instead of `group`: the share group whose members share the records, as the consumers of a queue do
        /// (KIP-932). Needs `controllers`.
        SHARE_GROUP("share_group", example = r#""jobs""#): String, for_programs;
        /// The topics to read. `*` in a name matches any text.
        TOPICS("topics", example = r#"["orders"]"#): Vec<String> = Vec::new(), for_programs;
        /// The subscription pattern of a group member. Also matches topics that are created later.
        PATTERN("pattern", example = r#""orders.*""#): Option<String> = None, for_programs => pattern;
        /// Instead of `pattern`, with the consumer protocol: a regular expression that the coordinator matches against
        /// whole topic names.
        REGEX("regex", example = r#""orders|refunds""#): Option<String> = None, for_programs => regex;
    }

    /// The keys of consumers and processors, on any kind of broker.
    pub mod keys {
        /// The processing time of one record.
        PROCESS("process", example = r#""2ms""#): Duration = Duration::ZERO, always => process;
    }

    /// The further keys that only a consumer of Kafka has.
    pub mod kafka {
        /// The point at which a group member commits: `after-processing`, `before-processing` or `auto` (see
        /// scenarios/commit-modes.toml). A share consumer acknowledges `after-processing`, or with `auto` in its next
        /// fetch.
        COMMIT("commit", example = r#""after-processing""#): Commit => commit;
        /// The offset that the service commits: "position", the default, or "last-record", the offset after its last
        /// record. The latter leaves a lag of 1 before a transaction marker.
        COMMIT_OFFSET("commit_offset", example = r#""last-record""#):
            CommitOffset = CommitOffset::Position => commit_offset;
        /// In a share group: the interval at which the service renews the locks of the records that it has not
        /// finished; default: never.
        RENEW_EVERY("renew_every", example = r#""10s""#): Option<Duration> = None, delay => renew_every;
        /// The delay before a process that exited, such as a fenced static member, is restarted; default: never, and 1s
        /// with on_failure = "crash".
        RESTART("restart", example = r#""5s""#): Option<Duration> = None, for_programs;
        /// Settings of Kafka's consumer.
        CONFIG("config", example = r#"{ auto.offset.reset = "earliest" }"#): Config = Config::new(Scope::Consumer);
    }
}

impl Consumer {
    /// The default delay before a processor that exited is restarted, such as one whose `transactional.id` was fenced.
    pub const RESTART: Duration = Duration::from_secs(1);

    /// The share group, if the consumer is in one.
    pub fn share_group(&self) -> Option<&str> {
        self.group.as_deref().filter(|_| self.is_share)
    }
}

declare_keys! {
    /// The output of a processor: one record for each input record.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Output {}

    /// The keys that only `[[processor]]` has.
    pub mod processor {
        /// The consumer group.
        GROUP("group", example = r#""billing""#): Option<String> = None, for_programs;
        /// The topics to read.
        FROM("from", example = r#"["orders"]"#): Vec<String>, required, for_programs;
        /// The topic to write to.
        TO("to", example = r#""invoices""#): String, required, for_programs => to;
        /// Whether the processor uses transactions, which commit its output and its consumed offsets atomically.
        EXACTLY_ONCE("exactly_once", example = "true"): bool = false, always => exactly_once;
        /// The delay before a process that exited, such as a fenced one, is restarted; default: 1s.
        RESTART("restart", example = r#""1s""#): Option<Duration> = Some(Consumer::RESTART), always, for_programs;
        /// Settings of the processor's consumer. With `exactly_once`, `isolation.level` defaults to read_committed.
        CONSUMER("consumer", example = r#"{ auto.offset.reset = "earliest" }"#): Config = Config::new(Scope::Consumer);
        /// Settings of the processor's producer. `transactional.id` defaults to the node's name.
        PRODUCER("producer", example = r#"{ transaction.timeout.ms = "10s" }"#):
            Config = Config::new(Scope::Producer) => config;
    }
}

/// The point at which a consumer commits its offsets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Commit {
    /// Never: the only mode without a group.
    #[default]
    None,
    /// After processing the polled records.
    AfterProcessing,
    /// Before processing the polled records.
    BeforeProcessing,
    /// Periodically during poll (`enable.auto.commit`).
    Auto,
}

impl Commit {
    /// Every mode with its name.
    pub const NAMES: [(&'static str, Commit); 4] = [
        ("none", Commit::None),
        ("after-processing", Commit::AfterProcessing),
        ("before-processing", Commit::BeforeProcessing),
        ("auto", Commit::Auto),
    ];
}

impl Choice for Commit {
    fn choices() -> Vec<(&'static str, Commit)> {
        Commit::NAMES.to_vec()
    }
}
