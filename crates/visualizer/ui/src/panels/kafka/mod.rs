//! The panels, outline sections and timeline lanes that only Kafka needs.

pub mod logs;
pub(super) mod outline;
pub(super) mod timeline;
