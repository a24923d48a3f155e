//! What a controller is to look at.

use sorted::Map;
use tokio::sync::oneshot;
use trace::{EventId, Name, Partition};
use wire::kafka::ErrorCode;

use crate::metadata::election::{LeaderAndIsr, WantedIsr};
use crate::metadata::reassignment::Placement;
use crate::metadata::store::Outcomes;

/// What became of an ISR that a leader wants.
pub type AlteredIsr = Result<LeaderAndIsr, ErrorCode>;

/// What happens to a controller, or to a broker that may become one.
pub enum Event {
    /// The broker is registered in a new session: it may become the controller.
    Registered {
        /// Why.
        cause: EventId,
    },
    /// The broker's session is over, and with it `/controller` if it was its own.
    SessionExpired {
        /// Why.
        cause: EventId,
    },
    /// `/controller` changed.
    ControllerChanged {
        /// Why.
        cause: EventId,
    },
    /// Brokers came or went.
    BrokersChanged {
        /// Why.
        cause: EventId,
    },
    /// Topics came or went.
    TopicsChanged {
        /// Why.
        cause: EventId,
    },
    /// Leaders changed ISRs.
    IsrsChanged {
        /// Why.
        cause: EventId,
    },
    /// Brokers have lost log directories.
    DirectoriesFailed {
        /// Why.
        cause: EventId,
    },
    /// A broker does not have these replicas: their log directory has failed.
    ReplicasLost {
        /// Which broker.
        broker: i32,
        /// Of which partitions.
        lost: Vec<Partition>,
        /// Why.
        cause: EventId,
    },
    /// Topics are to be deleted.
    DeletionsChanged {
        /// Why.
        cause: EventId,
    },
    /// A broker has deleted replicas.
    ReplicasDeleted {
        /// Which broker.
        broker: i32,
        /// Of which partitions.
        deleted: Vec<Partition>,
        /// Why.
        cause: EventId,
    },
    /// A topic is to have more partitions.
    AddPartitions {
        /// Which topic.
        topic: Name,
        /// Replicas of each new partition, preferred leader first.
        added: Map<i32, Vec<i32>>,
        /// Told when they are stored, or why they are not.
        answer: oneshot::Sender<Result<EventId, ErrorCode>>,
        /// Why.
        cause: EventId,
    },
    /// An administrator orders elections.
    ElectLeaders {
        /// Of which partitions.
        partitions: Vec<Partition>,
        /// Whether any replica may lead.
        unclean: bool,
        /// Gets what became of each.
        answer: oneshot::Sender<Result<(Outcomes, EventId), ErrorCode>>,
        /// Why.
        cause: EventId,
    },
    /// An administrator has replicas moved.
    Reassign {
        /// Of which partitions, and to which brokers; none takes a reassignment back.
        wanted: Vec<(Partition, Option<Vec<i32>>)>,
        /// Gets what became of each.
        answer: oneshot::Sender<Result<(Outcomes, EventId), ErrorCode>>,
        /// Why.
        cause: EventId,
    },
    /// An administrator asks which reassignments are under way.
    ListMoves {
        /// Gets them.
        answer: oneshot::Sender<Result<Map<Partition, Placement>, ErrorCode>>,
        /// Why.
        cause: EventId,
    },
    /// A topic's settings are others now.
    SettingsChanged {
        /// Which topic's.
        topic: Name,
        /// Why.
        cause: EventId,
    },
    /// It is time to look whether leaders are where they should be.
    Rebalance {
        /// Why.
        cause: EventId,
    },
    /// A leader wants other ISRs.
    AlterIsrs {
        /// Which broker.
        broker: i32,
        /// Its broker epoch.
        broker_epoch: i64,
        /// What it wants.
        wanted: Vec<WantedIsr>,
        /// Gets the answers, in the same order.
        answer: oneshot::Sender<Result<Vec<AlteredIsr>, ErrorCode>>,
        /// Why.
        cause: EventId,
    },
    /// A broker is about to stop.
    Relieve {
        /// Which broker.
        broker: i32,
        /// Its broker epoch.
        broker_epoch: i64,
        /// Gets the partitions it still leads.
        answer: oneshot::Sender<Result<Vec<Partition>, ErrorCode>>,
        /// Why.
        cause: EventId,
    },
}

impl Event {
    /// The event behind it.
    pub fn cause(&self) -> EventId {
        match self {
            Event::Registered { cause }
            | Event::SessionExpired { cause }
            | Event::ControllerChanged { cause }
            | Event::BrokersChanged { cause }
            | Event::TopicsChanged { cause }
            | Event::IsrsChanged { cause }
            | Event::DirectoriesFailed { cause }
            | Event::ReplicasLost { cause, .. }
            | Event::DeletionsChanged { cause }
            | Event::ReplicasDeleted { cause, .. }
            | Event::AddPartitions { cause, .. }
            | Event::ElectLeaders { cause, .. }
            | Event::Reassign { cause, .. }
            | Event::ListMoves { cause, .. }
            | Event::SettingsChanged { cause, .. }
            | Event::Rebalance { cause }
            | Event::AlterIsrs { cause, .. }
            | Event::Relieve { cause, .. } => *cause,
        }
    }
}
