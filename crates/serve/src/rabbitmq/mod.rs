//! The parts of serving that only RabbitMQ needs: its ports, settings, data and readiness check.

mod directory;
mod layout;
mod probe;
mod settings;
mod setup;

pub(crate) use directory::DATA_DIR;
pub use setup::{RabbitMqOptions, RabbitMqSetup};
