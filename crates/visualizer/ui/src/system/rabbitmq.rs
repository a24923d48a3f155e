//! The app's support for RabbitMQ.

use super::{Support, queue};
use crate::run::FaultExamples;
use crate::{app, layout, model, panels};

pub(super) static SUPPORT: Support = Support {
    texts: queue::TEXTS,
    indexing: model::rabbitmq::INDEXING,
    layouts: layout::rabbitmq::LAYOUTS,
    panels: panels::rabbitmq::PANELS,
    navigation: app::queue::NAVIGATION,
    fault_examples: FaultExamples {
        new_scenario: include_str!("../run/new/rabbitmq.toml"),
        api: "basic.publish",
        partition: |_, _| None,
        leader: |_| "broker-1".to_owned(),
        disk: str::to_owned,
        can_slow_down: |_| true,
    },
};
