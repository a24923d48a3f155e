//! The parts of the state that only queue brokers need: queues, routes, Raft groups, the brokers' views of each other, and
//! publishers.

mod broker;
mod clients;
mod cluster;
mod queries;
mod raft;
mod router;
mod state;

pub use clients::PublisherState;
pub use cluster::{BrokerView, QueueCluster};
pub use raft::{RaftGroup, RaftMember};
pub use router::Router;
pub use state::{QueueConsumer, QueueCopy, QueueState, queue_change};

pub(crate) use self::broker::{PerBroker, QueueBroker};
