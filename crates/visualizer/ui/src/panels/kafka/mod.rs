//! The panels and outline sections that only Kafka needs.

pub mod logs;
pub(super) mod outline;
