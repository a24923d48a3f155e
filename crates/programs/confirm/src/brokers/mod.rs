//! The implementations of [`System`], and the one choice among them.

pub mod activemq;
mod installation;
pub mod kafka;
mod queue;
pub mod rabbitmq;

use original::support;
use outcome::ViolationRecord;
use plan::{Condition, Plan, Signature};

use crate::system::System;

/// The implementation for the plan's kind of broker.
pub fn system_of(plan: &Plan) -> &'static dyn System {
    implementation(plan.system())
}

/// The implementation for a kind of broker.
fn implementation(system: plan::System) -> &'static dyn System {
    match system {
        plan::System::Kafka => &kafka::KafkaSystem,
        plan::System::RabbitMq => &rabbitmq::RabbitMqSystem,
        plan::System::ActiveMq => &activemq::ActiveMqSystem,
    }
}

/// Whether the real run of `plan` makes the check that found this violation.
pub fn is_checked(plan: &Plan, violation: &ViolationRecord) -> bool {
    let is_simulated_time = plan.original.is_selected();
    let is_observed = |condition: &Condition| {
        Signature(&violation.signature).detail() == condition.to_string()
            && (!is_simulated_time || support::is_observable(plan, condition))
    };
    match violation.oracle.as_str() {
        "never" => plan.expect.never.iter().any(is_observed),
        "eventually" => plan.expect.eventually.iter().any(|eventually| is_observed(&eventually.that)),
        oracle if is_simulated_time => oracle != "panic" && !support::is_unchecked(plan, oracle),
        oracle => system_of(plan).can_judge(plan, oracle),
    }
}
