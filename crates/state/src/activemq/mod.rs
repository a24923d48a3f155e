//! The parts of the state that only ActiveMQ needs: the primary, the standbys and the store's lock. Its queues and
//! subscriptions are in [`crate::queue`].

mod describe;
mod digest;
mod fold;
mod labels;
mod queries;
#[cfg(test)]
mod tests;

pub use fold::SharedStore;
pub use labels::limit_name;

pub(crate) use describe::describe;
pub(crate) use digest::ActiveMqChanges;
pub(crate) use queries::compare_state;
