//! The parts of a real run that only Apache Kafka needs: its release, configuration and processes, and polling it over its protocol.

mod connection;
pub mod files;
pub mod launcher;
pub mod leaders;
pub mod observable;
pub mod observer;
pub mod outage;
pub mod properties;
pub mod release;
pub mod startup;
pub mod topics;
pub mod version;
