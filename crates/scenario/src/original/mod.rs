//! The table `[original]`, and the key `upgrade_to` of faults.

pub(crate) mod grammar;
pub(crate) mod read;
