use trace::{EventKind, ShareOutcome, TransactionState};

use crate::testing::{TestRun, email};

const SLUG: &str = "preconditions";

fn named(mut run: TestRun) -> TestRun {
    run.name_oracle();
    run
}

fn start() -> TestRun {
    named(TestRun::new(SLUG))
}

#[test]
fn an_acknowledgement_above_the_high_watermark_is_reported_only_with_acks_all() {
    start().produce(1, 1).produce_acked(1, 0).assert_violations(&["produce/not-committed"]);
    start().produce(1, 1).produce_acked_by_one(1, 0).commit(1).produce_acked(1, 1).assert_passes();
}

#[test]
fn a_commit_without_a_new_prepare_is_reported_unless_the_transaction_is_empty() {
    let mut run = named(TestRun::with_transactions(SLUG));
    run.begin_transaction().sent(0).store_state(TransactionState::PrepareCommit, 0, &[0]).end_transaction(true);
    run.begin_transaction().end_transaction(true).assert_passes();
    run.begin_transaction().sent(1).end_transaction(true).assert_violations(&["end-txn/not-prepared"]);
}

#[test]
fn a_member_that_takes_an_unassigned_partition_is_reported() {
    let mut run = named(TestRun::with_group(SLUG));
    run.assign("a", 7, &[0]).acquire("a", 7, &[0]).assert_passes();
    run.acquire("a", 7, &[1]).assert_violations(&["sync-group/not-as-assigned"]);
}

#[test]
fn an_acknowledgement_needs_its_holder_and_a_write_but_an_expiry_needs_neither() {
    let held_by = |member| {
        let mut run = named(TestRun::with_share_group(SLUG));
        run.store_start(0, 1).load_share(1, 0).share(1, member, 0, 1);
        run
    };
    let accept = |run: &mut TestRun| _ = run.settle_share(1, 0, ShareOutcome::Accepted, true);
    let [mut stored, mut unstored, mut foreign] = ["a", "a", "b"].map(held_by);
    accept(stored.store_start(0, 1));
    stored.share(1, "b", 1, 1).settle_share(1, 1, ShareOutcome::LockExpired, false).assert_passes();
    accept(&mut unstored);
    unstored.assert_violations(&["share-acknowledge/not-stored"]);
    accept(foreign.store_start(0, 1));
    foreign.assert_violations(&["share-acknowledge/not-held"]);
}

#[test]
fn a_confirmed_acceptance_after_an_expired_lock_is_reported_unless_the_record_was_acquired_again() {
    let after_expiry = |next_holder| {
        let mut run = named(TestRun::with_share_group(SLUG));
        run.store_start(0, 1).load_share(1, 0).share(1, "a", 0, 1).settle_share(1, 0, ShareOutcome::LockExpired, false);
        run.share(1, next_holder, 0, 2).acknowledge("a", 0, ShareOutcome::Accepted);
        run
    };
    after_expiry("a").assert_passes();
    after_expiry("b").assert_violations(&["share-acknowledge/after-expiry"]);
}

#[test]
fn each_broken_rule_of_storage_is_reported() {
    for (rule, signature) in [
        ("wrong-index", "storage/wrong-index"),
        ("not-durable", "storage/not-durable"),
        ("recovery/incomplete", "recovery/incomplete"),
        ("recovery/differs", "recovery/differs"),
    ] {
        let mut run = start();
        run.emit_on_broker(1, EventKind::StorageRuleBroken { rule: rule.into(), text: "breaks a rule".into() });
        run.assert_violations(&[signature]);
    }
}

#[test]
fn a_zab_commit_that_a_minority_has_flushed_is_reported() {
    let commit_after = |members: &[i32]| {
        let (mut run, zxid) = (start(), 2 << 32 | 5);
        run.become_zab_leader(1, 2);
        members.iter().for_each(|id| _ = run.emit_on_broker(*id, EventKind::ZabFlushed { zxid, members: 3 }));
        run.deliver(1, &[zxid]);
        run
    };
    commit_after(&[2, 3]).assert_passes();
    commit_after(&[1]).assert_violations(&["zab-commit/not-flushed"]);
}

#[test]
fn a_producer_state_that_differs_from_the_log_is_reported_unless_the_producer_has_expired() {
    let listing = |producers: &[(i64, i16, i64)], waited| {
        let mut run = start();
        run.set_producer_id_expiration(10).produce_as(1, 2, 9, 0, 0).wait(waited);
        run.emit_on_broker(1, EventKind::ProducersListed { partition: email(), producers: producers.into() });
        run
    };
    listing(&[(9, 0, 1)], 0).assert_passes();
    listing(&[], 10).assert_passes();
    for wrong in [&[][..], &[(9, 0, 0)], &[(9, 1, 1)], &[(8, 0, 2), (9, 0, 1)]] {
        listing(wrong, 0).assert_violations(&["producer-state/differs"]);
    }
}
