//! Computes plain layout structs from the model and a view, in points from the panel's top left corner. Does not use
//! egui.

mod cluster;
mod controllers;
mod groups;
mod health;
mod inspector;
mod lanes;
mod logs;
mod range;
mod record;
mod result;
mod rows;
mod services;
mod spans;
mod subject;
mod timeline;
mod traffic;
mod transactions;
mod view;

pub use cluster::{Badge, Flight, Hull, Link, Ring, RingNode, cluster, cluster_at};
pub use controllers::{ControllerLane, controller_lane, is_controller};
pub use groups::{GroupLanes, LagLane, OwnerBlock, OwnerLane, Rebalance, group_lanes, lag_lanes};
pub use health::{Health, ReaderHealth, health, partitions_by_need, worst_first};
pub use inspector::{Inspection, Link as WhyLink, WhyStep, inspect};
pub use lanes::Lanes;
pub use logs::{
    Cell, CellText, ConsumerFlag, EpochRun, Ghost, LogView, LostCell, ReplicaLogs, ReplicaRow, Standing, diverged,
    first_lost, replica_logs,
};
pub use range::{RangeSummary, range_summary};
pub use record::{FateLabel, describe_fates};
pub use result::{ResultRow, ResultTable, result_table};
pub use rows::{EventRow, EventRows, event_rows};
pub use services::{Activity, ServiceLane, WaitBar, describe_waits, service_lanes};
pub use spans::Span;
pub use subject::{Subject, Thing, subject};
pub use timeline::{
    DensityColumn, Downed, FaultBar, IsrLane, IsrSegment, LeaderBlock, LeaderLane, Marker, NodeLane, OperationColumn,
    PhaseBand, density, fault_bars, isr_lanes, leader_lanes, markers, node_lanes, operations, phases,
};
pub use traffic::{Arrow, Burst, CutOff, SpaceTime, messages};
pub use transactions::{TransactionBlock, TransactionLane, transaction_lanes};
pub use view::{Axis, Detail, Tick, View, format_time, grouped, ticks};

#[allow(deprecated)]
pub use crate::compat::{FateWords, fate_words, wait_words};

#[cfg(test)]
mod tests;
