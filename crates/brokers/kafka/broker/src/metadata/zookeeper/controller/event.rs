//! Defines the events in the controller's queue.

use sorted::Map;
use tokio::sync::oneshot;
use trace::{EventId, Name, Partition};
use wire::kafka::ErrorCode;

use crate::metadata::election::{LeaderAndIsr, RequestedIsr};
use crate::metadata::reassignment::Placement;
use crate::metadata::store::PartitionResults;

/// The result of one partition's ISR change.
pub type AlteredIsr = Result<LeaderAndIsr, ErrorCode>;

/// An input of the controller's event loop. `cause` is the trace event that led to it, and `respond_to` receives the
/// result.
pub enum ControllerEvent {
    /// This broker registered in a new session and may become the controller.
    Registered { cause: EventId },
    /// This broker's session expired, and with it `/controller` if the broker held it.
    SessionExpired { cause: EventId },
    /// `/controller` changed.
    ControllerChanged { cause: EventId },
    /// The children of `/brokers/ids` changed.
    BrokersChanged { cause: EventId },
    /// The children of `/brokers/topics` changed.
    TopicsChanged { cause: EventId },
    /// Leaders changed ISRs.
    IsrsChanged { cause: EventId },
    /// Brokers reported failed log directories.
    DirectoriesFailed { cause: EventId },
    /// A broker reported that these replicas are in a failed log directory.
    ReplicasLost { broker: i32, lost: Vec<Partition>, cause: EventId },
    /// The children of `/admin/delete_topics` changed.
    DeletionsChanged { cause: EventId },
    /// A broker has deleted replicas.
    ReplicasDeleted { broker: i32, deleted: Vec<Partition>, cause: EventId },
    /// A CreatePartitions request.
    AddPartitions {
        topic: Name,
        /// Replicas of each new partition, preferred leader first.
        added: Map<i32, Vec<i32>>,
        respond_to: oneshot::Sender<Result<EventId, ErrorCode>>,
        cause: EventId,
    },
    /// An ElectLeaders request.
    ElectLeaders {
        partitions: Vec<Partition>,
        /// Whether any replica may lead.
        unclean: bool,
        respond_to: oneshot::Sender<Result<(PartitionResults, EventId), ErrorCode>>,
        cause: EventId,
    },
    /// An AlterPartitionReassignments request.
    Reassign {
        /// Each partition's target replicas. `None` cancels its reassignment.
        requested: Vec<(Partition, Option<Vec<i32>>)>,
        respond_to: oneshot::Sender<Result<(PartitionResults, EventId), ErrorCode>>,
        cause: EventId,
    },
    /// A ListPartitionReassignments request.
    ListReassignments { respond_to: oneshot::Sender<Result<Map<Partition, Placement>, ErrorCode>>, cause: EventId },
    /// A topic's settings changed.
    SettingsChanged { topic: Name, cause: EventId },
    /// The periodic check of the leader balance is due.
    Rebalance { cause: EventId },
    /// An AlterPartition request.
    AlterIsrs {
        broker: i32,
        broker_epoch: i64,
        requested: Vec<RequestedIsr>,
        /// Receives the results in the order of `requested`.
        respond_to: oneshot::Sender<Result<Vec<AlteredIsr>, ErrorCode>>,
        cause: EventId,
    },
    /// A ControlledShutdown request.
    ControlledShutdown {
        broker: i32,
        broker_epoch: i64,
        /// Receives the partitions that the broker still leads.
        respond_to: oneshot::Sender<Result<Vec<Partition>, ErrorCode>>,
        cause: EventId,
    },
}

impl ControllerEvent {
    /// The trace event that led to this one.
    pub fn cause(&self) -> EventId {
        match self {
            ControllerEvent::Registered { cause }
            | ControllerEvent::SessionExpired { cause }
            | ControllerEvent::ControllerChanged { cause }
            | ControllerEvent::BrokersChanged { cause }
            | ControllerEvent::TopicsChanged { cause }
            | ControllerEvent::IsrsChanged { cause }
            | ControllerEvent::DirectoriesFailed { cause }
            | ControllerEvent::ReplicasLost { cause, .. }
            | ControllerEvent::DeletionsChanged { cause }
            | ControllerEvent::ReplicasDeleted { cause, .. }
            | ControllerEvent::AddPartitions { cause, .. }
            | ControllerEvent::ElectLeaders { cause, .. }
            | ControllerEvent::Reassign { cause, .. }
            | ControllerEvent::ListReassignments { cause, .. }
            | ControllerEvent::SettingsChanged { cause, .. }
            | ControllerEvent::Rebalance { cause }
            | ControllerEvent::AlterIsrs { cause, .. }
            | ControllerEvent::ControlledShutdown { cause, .. } => *cause,
        }
    }
}
