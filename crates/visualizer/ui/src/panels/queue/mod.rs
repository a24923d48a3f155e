//! The panels, outline section, timeline lanes and help that only queue brokers need.

pub(super) mod help;
pub(super) mod message;
pub mod table;
pub(super) mod timeline;
