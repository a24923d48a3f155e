//! The parts of a real run that only ActiveMQ needs: its installation and processes, and reading their state.

mod launcher;
mod observer;
mod startup;
mod support;
mod takeovers;
#[cfg(test)]
mod tests;

use std::path::Path;
use std::sync::Arc;

use host::real::RealWorld;
use original::activemq::observable;
pub use original::activemq::release;
use plan::{Condition, Fault, Plan};
use sim::Outcome;
use trace::Event;

use self::release::ActiveMq;
use crate::brokers::queue::{self, Labels};
use crate::error::ConfirmError;
use crate::installation::Installation;
use crate::machines::Machines;
use crate::machines::network::Network;
use crate::plan::{Obstacle, RealPlan};
use crate::row::Row;
use crate::system::{Release, System};

const LABELS: Labels = Labels {
    confirmed: "accepted",
    confirms: "accepted sends",
    nacked: "rejected by the broker",
    process: "a broker",
    slow_start_advice: "an idle machine shortens it",
};

impl Release for ActiveMq {
    fn system(&self) -> plan::System {
        plan::System::ActiveMq
    }

    fn version(&self) -> &str {
        &self.version
    }

    fn check(&self, plan: &Plan) -> Result<(), ConfirmError> {
        support::check(plan)
    }

    fn adapt(&self, real: &mut RealPlan, _: &Plan, _: &[Event]) {
        real.left_out.extend(support::adapt(&mut real.plan, self));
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

/// Real runs on ActiveMQ.
pub struct ActiveMqSystem;

impl System for ActiveMqSystem {
    fn release<'a>(&self, installation: &'a Installation) -> Option<&'a dyn Release> {
        if let Installation::ActiveMq(release) = installation { Some(release) } else { None }
    }

    fn start_observer(
        &self,
        world: &RealWorld,
        machines: &Arc<Machines>,
        RealPlan { plan, first_starts, .. }: &RealPlan,
    ) {
        for standby in (2..=plan.machines().brokers as i32).map(trace::broker_name) {
            let at = first_starts.get(&standby).copied().unwrap_or(0);
            world.spawn(startup::release_standby(world.clone(), machines.clone(), standby, at));
        }
        observer::start(world, machines, plan);
    }

    fn unsupported_reason(&self, plan: &Plan, fault: &Fault) -> Option<String> {
        support::unsupported_reason(plan, &fault.kind).map(str::to_owned)
    }

    fn unobservable_reason(&self, plan: &Plan, condition: &Condition) -> Option<String> {
        observable::unsupported_reason(plan, condition, &[])
    }

    fn can_judge(&self, _: &Plan, oracle: &str) -> bool {
        queue::observable::can_judge(oracle)
    }

    fn rows(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Row> {
        let mut rows = vec![takeovers::row(&simulated.events, &real.events)];
        rows.extend(queue::rows::client_rows(plan, simulated, real, &LABELS));
        rows
    }

    fn random_differences(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Obstacle> {
        let late_broker = takeovers::late_broker(&real.events);
        let mut differences = queue::differences::slow_machine(plan, simulated, real, late_broker, &LABELS);
        if !plan.original.is_selected() {
            differences.extend(support::long_cuts(plan, &simulated.events));
        }
        // The time of a takeover explains no loss.
        if queue::differences::has_same_losses(simulated, real) {
            differences.extend(takeovers::random_difference(plan, &simulated.events, &real.events));
        }
        differences
    }
}
