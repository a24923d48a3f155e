//! The real broker that a plan runs on.

use original::activemq::release::ActiveMq;
use original::kafka::release::Kafka;
use original::rabbitmq::release::RabbitMq;

/// A release of a broker on this machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Installation {
    /// Apache Kafka.
    Kafka(Kafka),
    /// RabbitMQ.
    RabbitMq(RabbitMq),
    /// ActiveMQ Classic.
    ActiveMq(ActiveMq),
}
