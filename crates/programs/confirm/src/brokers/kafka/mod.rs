//! The parts of a real run that only Apache Kafka needs: its release, configuration and processes, and polling it over its protocol.

mod connection;
mod group_rows;
mod launcher;
mod observer;
mod outage;
mod rows;
mod startup;
pub mod topics;
pub mod version;

use std::io;
use std::path::Path;
use std::sync::Arc;

use host::real::RealWorld;
pub use original::kafka::release;
use original::kafka::{groups, observable, properties};
use plan::{Condition, Plan};
use sim::Outcome;
use trace::{Event, EventKind};

use self::release::Kafka;
use crate::error::ConfirmError;
use crate::events::warmup;
use crate::installation::Installation;
use crate::machines::Machines;
use crate::machines::kafka::preserve_on_new_disk;
use crate::machines::network::Network;
use crate::outage::late_broker;
use crate::plan::{Obstacle, RealPlan, remedy_for_slowness};
use crate::row::Row;
use crate::system::{Release, System};

impl Release for Kafka {
    fn system(&self) -> plan::System {
        plan::System::Kafka
    }

    fn version(&self) -> &str {
        &self.version
    }

    fn check(&self, plan: &Plan) -> Result<(), ConfirmError> {
        version::check_mode(plan, self)
    }

    fn adapt(&self, real: &mut RealPlan, full_plan: &Plan, simulated: &[Event]) {
        real.left_out.extend(version::unsupported_settings(full_plan, self));
        real.version_note = version::note(full_plan, self);
        real.internal_topics = topics::internal_topics(full_plan, simulated);
    }

    fn start(
        &self,
        real: &RealPlan,
        data: &Path,
        progress: &dyn Fn(&str),
    ) -> Result<(Machines, Network), ConfirmError> {
        startup::start(real, self, data, progress)
    }
}

/// Real runs on Apache Kafka.
pub struct KafkaSystem;

impl System for KafkaSystem {
    fn release<'a>(&self, installation: &'a Installation) -> Option<&'a dyn Release> {
        if let Installation::Kafka(release) = installation { Some(release) } else { None }
    }

    fn pin_choices(&self, plan: &mut Plan, simulated: &[Event]) {
        topics::pin_assignments(plan, simulated);
    }

    fn declare_choices(&self, plan: &mut Plan, simulated: &[Event]) {
        topics::declare_internal_topics(plan, simulated);
    }

    fn preserve_on_new_disk(&self, plan: &Plan, path: &Path) -> io::Result<bool> {
        preserve_on_new_disk(path, plan.quorum().controllers > 0)
    }

    fn start_observer(&self, world: &RealWorld, machines: &Arc<Machines>, RealPlan { plan, .. }: &RealPlan) {
        observer::start(world, machines, plan);
    }

    fn unobservable_reason(&self, plan: &Plan, condition: &Condition) -> Option<String> {
        observable::unsupported_reason(plan, condition)
    }

    fn unobservable_effects(&self, simulated: &[Event]) -> Vec<Obstacle> {
        let reason =
            "real Kafka does not report how far it has compacted, so a compacted record cannot be told from a lost one";
        let compacted = topics::compacted_topics(simulated);
        compacted.iter().map(|topic| Obstacle::new(format!("compaction of {topic}"), reason)).collect()
    }

    fn can_judge(&self, plan: &Plan, oracle: &str) -> bool {
        observable::can_judge(plan, oracle)
    }

    fn rows(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Row> {
        rows::rows(plan, simulated, real)
    }

    fn random_differences(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Obstacle> {
        let mut differences = Vec::new();
        let acked_during_warmup =
            |run: &Outcome| warmup(&run.events).iter().any(|event| matches!(event.kind, EventKind::RecordAcked { .. }));
        if acked_during_warmup(simulated) && !acked_during_warmup(real) {
            let reason =
                remedy_for_slowness(plan, "real Kafka acknowledged no record before the faults began: make it longer");
            differences.push(Obstacle::new("phases.warmup", reason));
        }
        if let [None, Some(broker)] = [simulated, real].map(|run| late_broker(&run.events, outage::is_serving)) {
            let reason = remedy_for_slowness(
                plan,
                "its JVM was still starting at the next fault or at the end: leave more time",
            );
            differences.push(Obstacle::new(format!("restart of {broker}"), reason));
        }
        differences
    }
}
