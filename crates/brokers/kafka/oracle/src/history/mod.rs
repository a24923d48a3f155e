//! Oracles that check the clients' histories, as services see them. The names follow Jepsen's Kafka workload.

pub(crate) mod duplicate;
pub(crate) mod exactly_once;
mod first_polls;
pub(crate) mod inconsistent_offsets;
pub(crate) mod lost_write;
pub(crate) mod never_read;
pub(crate) mod nonmonotonic_poll;
pub(crate) mod out_of_order;
pub(crate) mod poll_skip;
pub(crate) mod redelivery;
mod retry_delay;
pub(crate) mod skipped;
pub(crate) mod uncommitted_read;
mod unfinished;
pub(crate) mod unprocessed;
pub(crate) mod unseen;
