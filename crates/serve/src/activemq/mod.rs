//! The parts of serving that only ActiveMQ needs: its nodes, settings, data and readiness check.

mod directory;
mod probe;
mod settings;
mod setup;

pub(crate) use activemq_store::{DIRECTORY as JOURNAL_DIR, STORE_NODE};
pub use setup::{ActiveMqOptions, ActiveMqSetup};
