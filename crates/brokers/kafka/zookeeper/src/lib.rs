//! A ZooKeeper server (ensemble member) and client that speak ZooKeeper's client protocol. README.md lists the modules.

pub mod acl;
mod client;
pub mod codec;
pub mod election;
mod framing;
mod member;
mod outbox;
pub mod path;
mod server;
pub mod sessions;
mod storage;
pub mod tree;
pub mod txn;
mod types;
pub mod watches;
pub mod zab;

pub use client::{Client, ClientEvent, Reply, ZkError};
pub use framing::client as client_framing;
pub use member::{MemberConfig, MemberFlaws, run_member};
pub use types::{CreateMode, Created, ErrorCode, Op, OpResult, Stat, WatchKind, Zxid};

/// An instant on one member's monotonic clock, or a duration, in nanoseconds.
pub type Nanos = u64;
