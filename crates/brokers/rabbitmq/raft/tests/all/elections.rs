//! Tests when elections start, and who wins them.

use bytes::Bytes;
use odradek_rabbitmq_raft::{Member, NotLeader, PeerStatus, Role};

use crate::cluster::Cluster;

fn has_new_leader(cluster: &Cluster) -> bool {
    cluster.leader().is_some_and(|leader| leader != 0)
}

#[test]
fn the_chosen_member_leads_first_and_commits_a_noop() {
    for size in 1..=5 {
        let cluster = Cluster::elected(size, 0, |_| {});
        cluster.assert_converged();
        assert_eq!((cluster.member(0).term(), cluster.committed.len()), (1, 1));
        assert_eq!(cluster.committed[0].0.command, None);
    }
}

#[test]
fn a_new_group_elects_a_leader_even_if_the_chosen_member_is_down() {
    let mut cluster = Cluster::new(3, 0, |_| {});
    cluster.crash(0);
    assert!(cluster.run_until(7000, has_new_leader).unwrap() > 5000);
}

#[test]
fn an_idle_group_sends_nothing_and_keeps_its_leader() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    cluster.run(6000);
    let sent = cluster.messages_sent;
    cluster.run(600_000);
    assert_eq!((cluster.messages_sent, cluster.leader()), (sent, Some(0)));
}

#[test]
fn a_killed_leader_is_replaced_after_100_to_700_ms_unless_the_vote_is_split() {
    for seed in 0..100 {
        let mut cluster = Cluster::elected(3, seed, |_| {});
        cluster.crash(0);
        let elapsed = cluster.run_until(2000, has_new_leader).unwrap();
        assert!((100..700).contains(&elapsed) || cluster.member(1).term() > 2, "seed {seed}: {elapsed} ms");
    }
}

#[test]
fn a_leader_that_stopped_cleanly_is_replaced_within_120_ms() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    cluster.report(0, PeerStatus::Stopped);
    cluster.crash(0);
    assert!(cluster.run_until(120, has_new_leader).is_some());
}

#[test]
fn a_suspected_leader_is_replaced_after_5_to_6_s_and_steps_down_only_after_healing() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    cluster.isolate(0);
    cluster.propose(0, 2);
    cluster.report(0, PeerStatus::Suspected);
    assert!(cluster.run_until(6020, has_new_leader).unwrap() > 5000);
    cluster.run(100_000);
    assert_eq!((cluster.member(0).role(), cluster.member(0).commit_index()), (Role::Leader, 1));
    cluster.cut.clear();
    cluster.report(0, PeerStatus::Up);
    cluster.run(50);
    cluster.assert_converged();
}

#[test]
fn a_withdrawn_suspicion_cancels_the_election() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    cluster.isolate(0);
    cluster.report(0, PeerStatus::Suspected);
    cluster.run(5000);
    cluster.report(0, PeerStatus::Up);
    assert_eq!(cluster.run_until(60_000, has_new_leader), None);
}

#[test]
fn a_late_message_of_a_killed_leader_only_delays_the_election() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    cluster.propose(0, 1);
    cluster.crash(0);
    assert!(cluster.run_until(12_000, has_new_leader).is_some());
}

#[test]
fn an_isolated_follower_does_not_raise_its_term() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    cluster.isolate(2);
    cluster.input(2, |member, now| member.on_peer_status(0, PeerStatus::Down, now));
    cluster.propose(0, 1);
    cluster.run(60_000);
    assert_eq!((cluster.member(2).role(), cluster.member(2).term()), (Role::Prospective, 1));
    cluster.cut.clear();
    cluster.run(6000);
    cluster.assert_converged();
    assert_eq!(cluster.member(0).term(), 1);
}

#[test]
fn a_member_that_lacks_a_committed_entry_is_not_elected() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    cluster.isolate(1);
    cluster.propose(0, 1);
    cluster.run(50);
    cluster.crash(0);
    cluster.cut.clear();
    cluster.input(1, Member::start_election);
    cluster.run(1000);
    assert_eq!(cluster.leader(), Some(2));
    cluster.assert_converged();
}

#[test]
fn a_transfer_keeps_pending_commands_and_refuses_new_ones() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    cluster.crash(2);
    cluster.propose(0, 5);
    cluster.input(0, |member, now| {
        assert_eq!(member.transfer_leadership(now), Some(1));
        assert_eq!(member.propose(Bytes::new()), Err(NotLeader { leader: None }));
    });
    cluster.run(50);
    assert_eq!((cluster.leader(), cluster.committed.len()), (Some(1), 7));
    cluster.assert_converged();
}

#[test]
fn a_leader_accepts_commands_again_after_a_failed_transfer() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    cluster.isolate(0);
    cluster.input(0, |member, now| assert!(member.transfer_leadership(now).is_some()));
    cluster.run(700);
    cluster.input(0, |member, _| assert!(member.propose(Bytes::new()).is_ok()));
}
