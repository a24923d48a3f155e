//! Finds the steps of the user's programs in the bytes of their connections.
//!
//! A step is a request that a program sends, a message or response that it receives, a sync or a fact. `reader.rs` has the
//! interface that finds them in the bytes of one connection, and `protocols/` its implementations for all peers but brokers.

mod client;
mod counts;
pub mod labels;
mod log;
mod loops;
mod name;
mod observer;
mod protocol_errors;
pub mod protocols;
mod reader;
mod refusal;
mod triggers;

pub use self::client::{Client, LastRequest, RequestResult, SharedClient};
pub use self::counts::{Counts, Occurrence, StepKind};
pub use self::log::{Log, LoggedStep};
pub use self::loops::ErrorSeries;
pub use self::name::StepName;
pub use self::observer::Observer;
pub use self::protocol_errors::{Deliveries, ProtocolError};
pub use self::reader::{Cover, Item, NewStepReader, Role, Step, StepReader, Stream, without_ids};
pub use self::refusal::Refusal;
pub use self::triggers::{Reached, Triggers};
