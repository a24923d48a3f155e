//! The parts of a real run that only RabbitMQ needs: its installation, configuration and processes, and reading their state.

mod config;
mod launcher;
mod observable;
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
use crate::plan::Obstacle;
use crate::queue;
use crate::system::System;

/// Real runs on RabbitMQ.
pub struct RabbitMqSystem;

impl System for RabbitMqSystem {
    fn start_observer(&self, world: &RealWorld, machines: &Arc<Machines>, plan: &Plan) {
        observer::start(world, machines, plan);
    }

    fn unobservable_reason(&self, _: &Plan, condition: &Condition) -> Option<String> {
        observable::unsupported_reason(condition)
    }

    fn can_judge(&self, _: &Plan, oracle: &str) -> bool {
        observable::can_judge(oracle)
    }

    fn rows(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Row> {
        queue::rows::rows(plan, simulated, real)
    }

    fn random_differences(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Obstacle> {
        queue::differences::random_differences(plan, simulated, real)
    }
}
