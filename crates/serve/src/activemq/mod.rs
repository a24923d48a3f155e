//! The parts of serving that only ActiveMQ needs: its nodes, settings, data, log lines and readiness check.

mod directory;
mod event_formatter;
mod probe;
mod settings;
mod setup;

pub(crate) use activemq_store::{DIRECTORY as JOURNAL_DIR, STORE_NODE};
pub(crate) use event_formatter::log_message;
pub use setup::{ActiveMqOptions, ActiveMqSetup};
