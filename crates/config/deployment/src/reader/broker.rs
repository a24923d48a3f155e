//! The kinds of broker, each with its parts and the way to combine them.
//!
//! A new kind needs a variant of [`Broker`], an entry in [`Broker::ALL`], a list of parts in [`Reader`], an
//! implementation of [`ClusterPart`], and an arm in each `match` of this file.

use std::mem::take;

use super::Reader;
use super::selection::select;
use crate::part::ClusterPart;
use crate::{Cluster, Message, activemq, kafka, rabbitmq};

/// A kind of broker.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Broker {
    Kafka,
    RabbitMq,
    ActiveMq,
}

impl Broker {
    pub const ALL: &[Broker] = &[Broker::Kafka, Broker::RabbitMq, Broker::ActiveMq];

    /// The name for messages. `--cluster` takes it in any letter case.
    pub fn name(self) -> &'static str {
        match self {
            Broker::Kafka => "Kafka",
            Broker::RabbitMq => "RabbitMQ",
            Broker::ActiveMq => "ActiveMQ",
        }
    }

    /// The kind that a value of `--cluster` names.
    pub fn named(name: &str) -> Option<Broker> {
        Broker::ALL.iter().copied().find(|broker| broker.name().eq_ignore_ascii_case(name))
    }

    /// The parts that have been read so far.
    pub fn parts<'a>(self, reader: &'a Reader<'_>) -> Vec<&'a dyn ClusterPart> {
        fn erased<P: ClusterPart>(parts: &[P]) -> Vec<&dyn ClusterPart> {
            parts.iter().map(|part| part as &dyn ClusterPart).collect()
        }
        match self {
            Broker::Kafka => erased(&reader.kafka),
            Broker::RabbitMq => erased(&reader.rabbitmq),
            Broker::ActiveMq => erased(&reader.activemq),
        }
    }

    /// Chooses one cluster of this kind, and combines its parts.
    pub fn combine(self, reader: &mut Reader<'_>) -> Result<Cluster, Message> {
        Ok(match self {
            Broker::Kafka => {
                Cluster::Kafka(kafka::combine(select(take(&mut reader.kafka), reader)?, &mut reader.remarks())?)
            }
            Broker::RabbitMq => {
                let parts = rabbitmq::name_environments(take(&mut reader.rabbitmq));
                Cluster::RabbitMq(rabbitmq::combine(select(parts, reader)?, &mut reader.remarks())?)
            }
            Broker::ActiveMq => Cluster::ActiveMq(activemq::combine(
                select(take(&mut reader.activemq), reader)?,
                &mut reader.remarks(),
            )?),
        })
    }
}
