//! Unmodified programs in simulated time. The programs are shell scripts, which run through the `odradek` binary.

mod bridge;
mod callers;
mod cli;
mod closed;
mod connecting;
mod crash_points;
mod declarations;
mod disk;
mod faults;
mod files;
mod journey;
mod listening;
mod management;
mod messages;
mod no_cluster;
mod passwords;
mod producers;
mod refusals;
mod sasl;
mod script;
mod servers;
mod signals;
mod snapshots;
mod stomp;
mod stubs;
mod tls;
