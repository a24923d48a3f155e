//! The interface between the comparison and one kind of broker.

use std::sync::Arc;

use host::real::RealWorld;
use scenario::{Condition, Fault, Plan};
use sim::{Outcome, ViolationRecord};

use crate::compare::Row;
use crate::machines::Machines;
use crate::plan::{Obstacle, RealPlan};
use crate::{activemq, kafka, rabbitmq};

/// Observes and measures the real runs of one kind of broker.
pub trait System {
    /// Starts the tasks that record the state of the processes as events, until the run ends.
    fn start_observer(&self, world: &RealWorld, machines: &Arc<Machines>, real: &RealPlan);

    /// The reason why this kind of broker cannot have a fault that real processes otherwise support, if any.
    fn unsupported_reason(&self, _: &Plan, _: &Fault) -> Option<String> {
        None
    }

    /// The reason why a condition cannot be evaluated in a real run, if any.
    fn unobservable_reason(&self, plan: &Plan, condition: &Condition) -> Option<String>;

    /// Whether an oracle can judge a real run of this plan.
    fn can_judge(&self, plan: &Plan, oracle: &str) -> bool;

    /// The rows for leaders, outages and counts.
    fn rows(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Row>;

    /// The differences between the runs that chance or a slow machine has caused, and that may explain a row that differs.
    fn random_differences(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Obstacle>;
}

/// The implementation for the plan's kind of broker.
pub fn system_of(plan: &Plan) -> &'static dyn System {
    match plan.system {
        scenario::System::Kafka => &kafka::KafkaSystem,
        scenario::System::RabbitMq => &rabbitmq::RabbitMqSystem,
        scenario::System::ActiveMq => &activemq::ActiveMqSystem,
    }
}

/// Whether the real run of `plan` makes the check that found this violation.
pub fn is_checked(plan: &Plan, violation: &ViolationRecord) -> bool {
    let matches_signature = |condition: &Condition| violation.signature == format!("{}/{condition}", violation.oracle);
    match violation.oracle.as_str() {
        "never" => plan.expect.never.iter().any(matches_signature),
        "eventually" => plan.expect.eventually.iter().any(|eventually| matches_signature(&eventually.that)),
        oracle => system_of(plan).can_judge(plan, oracle),
    }
}
