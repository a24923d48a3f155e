//! The original ActiveMQ Classic: its releases, the program that runs a broker, and the reports of that program.

mod connectors;
mod distribution;
pub mod launcher;
pub mod observable;
pub mod observer;
pub mod release;
mod simulated;
pub mod status;
mod store;
mod support;

use outcome::Warning;
use plan::{Condition, Plan, System};

use crate::product::{Folders, Product};
use crate::{NewOriginal, Train, queue};

pub(crate) struct ActiveMqProduct;

impl Product for ActiveMqProduct {
    fn system(&self) -> System {
        System::ActiveMq
    }

    fn distribution(&self) -> &'static crate::install::Distribution {
        &distribution::DISTRIBUTION
    }

    fn prepare(&self, plan: &Plan, folders: &Folders, train: Train<'_>) -> Result<(NewOriginal, Vec<String>), String> {
        simulated::prepare(plan, folders, train)
    }

    fn can_judge(&self, _: &Plan, oracle: &str) -> bool {
        queue::can_judge(oracle)
    }

    fn unobservable_reason(&self, plan: &Plan, condition: &Condition) -> Option<String> {
        observable::unsupported_reason(plan, condition, &observable::STORE_MARKS)
    }

    fn warnings(&self, plan: &Plan) -> Vec<Warning> {
        support::warnings(plan)
    }
}
