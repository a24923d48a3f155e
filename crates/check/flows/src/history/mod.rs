//! Keeps what flows need while the run goes on: the folded events, and the contents that events do not carry.

mod activity;
mod calls;
mod connections;
mod contents;
mod fact;
mod fold;

pub use self::activity::{Activity, Change, Line, ProcessChange};
pub use self::calls::{Call, CallAttempt, Calls};
pub use self::connections::{ConnectAttempt, ConnectState, Connections};
pub use self::contents::{Contents, PartitionContents, Publish, StoredRecord, record_hash};
pub use self::fact::{Fact, fact_of};
pub use self::fold::{FaultSpan, History, Stop};
