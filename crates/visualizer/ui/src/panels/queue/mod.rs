//! The panels, outline section, chips, timeline lanes and help that only queue brokers need.

pub(super) mod cluster;
pub(super) mod help;
pub(super) mod message;
pub mod table;
pub(super) mod timeline;
