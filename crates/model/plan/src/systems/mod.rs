//! The catalogue of each kind of broker, and the methods of a plan that only one kind needs.

pub mod activemq;
pub mod kafka;
pub mod queue;
pub mod rabbitmq;

use crate::{Catalogue, System};

impl System {
    /// The names that a scenario of this system can use.
    #[inline]
    pub const fn catalogue(self) -> &'static Catalogue {
        match self {
            System::Kafka => &kafka::CATALOGUE,
            System::RabbitMq => &rabbitmq::CATALOGUE,
            System::ActiveMq => &activemq::CATALOGUE,
        }
    }
}
