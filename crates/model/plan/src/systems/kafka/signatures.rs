//! Lists the signatures that Kafka's oracles can report.

use std::sync::LazyLock;

use crate::checks::allowances::signatures::{Row, expand};

pub(crate) static SIGNATURES: LazyLock<Vec<String>> = LazyLock::new(|| expand(ROWS, super::allowances::RULES));

#[rustfmt::skip] // several endings per line
const ROWS: &[Row] = &[
    ("committed-durability/acked-all committed-durability/below-high-watermark", "after-election after-truncation
        after-power-loss after-disk-replacement after-restart by-deposed-leader overwritten not-on-disk
        not-readable"),
    ("committed-durability/acked-all", "not-held"),
    ("log-matching", "diverged/below-high-watermark diverged/same-epoch diverged/prefix unfenced-follower"),
    ("log-shape", "epoch-cache log-end empty-batch offset-reused offset-gap epoch-decreased"),
    ("log-shape/disk", "unreadable corrupt overlap unreported different missing"),
    ("one-leader-per-epoch", "two-decided two-led two-appended led-by-another append-without-leadership"),
    ("high-watermark", "follower/covers-other-batch fell beyond-log-end leader/isr-behind leader/joiner-behind"),
    ("isr-safety", "under-min-isr member-lacks-committed expanded-early member-cut-committed empty-isr
        leader-outside outside-replicas unclean-election version-written-twice stale-write leader-told-another"),
    ("visibility", "above-high-watermark claims-high-watermark changed"),
    ("control-fencing", "rejected-current old-controller old-incarnation two-controllers
        deposed-controller-wrote"),
    ("ensemble", "two-leaders view-went-back order other-transaction other-tree created-for-ended
        ephemeral-outlived metadata-lost"),
    ("idempotence", "appended-twice sequence-gap wrong-duplicate acked-elsewhere"),
    ("transaction-atomicity/torn", "committed aborted half aborted/id-expired late-end-txn"),
    ("transaction-atomicity/marker", "undecided undecided/repeated otherwise"),
    ("last-stable-offset", "unmarked unmarked/forgotten unverified served-undecided hanging hanging/to-the-end"),
    ("producer-fencing", "shared-id older-epoch older-coordinator"),
    ("producer-fencing/coordinator", "timeout-without-bump epoch-reused invalid-transition epoch-back
        epoch-skipped end-without-bump partition-dropped"),
    ("assignment", "replaced-member-back duplicate-instance not-a-member joined-while-assigning two-owners
        double-owned epoch-went-back"),
    ("group-offsets", "not-a-member stale-epoch from-outside stale-generation expired-while-read
        deleted-while-read lost lost/after-failover stale stale/after-failover acked-unstored revoked-uncommitted
        unreplicated never-sent unread went-back served-unstable"),
    ("exactly-once", "lost offset-not-committed twice late-end-txn"),
    ("retention", "cleaned/above-high-watermark deleted/above-high-watermark log-start/went-back
        latest-value/lost"),
    ("recovery", "recovery-skipped lost/acknowledged-unflushed"),
    ("recovery/lost recovery/invented", "after-power-loss after-restart"),
    ("list-offsets", "latest-went-back latest-went-back/after-election above-high-watermark
        latest/before-epoch-start earliest/not-log-start"),
    ("liveness liveness/relapsed", "leaderless leader-unaware isr-incomplete"),
    ("liveness", "unreadable halted stands-still unresolved-sends unresolved-sends/still-sending lag
        lag/still-reading lag/static-leader-restarted poison-record crash-loop member-unsynced rebalance-stuck
        reconciliation-stuck
        overtaken-retry"),
    ("liveness/outage", "leaderless fenced blocked"),
    ("liveness/recovery", "no-quorum no-controller unstable-controller stale-metadata no-leader dead-leader
        leader-unaware failed-directory dead-follower lagging-follower follower-unaware follower-left-out
        stalled-replication unfinished-reassignment no-coordinator transaction-not-aborted transaction-not-completed
        stalled-reads"),
    ("client-contract", "undeclared-position resolved-twice reset-without-cause not-as-served
        initial-despite-committed old-incarnation"),
    ("quorum", "fenced-replica shutting-down-replica committed-cut two-leaders leader-lacks-committed
        commitment-back committed-differently metadata-lost inconsistent-leader epoch-back flushed-lost check-quorum
        write-without-leader
        isr/not-proposed isr/stale-broker-epoch election/same-epoch election/not-eligible reassignment/not-in-sync"),
    ("quorum/elr", "kept dropped not-from-isr unclean-shutdown"),
    ("quorum/snapshot", "incomplete uncommitted wrong-epoch differs"),
    ("quorum/vote", "no-majority twice stale-log"),
    ("quorum/commit", "not-leader no-majority former-epoch"),
    ("one-holder", "after-acknowledgement two-consumers not-in-queue"),
    ("share-window", "start-went-back start-passed-unfinished too-wide"),
    ("delivery", "unsent miscounted given-up-early over-limit"),
    ("lost-write/acked-none lost-write/acked-one lost-write/acked-all", "after-election after-truncation
        after-power-loss after-disk-replacement after-restart by-deposed-leader after-unclean-election
        after-metadata-loss never-stored unexplained committed-then-aborted by-retention unreadable"),
    ("duplicate duplicate/forgotten duplicate/late-attempt duplicate/timed-out", "polled stored"),
    ("inconsistent-offsets", "polled read-at-end"),
    ("aborted-read", "aborted aborted/processed"),
    ("precommitted-read", "open"),
    ("nonmonotonic-poll poll-skip", "without-reset"),
    ("unseen", "acked acked/topic-created-again unfinished consumer-down retry-delay"),
    ("redelivery", "committed-before processed-again"),
    ("unprocessed", "committed delivery-limit accepted rejected passed-over"),
    ("unprocessed/committed", "topic-created-again before-processing auto-commit"),
    ("skipped", "failed"),
    ("never-read", "retention never-sent offset-reset before-start gave-up"),
    ("out-of-order", "stored retried"),
    ("preconditions", "produce/not-committed end-txn/not-prepared sync-group/not-as-assigned share-acknowledge/not-held
        share-acknowledge/not-stored zab-commit/not-flushed producer-state/differs share-acknowledge/after-expiry
        recovery/incomplete recovery/differs storage/not-durable storage/wrong-index"),
];
