//! Chooses the code that depends on a scenario's kind of broker.
//!
//! The module of each broker implements the traits of this folder in its `dialect.rs`, and `no_cluster` those that a
//! scenario without brokers needs. Shared code calls them, and never tests the system.

mod drawing;
mod help;
mod reading;
mod warning;

pub(crate) use self::drawing::Drawing;
pub(crate) use self::help::Help;
pub(crate) use self::reading::Reading;
pub(crate) use self::warning::Warning;
use crate::document::Item;
use crate::no_cluster::{self, NoCluster};
use crate::{Plan, System, activemq, kafka, rabbitmq};

/// The rules by which a scenario is read, resolved and checked.
pub(crate) trait Dialect: Reading + Drawing + Warning {}

impl<T: Reading + Drawing + Warning> Dialect for T {}

/// The dialect of a kind of broker, which also has help and templates.
pub(crate) trait BrokerDialect: Dialect + Help {}

impl<T: Dialect + Help> BrokerDialect for T {}

/// The dialect of the scenarios with this `[cluster] system`.
pub(crate) fn of_system(system: System) -> &'static dyn BrokerDialect {
    match system {
        System::Kafka => &kafka::dialect::KafkaDialect,
        System::RabbitMq => &rabbitmq::dialect::RabbitMqDialect,
        System::ActiveMq => &activemq::dialect::ActiveMqDialect,
    }
}

/// The dialect in which the plan is written.
pub(crate) fn of_plan(plan: &Plan) -> &'static dyn Dialect {
    if plan.has_cluster() { of_system(plan.system) } else { &NoCluster }
}

/// The dialect in which a scenario of this system is written.
pub(crate) fn of_document(document: &Item, system: System) -> &'static dyn Dialect {
    if no_cluster::describes(document) { &NoCluster } else { of_system(system) }
}

/// The dialect that applies until `[cluster]` has been read.
impl Default for &'static dyn Dialect {
    fn default() -> Self {
        of_system(System::default())
    }
}
