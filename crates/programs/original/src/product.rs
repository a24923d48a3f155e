//! The interface between a run and the original of one kind of broker.

use std::path::PathBuf;

use outcome::Warning;
use plan::{Condition, Fault, Plan, System};

use crate::install::Distribution;
use crate::{NewOriginal, Train, activemq, kafka, rabbitmq};

/// The releases of a plan, each as the plan names it and with its folder. The run begins with the first.
pub type Folders = Vec<(String, PathBuf)>;

/// The original of one kind of broker, in simulated time.
pub trait Product: Sync {
    fn system(&self) -> System;

    /// The source of the releases, and the files by which one is recognised.
    fn distribution(&self) -> &'static Distribution;

    /// Checks that the releases can run the plan, and fills the cache. Also returns the version of each release.
    ///
    /// # Errors
    /// The reason, and a line with `help:`.
    fn prepare(&self, plan: &Plan, folders: &Folders, train: Train<'_>) -> Result<(NewOriginal, Vec<String>), String>;

    /// Whether an oracle can judge a run of this plan.
    fn can_judge(&self, plan: &Plan, oracle: &str) -> bool;

    /// The reason why a condition cannot be evaluated, if any.
    fn unobservable_reason(&self, plan: &Plan, condition: &Condition) -> Option<String>;

    /// The reason why a fault cannot be injected, if any.
    fn unsupported_reason(&self, _: &Plan, _: &Fault) -> Option<String> {
        None
    }

    /// A warning for each part of the plan that has only some of its effects on the original.
    fn warnings(&self, _: &Plan) -> Vec<Warning> {
        Vec::new()
    }
}

/// The original of a kind of broker.
pub fn of(system: System) -> &'static dyn Product {
    const ALL: [&dyn Product; 3] = [&kafka::KafkaProduct, &rabbitmq::RabbitMqProduct, &activemq::ActiveMqProduct];
    ALL.into_iter().find(|product| product.system() == system).expect("each system has an original")
}
