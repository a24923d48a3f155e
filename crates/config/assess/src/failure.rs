//! The standard set of failures.

use serde::{Serialize, Serializer};

/// A failure of the standard set.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Failure {
    /// Nothing fails.
    None,
    /// Each broker in turn is killed, and stays down.
    Crash,
    /// One broker freezes, as in a long garbage collection.
    Pause,
    /// Each node in turn is shut down and replaced.
    RollingUpdate,
    /// All containers are shut down and replaced, as by `docker compose down` and `up`.
    Recreate,
    /// All nodes of one rack or zone fail.
    Rack,
    /// The active controller, or the leader of ZooKeeper, is killed and stays down. If it is no broker, a broker
    /// restarts meanwhile.
    Controller,
    /// A majority of the controllers, or of ZooKeeper, is killed and stays down. Then a broker crashes.
    Quorum,
    /// A broker is cut off from the other nodes, and clients still reach it.
    Partition,
    /// One node loses power, and with it the writes that were not synced.
    PowerLoss,
    /// Followers fall behind, and then the leader fails.
    SecondFailure,
    /// All nodes lose power at once.
    PowerLossOfAll,
    /// The disk of one broker is full.
    FullDisk,
    /// A deployment restarts every consumer.
    ConsumerRestart,
    /// Each record takes the consumers longer, as when their database is slow.
    SlowConsumer,
    /// The consumers are down from Friday evening to Monday morning.
    Weekend,
    /// The processing of one message fails every time.
    PoisonMessage,
}

impl Failure {
    /// All failures, in the order of the table.
    pub const ALL: [Failure; 17] = [
        Failure::None,
        Failure::Crash,
        Failure::Pause,
        Failure::RollingUpdate,
        Failure::Recreate,
        Failure::Rack,
        Failure::Controller,
        Failure::Quorum,
        Failure::Partition,
        Failure::PowerLoss,
        Failure::SecondFailure,
        Failure::PowerLossOfAll,
        Failure::FullDisk,
        Failure::ConsumerRestart,
        Failure::SlowConsumer,
        Failure::Weekend,
        Failure::PoisonMessage,
    ];

    /// The name in options, in JSON and in the names of scenarios.
    pub fn id(self) -> &'static str {
        self.texts().0
    }

    /// The heading in the table.
    pub fn label(self) -> &'static str {
        self.texts().1
    }

    /// The failure in one sentence.
    pub fn description(self) -> &'static str {
        self.texts().2
    }

    /// Whether this is one failure or action, which a replicated cluster is expected to survive.
    pub fn is_single(self) -> bool {
        !matches!(self, Failure::Quorum | Failure::SecondFailure | Failure::PowerLossOfAll)
    }

    fn texts(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Failure::None => ("no-failure", "no failure", "Nothing fails."),
            Failure::Crash => ("crash", "crash", "Each broker in turn is killed, and stays down."),
            Failure::Pause => ("pause", "pause", "One broker freezes, as in a long garbage collection."),
            Failure::RollingUpdate => {
                ("rolling-update", "rolling update", "Each node in turn is shut down and replaced.")
            }
            Failure::Recreate => (
                "recreate",
                "containers recreated",
                "All containers are shut down and replaced, as by `docker compose down` and `up`.",
            ),
            Failure::Rack => ("rack", "rack fails", "All nodes of one rack or zone fail."),
            Failure::Controller => (
                "controller",
                "controller fails",
                "The active controller, or the leader of ZooKeeper, is killed and stays down. If it is no broker, a broker \
                 restarts meanwhile.",
            ),
            Failure::Quorum => (
                "quorum",
                "quorum fails",
                "A majority of the controllers, or of ZooKeeper, is killed and stays down. Then a broker crashes.",
            ),
            Failure::Partition => {
                ("partition", "partition", "A broker is cut off from the other nodes, and clients still reach it.")
            }
            Failure::PowerLoss => {
                ("power-loss", "power loss", "One node loses power, and with it the writes that were not synced.")
            }
            Failure::SecondFailure => {
                ("second-failure", "second failure", "Followers fall behind, and then the leader fails.")
            }
            Failure::PowerLossOfAll => ("power-loss-all", "power loss of all", "All nodes lose power at once."),
            Failure::FullDisk => ("full-disk", "full disk", "The disk of one broker is full."),
            Failure::ConsumerRestart => {
                ("consumer-restart", "consumers restart", "A deployment restarts every consumer.")
            }
            Failure::SlowConsumer => (
                "slow-consumer",
                "slow consumer",
                "Each record takes the consumers longer, as when their database is slow.",
            ),
            Failure::PoisonMessage => {
                ("poison-message", "poison message", "The processing of one message fails every time.")
            }
            Failure::Weekend => {
                ("weekend", "away for a weekend", "The consumers are down from Friday evening to Monday morning.")
            }
        }
    }
}

impl Serialize for Failure {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.id())
    }
}
