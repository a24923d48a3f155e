//! The app's support for Kafka.

use super::{Support, Texts};
use crate::{app, layout, model, panels, run};

pub(super) static SUPPORT: Support = Support {
    texts: TEXTS,
    indexing: model::kafka::INDEXING,
    layouts: layout::kafka::LAYOUTS,
    panels: panels::kafka::PANELS,
    navigation: app::kafka::NAVIGATION,
    fault_examples: run::kafka::FAULT_EXAMPLES,
};

const TEXTS: Texts = Texts {
    contents_pane: "Replica logs",
    contents_layout: "Log",
    records_pane: "Topics",
    frames: "messages",
    frames_heading: "Messages",
    leaderless: "without a leader",
    below_minimum: Some("below min ISR"),
    degraded: Some("under-replicated"),
    former_leader: "was leader",
    exchanges: "exchanges",
    setup_job: "creates the topics",
    setup_label: "topic creation",
    verify_caption: "Verify: the clients have stopped; every log is read from start to end.",
    record_search_hint: "orders/0:283, lost, or part of a key or value",
    event_searches: &[
        "violation",
        "kind:Truncated partition:orders/0",
        "node:broker-1 at:12s..15s",
        "partition:orders/0 offset:283",
        "leader-change after partition within 2s",
        "truncation before violation within 60s",
        "severity:warning node:broker-2",
        "zookeeper.session",
    ],
};
