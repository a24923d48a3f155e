//! Compares the simulated clients with the real libraries. README.md explains the suite.

#![cfg(test)]
// The suite reads its files outside the simulation, and the cases use `tokio::time`, which is simulated.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod cases;
mod compare;
mod jms;
mod profiles;
mod stand_in;

/// Reports one observation of a case.
fn observe(line: impl std::fmt::Display) {
    odradek::did("observed", line);
}
