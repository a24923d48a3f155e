//! The real broker that a plan runs on.

use scenario::{Plan, System};

use crate::activemq::release::ActiveMq;
use crate::error::ConfirmError;
use crate::kafka::release::Kafka;
use crate::rabbitmq::release::RabbitMq;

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

impl Installation {
    /// The kind of broker.
    pub fn system(&self) -> System {
        match self {
            Installation::Kafka(_) => System::Kafka,
            Installation::RabbitMq(_) => System::RabbitMq,
            Installation::ActiveMq(_) => System::ActiveMq,
        }
    }

    /// The release's version, such as `4.2.5`.
    pub fn version(&self) -> &str {
        match self {
            Installation::Kafka(kafka) => &kafka.version,
            Installation::RabbitMq(release) => &release.version,
            Installation::ActiveMq(release) => &release.version,
        }
    }

    /// The product and its version, such as `RabbitMQ 4.2.5`.
    pub fn title(&self) -> String {
        format!("{} {}", self.system().title(), self.version())
    }

    /// Checks that this installation can run the plan's cluster.
    ///
    /// # Errors
    /// If the plan is for another kind of broker, or needs another release.
    pub fn check(&self, plan: &Plan) -> Result<(), ConfirmError> {
        if plan.system != self.system() {
            let (name, planned) = (&plan.name, plan.system.title());
            return Err(ConfirmError::Mismatch(format!("{name} is for {planned}, and cannot run on {}", self.title())));
        }
        match self {
            Installation::Kafka(kafka) => crate::kafka::version::check_mode(plan, kafka),
            Installation::RabbitMq(release) => crate::rabbitmq::version::check(plan, release),
            Installation::ActiveMq(_) => crate::activemq::support::check(plan),
        }
    }
}
