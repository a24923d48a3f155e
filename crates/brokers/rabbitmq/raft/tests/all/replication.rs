//! Tests commits, retransmission, snapshots and restarts.

use odradek_rabbitmq_raft::{Body, DurableState, Message, PeerStatus};

use crate::cluster::{Cluster, ms};

#[test]
fn a_burst_of_commands_takes_three_messages_for_each_follower() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    let sent = cluster.messages_sent;
    cluster.propose(0, 100);
    cluster.run(5);
    cluster.assert_converged();
    assert_eq!((cluster.committed.len(), cluster.messages_sent - sent), (101, 6));
}

#[test]
fn an_entry_commits_when_any_majority_has_fsynced_it() {
    for (fsyncs, expected) in [([2, 300, 500], 302), ([500, 2, 2], 4), ([300, 2, 500], 300)] {
        let mut cluster = Cluster::elected(3, 0, |_| {});
        cluster.nodes.iter_mut().zip(fsyncs).for_each(|(node, fsync)| node.fsync = ms(fsync));
        cluster.propose(0, 1);
        assert_eq!(cluster.run_until(1000, |cluster| cluster.committed.len() == 2), Some(expected));
    }
}

#[test]
fn lost_entries_are_resent_at_the_tick() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    cluster.isolate(0);
    cluster.propose(0, 3);
    cluster.cut.clear();
    cluster.run(4900);
    assert_eq!(cluster.committed.len(), 1);
    cluster.run(100);
    cluster.assert_converged();
}

#[test]
fn a_backlog_beyond_the_pipeline_is_sent_once() {
    let mut cluster = Cluster::elected(3, 0, |config| config.snapshot_interval = u64::MAX);
    cluster.crash(2);
    cluster.propose(0, 10_000);
    cluster.run(100);
    let sent = cluster.messages_sent;
    cluster.start(2);
    cluster.run(100);
    cluster.assert_converged();
    assert!(cluster.messages_sent - sent < 2 * 10_000 / 128);
}

#[test]
fn a_member_with_an_empty_disk_catches_up_from_entries_or_a_snapshot() {
    for (snapshot_interval, snapshots) in [(1000, 0), (10, 1)] {
        let mut cluster = Cluster::elected(3, 0, |config| config.snapshot_interval = snapshot_interval);
        cluster.propose(0, 50);
        cluster.run(50);
        cluster.crash(2);
        cluster.node(2).disk = DurableState::default();
        cluster.start(2);
        cluster.run(50);
        cluster.assert_converged();
        assert_eq!(cluster.node(2).snapshots_received, snapshots);
    }
}

#[test]
fn a_group_that_restarts_as_a_whole_recovers_from_snapshots_and_entries() {
    for size in [1, 3] {
        let mut cluster = Cluster::elected(size, 0, |config| config.snapshot_interval = 10);
        for _ in 0..25 {
            cluster.propose(0, 1);
            cluster.run(10);
        }
        assert_eq!(cluster.node(0).disk.log.base().index, 20);
        cluster.ids().for_each(|id| cluster.crash(id));
        cluster.ids().for_each(|id| cluster.start(id));
        cluster.run(1000);
        cluster.assert_converged();
        assert_eq!(cluster.committed.len(), 27);
    }
}

#[test]
fn a_former_leader_applies_its_uncommitted_entries_only_with_the_flaw() {
    for (has_flaw, violation) in [(false, None), (true, Some("state machine safety"))] {
        let mut cluster = Cluster::elected(3, 0, |config| config.commits_unmatched_entries = has_flaw);
        cluster.isolate(0);
        cluster.propose(0, 3);
        cluster.report(0, PeerStatus::Down);
        cluster.run(1000);
        cluster.cut.clear();
        cluster.report(0, PeerStatus::Up);
        cluster.run(50);
        assert_eq!((cluster.violation, cluster.node(0).state.0), (violation, 2));
    }
}

#[test]
fn a_steady_stream_takes_three_messages_for_each_entry_and_follower_and_no_snapshot_transfer() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    for _ in 0..10_000 {
        cluster.propose(0, 1);
        cluster.run(12);
    }
    cluster.assert_converged();
    assert!(cluster.messages_sent < 6 * 10_000 + 200);
    assert!(cluster.nodes.iter().all(|node| node.snapshots_received == 0 && node.disk.log.base().index == 8192));
}

/// Figure 8 of the Raft paper: a majority's copies of an earlier term's entry do not commit that entry.
#[test]
fn an_entry_of_an_earlier_term_commits_only_with_the_new_leaders_noop() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    cluster.propose(0, 1);
    cluster.isolate(0);
    cluster.crash(0);
    cluster.run_until(12_000, |cluster| cluster.leader().is_some()).unwrap();
    let leader = cluster.leader().unwrap();
    let message =
        Message { term: cluster.member(leader).term(), body: Body::Appended { match_index: 2, commit_index: 1 } };
    cluster.input(leader, |member, now| member.on_message(3 - leader, message, now));
    assert_eq!(cluster.member(leader).commit_index(), 1);
    cluster.run(50);
    assert_eq!(cluster.member(leader).commit_index(), 3);
}
