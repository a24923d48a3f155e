use plan::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};
use trace::{BrokerList, EventKind, FrameInfo, GroupState, Name, Partition, Protocol, TransactionState};

use crate::testing::TestRun;

/// A producer that gets no acknowledgement after healing, in a cluster on which `prepare` has acted.
fn stands_still(prepare: impl FnOnce(&mut TestRun)) -> TestRun {
    let mut run = TestRun::new("liveness");
    prepare(run.publish_every(1).sent(0).produce(1, 1).acked(0, 0).chaos());
    run.settle().wait(20).fail_to_connect(2).wait(11).verify();
    run
}

fn update_metadata(run: &mut TestRun, connection: u32, kind: fn(FrameInfo) -> EventKind) -> &mut TestRun {
    let (peer, api) = (Name::new("broker-1"), Name::new("UpdateMetadata"));
    let info =
        FrameInfo { connection, peer, api, correlation: 0, bytes: 0, protocol: Protocol::Kafka, response: false };
    run.emit_on_broker(2, kind(info))
}

#[test]
fn late_update_metadata_is_named_only_for_a_leader_that_changed_meanwhile() {
    let delivered = |first, second, is_elected| {
        stands_still(|run| {
            run.fault("hold", "broker-1 -> broker-2");
            update_metadata(run, second, EventKind::FrameSent);
            if is_elected {
                run.elect(2, &[1, 2, 3]);
            }
            update_metadata(run, first, EventKind::FrameDelivered);
            update_metadata(run, second, EventKind::FrameDelivered).heal();
        })
    };
    delivered(7, 8, true).assert_violations(&["stands-still"]);
    delivered(8, 7, false).assert_violations(&["stands-still"]);
    delivered(8, 7, true).assert_violations(&["stands-still/late-update-metadata"]);
    delivered(8, 7, true).allow("late-update-metadata").assert_passes();
}

#[test]
fn late_update_metadata_is_not_named_after_the_next_leader_epoch() {
    let mut run = stands_still(|run| {
        update_metadata(run.fault("hold", "broker-1 -> broker-2"), 7, EventKind::FrameSent).elect(2, &[1, 2, 3]);
        update_metadata(run, 8, EventKind::FrameDelivered);
        update_metadata(run, 7, EventKind::FrameDelivered).heal().elect(3, &[1, 2, 3]);
    });
    run.assert_violations(&["stands-still"]);
}

/// Broker `coordinator` coordinates transactions. Broker 1 begins a leader epoch of `partition`, which broker 2 forgets.
fn forget_leader(run: &mut TestRun, coordinator: i32, partition: Partition) -> &mut TestRun {
    let lead = |run: &mut TestRun, broker, partition, log_end| {
        let isr = BrokerList::new([broker]);
        let event = EventKind::BecameLeader { partition, leader_epoch: 5, log_end, isr, partition_epoch: 5 };
        run.emit_on_broker(broker, event);
    };
    lead(run.lead_internal_topic(TRANSACTIONS_TOPIC), coordinator, Partition::new(TRANSACTIONS_TOPIC, 0), 0);
    lead(update_metadata(run.fault("hold", "broker-1 -> broker-2"), 7, EventKind::FrameSent), 1, partition, 1);
    update_metadata(run, 8, EventKind::FrameDelivered);
    update_metadata(run, 7, EventKind::FrameDelivered).heal()
}

#[test]
fn late_metadata_of_another_partition_explains_a_lag_only_during_a_rebalance() {
    let in_state = |state| {
        let mut run = TestRun::with_group("liveness");
        run.commit(1).join_group("a", "").generation(1, &[("a", &[0])]).acquire("a", 1, &[0]);
        forget_leader(&mut run, 2, Partition::new("email", 1)).group_state(state, 1).settle().verify();
        run
    };
    in_state(GroupState::Stable).assert_violations(&["lag"]);
    in_state(GroupState::PreparingRebalance).assert_violations(&["lag/late-update-metadata"]);
}

#[test]
fn missing_marker_is_torn_unless_its_coordinator_has_late_metadata_and_the_same_outcome() {
    let without_marker = |coordinator, is_commit| {
        let mut run = TestRun::with_transactions("transaction-atomicity");
        run.begin_transaction().add_to_transaction(&[0]).sent(0).produce_in_transaction(1, 1).replicate_all();
        run.acked(0, 0).prepare_transaction(is_commit).end_transaction(true);
        forget_leader(&mut run, coordinator, Partition::new("email", 0)).wait(5).read(&[(0, 0)]);
        run
    };
    without_marker(2, true).assert_passes();
    without_marker(3, true).assert_violations(&["torn/committed"]);
    without_marker(2, false).assert_violations(&["torn/committed"]);
}

#[test]
fn staged_offset_counts_only_if_late_metadata_keeps_its_commit_marker_away() {
    let without_marker = |coordinator, state, outputs| {
        let (mut run, offsets) = (TestRun::with_processor(true), Partition::new(OFFSETS_TOPIC, 0));
        (0..outputs).for_each(|sequence| _ = run.write_output(0, sequence));
        run.lead_internal_topic(OFFSETS_TOPIC).stage_offset(false).store_transaction(state, Box::new([offsets]));
        forget_leader(&mut run, coordinator, offsets);
        run
    };
    without_marker(2, TransactionState::PrepareCommit, 1).assert_passes();
    without_marker(2, TransactionState::PrepareCommit, 2).assert_violations(&["twice"]);
    without_marker(2, TransactionState::PrepareAbort, 1).assert_violations(&["offset-not-committed"]);
    without_marker(3, TransactionState::PrepareCommit, 1).assert_violations(&["offset-not-committed"]);
}

#[test]
fn refused_connection_is_named_only_if_that_broker_has_moved() {
    stands_still(|run| _ = run.fault("new-address", "broker-2").heal())
        .assert_violations(&["stands-still/old-address"]);
    stands_still(|run| _ = run.fault("new-address", "broker-3").heal()).assert_violations(&["stands-still"]);
}

#[test]
fn registration_after_that_of_the_running_process_is_named_only_if_that_broker_is_needed() {
    let stored = |broker, broker_epoch| {
        stands_still(|run| {
            run.emit_on_broker(broker, EventKind::BrokerRegistered { broker_epoch: 5, session: 0 });
            run.emit_on_broker(1, EventKind::RegistrationStored { broker, broker_epoch, eligible_for: [].into() });
        })
    };
    stored(2, 9).assert_violations(&["stands-still"]);
    stored(1, 5).assert_violations(&["stands-still"]);
    stored(1, 9).assert_violations(&["stands-still/superseded-registration"]);
}

#[test]
fn leader_with_a_new_disk_is_named_only_if_it_never_left_the_isr() {
    let elected = |isr: &[i32]| {
        let mut run = TestRun::new("committed-durability");
        run.commit(2).crash(2).fault("replace-disk", "broker-2").heal().isr(1, isr).restart(2, 0);
        run.isr(1, &[1, 2, 3]).crash(1).elect(2, &[2]);
        run
    };
    elected(&[1, 2]).allow("new-disk-in-isr").assert_passes();
    elected(&[1, 3]).allow("new-disk-in-isr").assert_violations(&["below-high-watermark/after-disk-replacement"]);
}

#[test]
fn record_at_a_second_offset_is_named_only_after_an_unclean_election() {
    let polled_twice = |elect: fn(&mut TestRun) -> &mut TestRun| {
        let mut run = TestRun::new("duplicate");
        elect(run.allow("diverged-log").sent(0).polled(0, 0)).polled(4, 0);
        run
    };
    polled_twice(|run| run.elect_unclean(3)).assert_passes();
    polled_twice(|run| run.elect(2, &[1, 2, 3])).assert_violations(&["polled"]);
}
