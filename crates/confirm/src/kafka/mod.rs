//! The parts of a real run that only Apache Kafka needs: its release, configuration and processes, and polling it over its protocol.

mod connection;
pub mod files;
mod group_rows;
mod groups;
mod launcher;
mod observable;
mod observer;
mod outage;
mod properties;
pub mod release;
mod rows;
pub mod startup;
pub mod topics;
pub mod version;

use std::sync::Arc;

use host::real::RealWorld;
use scenario::{Condition, Plan};
use sim::Outcome;
use trace::EventKind;

use crate::compare::Row;
use crate::machines::Machines;
use crate::outage::late_broker;
use crate::plan::{Obstacle, RealPlan};
use crate::simulation::warmup;
use crate::system::System;

/// Real runs on Apache Kafka.
pub struct KafkaSystem;

impl System for KafkaSystem {
    fn start_observer(&self, world: &RealWorld, machines: &Arc<Machines>, RealPlan { plan, .. }: &RealPlan) {
        observer::start(world, machines, plan);
    }

    fn unobservable_reason(&self, plan: &Plan, condition: &Condition) -> Option<String> {
        observable::unsupported_reason(plan, condition)
    }

    fn can_judge(&self, plan: &Plan, oracle: &str) -> bool {
        observable::can_judge(plan, oracle)
    }

    fn rows(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Row> {
        rows::rows(plan, simulated, real)
    }

    fn random_differences(&self, _: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Obstacle> {
        let mut differences = Vec::new();
        let acked_during_warmup =
            |run: &Outcome| warmup(&run.events).iter().any(|event| matches!(event.kind, EventKind::RecordAcked { .. }));
        if acked_during_warmup(simulated) && !acked_during_warmup(real) {
            let reason =
                "real Kafka acknowledged no record before the faults began: make it longer, or use an idle machine";
            differences.push(Obstacle::new("phases.warmup", reason));
        }
        if let [None, Some(broker)] = [simulated, real].map(|run| late_broker(&run.events, outage::is_serving)) {
            let reason =
                "its JVM was still starting at the next fault or at the end: leave more time, or use an idle machine";
            differences.push(Obstacle::new(format!("restart of {broker}"), reason));
        }
        differences
    }
}
