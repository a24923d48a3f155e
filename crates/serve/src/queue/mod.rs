//! The parts of serving that all queue brokers share: their log lines, oracles, state and readiness.

pub(crate) mod control;
pub(crate) mod elections;
pub(crate) mod event_formatter;
