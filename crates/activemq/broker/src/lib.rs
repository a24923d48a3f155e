//! An ActiveMQ Classic broker that runs on a `Host`: a standby until it has the shared store's lock, and then the primary,
//! which serves AMQP 1.0. README.md lists the modules.

mod audit;
mod config;
mod connection;
mod destinations;
mod journal;
mod message;
mod primary;
mod run;

pub use config::{AMQP_PORT, Config, ConfigError};
pub use connection::{CONNECTION_ID_PROPERTY, EXPIRED_CONDITION, IdleMonitor, OPENWIRE_PROPERTY, amqp_framing};
pub use destinations::DEAD_LETTER_QUEUE;
pub use flaws::activemq::{Flaw, Flaws};
pub use message::{
    FAILURE_CAUSE_PROPERTY, ORIGINAL_DESTINATION_ANNOTATION, PRODUCER_ID_ANNOTATION, PRODUCER_SEQUENCE_ANNOTATION,
    openwire_message_id,
};
pub use run::{run_broker, run_broker_until};
