//! The original Apache Kafka: its releases, its configuration, and polling it over its protocol.

pub mod connection;
mod distribution;
mod election;
mod fit;
mod format;
pub mod groups;
pub mod launch;
pub mod observable;
pub mod observer;
pub mod properties;
pub mod release;
mod simulated;
pub mod version;

use plan::{Condition, Plan, System};

use crate::product::{Folders, Product};
use crate::{NewOriginal, Train};

pub(crate) struct KafkaProduct;

impl Product for KafkaProduct {
    fn system(&self) -> System {
        System::Kafka
    }

    fn distribution(&self) -> &'static crate::install::Distribution {
        &distribution::DISTRIBUTION
    }

    fn prepare(&self, plan: &Plan, folders: &Folders, train: Train<'_>) -> Result<(NewOriginal, Vec<String>), String> {
        simulated::prepare(plan, folders, train)
    }

    fn can_judge(&self, plan: &Plan, oracle: &str) -> bool {
        observable::simulated::can_judge(plan, oracle)
    }

    fn unobservable_reason(&self, plan: &Plan, condition: &Condition) -> Option<String> {
        observable::simulated::unsupported_reason(plan, condition)
    }
}
