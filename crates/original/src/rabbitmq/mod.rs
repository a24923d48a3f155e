//! The original RabbitMQ.

mod distribution;

use scenario::{Condition, Plan, System};

use crate::product::{Folders, Product};
use crate::{NewOriginal, Train, queue};

pub(crate) struct RabbitMqProduct;

impl Product for RabbitMqProduct {
    fn system(&self) -> System {
        System::RabbitMq
    }

    fn distribution(&self) -> &'static crate::install::Distribution {
        &distribution::DISTRIBUTION
    }

    fn prepare(&self, _: &Plan, _: &Folders, _: Train<'_>) -> Result<(NewOriginal, Vec<String>), String> {
        Err("the original RabbitMQ does not run in simulated time\nhelp: use `odradek confirm`".into())
    }

    fn can_judge(&self, _: &Plan, oracle: &str) -> bool {
        queue::can_judge(oracle)
    }

    fn unobservable_reason(&self, plan: &Plan, condition: &Condition) -> Option<String> {
        queue::unsupported_reason(plan, condition, &[])
    }
}
