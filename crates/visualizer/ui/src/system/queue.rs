//! The texts that queue brokers share.

use super::Texts;

pub(super) const TEXTS: Texts = Texts {
    contents_pane: "Queues",
    contents_layout: "Queues",
    records_pane: "Messages",
    // With queues, `messages` means their contents.
    frames: "frames",
    frames_heading: "Frames",
    leaderless: "without a leader",
    below_minimum: Some("without a majority"),
    degraded: Some("short of a member"),
    former_leader: "was leader",
    exchanges: "exchanges",
    setup_job: "creates the queues",
    setup_label: "queue creation",
    verify_caption: "Verify: the clients stop; every queue is read to its end.",
    record_search_hint: "shop-0:17, or part of a body",
    event_searches: &[
        "violation",
        "shop-0:17",
        "queue:mail dead-letter",
        "kind:MessageRequeued",
        "node:broker-1 at:12s..15s",
        "leader-change after crash within 10s",
        "severity:warning node:broker-2",
    ],
};
