//! The app's support for ActiveMQ.

use plan::STORE_NODE;

use super::{Support, Texts, queue};
use crate::run::FaultExamples;
use crate::{app, layout, model, panels};

pub(super) static SUPPORT: Support = Support {
    texts: TEXTS,
    indexing: model::activemq::INDEXING,
    layouts: layout::activemq::LAYOUTS,
    panels: panels::activemq::PANELS,
    navigation: app::queue::NAVIGATION,
    fault_examples: FaultExamples {
        new_scenario: include_str!("../run/new/activemq.toml"),
        api: "transfer",
        partition: |_, _| None,
        leader: |_| "primary".to_owned(),
        disk: |_| STORE_NODE.to_owned(),
        can_slow_down: |_| true,
    },
};

const TEXTS: Texts = Texts {
    leaderless: "without a primary",
    below_minimum: None,
    degraded: None,
    former_leader: "was primary",
    exchanges: "topics",
    event_searches: &[
        "violation",
        "shop-0:17",
        "queue:mail dead-letter",
        "kind:DuplicateSuppressed",
        "node:broker-1 at:12s..15s",
        "kind:PrimaryChanged after crash within 10s",
        "severity:warning node:broker-2",
    ],
    ..queue::TEXTS
};
