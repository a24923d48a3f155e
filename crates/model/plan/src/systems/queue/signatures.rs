//! Lists the signatures that the oracles of queue brokers can report.

use std::sync::LazyLock;

use crate::checks::allowances::signatures::{Row, expand};

pub(crate) static SIGNATURES: LazyLock<Vec<String>> = LazyLock::new(|| expand(ROWS, &[]));

#[rustfmt::skip] // several endings per line
const ROWS: &[Row] = &[
    ("one-primary", "two-writers without-lock two-holders"),
    ("one-holder", "recovered-after-removal two-consumers not-in-queue clients"),
    ("single-active-consumer", "two-active"),
    ("prefetch", "exceeded received"),
    ("raft", "different-entries two-leaders leader-lacks-entry term-regressed term-led-twice no-majority
        applied-out-of-order old-term-committed uncommitted-entry"),
    ("raft/different-entries raft/two-leaders raft/leader-lacks-entry raft/term-regressed raft/term-led-twice
        raft/no-majority raft/applied-out-of-order raft/old-term-committed raft/uncommitted-entry", "disk-lost"),
    ("liveness", "partitioned leaderless unreadable crash-loop poison-record dead-letter-held flow-control
        blocked-by-alarm redelivery-loop no-confirms not-accepted store-down primary-frozen lock-held no-primary stands-still"),
    ("liveness liveness/recovery", "unconfirmed unanswered unsubscribed consumer-forgotten no-deliveries"),
    ("liveness/recovery", "no-leader no-takeover not-requeued"),
    ("lost-write", "unreadable unroutable routed-to-deleted delivery-limit auto-ack expired-early transient
        unconfirmed queue-down queue-deleted split-brain mirror-promoted disk-lost power-loss pending-limit
        not-durable async-send two-primaries no-consumer-queue"),
    ("lost-write/removed", "acked rejected expired max-length delivery-limit purged"),
    ("lost-write/confirmed", "after-restart never-enqueued never-requeued unexplained"),
    ("lost-write/accepted", "after-failover unexplained taken-for-duplicate never-enqueued"),
    ("lost-write/dead-letter-dropped", "unroutable after-restart queue-full queue-down cycle in-transit"),
    ("delivery", "unsent unselected misrouted unmarked unassigned over-limit miscounted"),
    ("duplicate", "not-suppressed not-resent resent"),
    ("unseen", "behind-unselected left-in-queue left-in-queue/partitioned unselected unfinished consumer-down
        retry-delay retry-delay/clock"),
    ("redelivery", "processed-again"),
    ("unprocessed", "taken-for-duplicate after-processing before-processing auto rejected"),
    ("skipped", "failed"),
    ("out-of-order", "first-delivery resent retried"),
    ("preconditions", "confirm/not-enqueued raft-commit/not-flushed raft-state/differs enqueue/not-flushed recovery/incomplete
        recovery/differs delivery/changed-body storage/not-durable storage/wrong-index"),
];
