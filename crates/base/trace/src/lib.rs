//! Defines Odradek's events, records them, and reads and writes trace files.
//!
//! Everything that happens in a run is an [`Event`], which is small, typed, and names the event that caused it.
//! Oracles, the state fold, digests and the visualizer read nothing else. This crate uses no clock and no network.

mod classify;
mod compression;
mod consumption;
mod event;
mod fault_target;
mod file;
mod fingerprint;
mod journey;
mod kept;
mod kind;
mod name;
mod node;
mod queue;
mod range;
mod recorder;
mod resource;
mod stored;
mod subject;

pub use classify::{Impact, Severity, Subsystem};
pub use compression::{decompress, is_compressed};
pub use consumption::{Abandonment, GroupType, ShareOutcome};
pub use event::{BrokerList, Event, EventId, Partition};
pub use fault_target::{Arrow, FaultTarget, NodeList};
pub use file::{Header, LINE_LIMIT, SCHEMA_VERSION, TraceError, TraceReader, TraceWriter, lines_of};
pub use fingerprint::Fingerprint;
pub use journey::{Journey, JourneyMessage, JourneyRow, JourneyRowKind, Mistake};
pub use kept::{EventSink, KeptEvents};
pub use kind::{
    CloseReason, ConnectFailure, EventKind, FrameInfo, GroupState, Phase, Protocol, QuorumRole, RecordText, StopReason,
    Text, TransactionState, ZabRole, ZnodeChange,
};
pub use name::Name;
pub use node::{NodeName, broker_id, broker_name};
pub use queue::{DeadLetter, Detector, DrainOutcome, PublishFailure, QueueType, RemovalReason, Settlement, message_id};
pub use range::{EventRange, EventRanges};
pub use recorder::{Mode, Recorder};
pub use resource::{Resource, Usage};
pub use subject::Subject;
