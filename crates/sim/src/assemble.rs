//! Chooses the implementation of [`System`] for a plan. A new kind of broker is added here.

use std::rc::Rc;

use scenario::Plan;

use crate::activemq::ActiveMq;
use crate::kafka::Kafka;
use crate::rabbitmq::RabbitMq;
use crate::system::System;

/// Returns the system for one run of `plan`.
pub(crate) fn system_of(plan: &Plan) -> Rc<dyn System> {
    match plan.system {
        scenario::System::Kafka => Rc::new(Kafka::default()),
        scenario::System::RabbitMq => Rc::new(RabbitMq),
        scenario::System::ActiveMq => Rc::new(ActiveMq),
    }
}
