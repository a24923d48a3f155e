//! Takes a list of components through the phases of a run, injects faults and decides the verdict. Knows no broker, and runs no program.
//!
//! The modules form four layers, and none uses a later layer. README.md describes them.

// The inputs.
pub mod options;
pub mod progress;
pub mod services;
pub mod topology;

// Observing: events become states and findings.
pub mod coverage;
pub mod judge;
pub mod meter;

// Concluding: pure functions of what a run has recorded.
pub mod conclude;

// Driving: the nodes, the faults and the phases.
pub mod component;
pub mod context;
mod faults;
pub mod phases;
