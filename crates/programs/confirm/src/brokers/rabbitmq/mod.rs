//! The parts of a real run that only RabbitMQ needs: its installation, configuration and processes, and reading their state.

mod launcher;
mod observer;
mod rows;
mod startup;
mod version;

use std::path::Path;
use std::sync::Arc;

use host::real::RealWorld;
pub use original::rabbitmq::release;
use plan::{Condition, Plan};
use sim::Outcome;
use trace::Event;

use self::release::RabbitMq;
use crate::brokers::queue::{self, Labels};
use crate::error::ConfirmError;
use crate::installation::Installation;
use crate::machines::Machines;
use crate::machines::network::Network;
use crate::plan::{Obstacle, RealPlan};
use crate::row::Row;
use crate::system::{Release, System};

const LABELS: Labels = Labels {
    confirmed: "confirmed",
    confirms: "confirms",
    nacked: "nacked",
    process: "a node",
    slow_start_advice: "a longer `down` makes that matter less",
};
/// The marks that the observer's and the services' events show.
const MARKS: [&str; 5] = ["leader-changed", "redelivered", "publish-nacked", "publish-returned", "retried"];

impl Release for RabbitMq {
    fn system(&self) -> plan::System {
        plan::System::RabbitMq
    }

    fn version(&self) -> &str {
        &self.version
    }

    fn check(&self, plan: &Plan) -> Result<(), ConfirmError> {
        version::check(plan, self)
    }

    fn adapt(&self, real: &mut RealPlan, _: &Plan, _: &[Event]) {
        real.left_out.extend(version::adapt(&mut real.plan, self));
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

/// Real runs on RabbitMQ.
pub struct RabbitMqSystem;

impl System for RabbitMqSystem {
    fn release<'a>(&self, installation: &'a Installation) -> Option<&'a dyn Release> {
        if let Installation::RabbitMq(release) = installation { Some(release) } else { None }
    }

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
        rows::rows(plan, simulated, real)
    }

    fn random_differences(&self, plan: &Plan, simulated: &Outcome, real: &Outcome) -> Vec<Obstacle> {
        queue::differences::random_differences(plan, simulated, real, &LABELS)
    }
}
