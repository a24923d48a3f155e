//! The parts of a real run that only RabbitMQ needs: its installation, configuration and processes, and reading their state.

mod config;
mod launcher;
mod observer;
pub mod release;
pub mod startup;
mod status;
pub mod version;

use std::sync::Arc;

use host::real::RealWorld;
use scenario::{Condition, Plan};
use sim::Outcome;

use crate::compare::Row;
use crate::machines::Machines;
use crate::plan::{Obstacle, RealPlan};
use crate::queue::{self, Labels};
use crate::system::System;

const LABELS: Labels = Labels {
    confirmed: "confirmed",
    confirms: "confirms",
    nacked: "nacked",
    process: "a node",
    slow_start_advice: "a longer `down` makes that matter less",
};
/// The marks that the observer's and the services' events show.
const MARKS: [&str; 5] = ["leader-changed", "redelivered", "publish-nacked", "publish-returned", "retried"];

/// Real runs on RabbitMQ.
pub struct RabbitMqSystem;

impl System for RabbitMqSystem {
    fn start_observer(&self, world: &RealWorld, machines: &Arc<Machines>, RealPlan { plan, .. }: &RealPlan) {
        observer::start(world, machines, plan);
    }

    fn unobservable_reason(&self, plan: &Plan, condition: &Condition) -> Option<String> {
        queue::observable::unsupported_reason(plan, condition, &MARKS)
    }

    fn can_judge(&self, _: &Plan, oracle: &str) -> bool {
        queue::observable::can_judge(oracle)
    }

    fn rows(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Row> {
        queue::rows::rows(plan, simulated, real, &LABELS)
    }

    fn random_differences(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Obstacle> {
        queue::differences::random_differences(plan, simulated, real, &LABELS)
    }
}
