//! A RabbitMQ node that runs on a `Host`.

mod config;
mod run;

pub use config::{
    AMQP_PORT, Config, ConfigError, DISTRIBUTION_PORT, LeaderLocator, PartitionHandling, Settings, Version,
};
pub use flaws::rabbitmq::{Flaw, Flaws};
pub use run::{run_broker, run_broker_until};
