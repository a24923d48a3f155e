//! Tests whole ensembles in the simulator, under faults.

// Use the same crate name as the rest of the workspace.
extern crate odradek_zookeeper as zookeeper;

mod chaos;
mod failover;
mod invariants;
mod power;
mod semantics;
mod sessions;
mod setup;
