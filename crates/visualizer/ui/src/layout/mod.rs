//! Computes plain layout structs from the model and a view, in points from the panel's top left corner. Does not use
//! egui.

pub(crate) mod activemq;
pub(crate) mod charts;
pub(crate) mod counts;
pub(crate) mod forms;
pub(crate) mod grid;
mod inspector;
pub(crate) mod kafka;
mod lanes;
pub mod map;
mod members;
pub(crate) mod moments;
mod queue;
pub(crate) mod rabbitmq;
mod range;
mod record;
mod result;
mod rows;
mod services;
mod spans;
mod subject;
mod system;
pub(crate) mod timeline;
pub(crate) mod topics;
mod traffic;
mod view;

pub(crate) use inspector::inspect_without_changes;
pub use inspector::{Inspection, WhyStep, inspect};
pub use kafka::controllers::{ControllerLane, controller_lane, is_controller};
pub use kafka::groups::{GroupLanes, OwnerBlock, OwnerLane, Rebalance, group_lanes};
pub use kafka::health::{Health, ReaderHealth, health, partitions_by_need, worst_first};
pub use kafka::logs::{
    Cell, CellText, ConsumerFlag, EpochRun, Ghost, LogView, LostCell, ReplicaLogs, ReplicaRow, Standing, diverged,
    first_lost, replica_logs,
};
pub use kafka::partitions::{IsrLane, IsrSegment, LeaderBlock, LeaderLane, isr_lanes, leader_lanes};
pub use kafka::transactions::{TransactionBlock, TransactionLane, transaction_lanes};
pub use lanes::Lanes;
pub(crate) use members::MemberState;
pub use queue::lanes::{DepthColumn, PeriodLane, QueueLane, QueueLanes, queue_lanes};
pub use queue::table::{MemberRole, QueueDetails, QueueMember, QueueRow, queue_details, queue_rows};
pub use range::{RangeSummary, range_summary};
pub use record::{FateLabel, describe_fates};
pub use result::{ResultRow, ResultTable, result_table};
pub use rows::{EventRow, EventRows, event_rows};
pub use services::{Activity, LagLane, ServiceLane, WaitBar, describe_waits, lag_lanes, service_lanes};
pub use spans::Span;
pub use subject::{Subject, Thing, subject};
pub(crate) use system::{CountsIn, Layouts};
pub use timeline::{
    DensityColumn, Downed, FaultBar, Marker, NodeLane, OperationColumn, PhaseBand, density, fault_bars, markers,
    node_lanes, operations, phases,
};
pub use traffic::{Arrow, Burst, CutOff, SpaceTime, messages};
pub use view::{Axis, Detail, Tick, View, format_time, grouped, ticks};

#[cfg(test)]
mod tests;
