//! The help that only Kafka has, and that shared code checks names against.

pub(crate) mod write_errors;
