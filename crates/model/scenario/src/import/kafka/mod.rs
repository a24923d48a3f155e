//! Imports Kafka's properties files, and the output of its tools.

pub(crate) mod described;
pub(crate) mod properties;
