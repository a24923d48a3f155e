//! Defines the results of many runs as data: those of sweeps, of variants and of crash points. Their readers need no simulator.
//!
//! This crate is internal.

#![allow(missing_docs)]

pub mod crash_points;
mod key;
pub mod programs;
mod rabbitmq;
pub mod sweep;
pub mod system;
pub mod variants;

pub use self::key::Key;
