//! The table `[original]`, the key `upgrade_to` of faults, and the settings that only an original broker applies.

pub(crate) mod grammar;
pub(crate) mod paths;
pub(crate) mod read;
pub(crate) mod settings;
pub(crate) mod upgrades;
pub(crate) mod warnings;
