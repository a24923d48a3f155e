//! The parts of serving that all queue brokers share: their ports, settings, data, log lines, oracles, state and readiness.

pub(crate) mod control;
pub(crate) mod directory;
pub(crate) mod elections;
pub(crate) mod event_formatter;
pub(crate) mod layout;
pub(crate) mod settings;
