//! The parts of serving that all queue brokers share: their log lines, oracles and state.

pub(crate) mod control;
pub(crate) mod event_formatter;
