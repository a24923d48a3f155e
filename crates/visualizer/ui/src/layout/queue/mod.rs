//! The layouts that only queue brokers need: the queues table, timeline lanes and descriptions.

pub(super) mod lanes;
pub(super) mod rows;
pub(super) mod subject;
pub(super) mod table;

#[cfg(test)]
mod tests;
