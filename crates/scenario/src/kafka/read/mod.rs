//! Reads the sections of a scenario that only Kafka has.

pub(crate) mod client_config;
mod cluster;
pub(crate) mod libraries;
mod processors;
mod topics;
mod version;

pub(crate) use self::cluster::cluster;
pub(crate) use self::processors::processors;
pub(crate) use self::topics::topics;
