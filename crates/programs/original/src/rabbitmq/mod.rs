//! The original RabbitMQ: its releases, its configuration, and the status that its nodes report.

pub mod config;
mod definitions;
mod distribution;
mod fit;
mod home;
mod launch;
pub mod observer;
pub mod release;
mod simulated;
pub mod status;
mod training;

use plan::{Condition, Fault, FaultKind, Plan, System};

use crate::product::{Folders, Product};
use crate::{NewOriginal, Train, queue};

/// The marks that the observer's and the services' events show.
const MARKS: [&str; 6] = ["leader-changed", "redelivered", "publish-nacked", "publish-returned", "retried", "alarm"];

pub(crate) struct RabbitMqProduct;

impl Product for RabbitMqProduct {
    fn system(&self) -> System {
        System::RabbitMq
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
        queue::unsupported_reason(plan, condition, &MARKS)
    }

    /// The name of an AMQP method has its class and a dot. Erlang sends an atom that it has sent before as an index, so
    /// a frame between brokers does not show its kind.
    fn unsupported_reason(&self, _: &Plan, fault: &Fault) -> Option<String> {
        match &fault.kind {
            FaultKind::Hold { api, .. } if !api.contains('.') => {
                Some(format!("{api} is a message between brokers, and only the methods of AMQP can be held"))
            }
            _ => None,
        }
    }
}
