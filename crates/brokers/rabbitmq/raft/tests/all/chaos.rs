//! Runs groups under random loss, reordering, partitions, slow disks and crashes.

use odradek_rabbitmq_raft::{DurableState, Member, PeerStatus};

use crate::cluster::{Cluster, ms};

fn inject(cluster: &mut Cluster, loses_disks: bool) {
    let id = cluster.entropy.below(cluster.nodes.len() as u64) as u32;
    let leader = cluster.leader().unwrap_or(id);
    let target = if cluster.entropy.below(2) == 0 { leader } else { id };
    match cluster.entropy.below(16) {
        0 => cluster.crash(target),
        1..=3 if cluster.node(id).member.is_none() => {
            if loses_disks {
                cluster.node(id).disk = DurableState::default();
            }
            cluster.start(id);
        }
        4 => {
            cluster.isolate(target);
            cluster.propose(target, 3);
            cluster.report(target, PeerStatus::Down);
        }
        5 | 6 => {
            cluster.cut.clear();
            cluster.report(id, PeerStatus::Up);
        }
        7 => cluster.report(target, PeerStatus::Suspected),
        8 => cluster.node(id).fsync = ms(1 << cluster.entropy.below(9)),
        9 => cluster.input(leader, |member, now| _ = member.transfer_leadership(now)),
        10 => cluster.input(id, Member::start_election),
        _ => {
            let count = 1 + cluster.entropy.below(5) as usize;
            cluster.propose(target, count);
        }
    }
}

/// Injects faults, and then heals them without any report of the links that work again.
fn run(seed: u64, has_flaw: bool, loses_disks: bool) -> Cluster {
    let mut cluster = Cluster::new([3, 5, 3, 2, 3, 1, 4][seed as usize % 7], seed, |config| {
        config.snapshot_interval = if seed.is_multiple_of(2) { 8 } else { 1000 };
        config.commits_unmatched_entries = has_flaw;
    });
    cluster.unreliability = [0, 20_000, 150_000][seed as usize % 3];
    for _ in 0..300 {
        inject(&mut cluster, loses_disks);
        let pause = 1 << cluster.entropy.below(11);
        cluster.run(pause);
    }
    cluster.cut.clear();
    cluster.unreliability = 0;
    for id in cluster.ids() {
        cluster.node(id).fsync = ms(2);
        if cluster.node(id).member.is_none() {
            cluster.start(id);
        }
    }
    cluster.run(40_000);
    cluster
}

#[test]
fn groups_stay_safe_under_faults_and_converge_after_them() {
    let (mut entries, mut snapshots) = (0, 0);
    for seed in 0..100 {
        println!("seed {seed}");
        let cluster = run(seed, false, false);
        cluster.assert_converged();
        entries += cluster.committed.len();
        snapshots += cluster.nodes.iter().map(|node| node.snapshots_received).sum::<usize>();
    }
    assert!(entries > 5000 && snapshots > 100, "{entries} entries, {snapshots} snapshots");
}

#[test]
fn the_flaw_breaks_state_machine_safety_under_faults() {
    assert!((0..100).any(|seed| run(seed, true, false).violation == Some("state machine safety")));
}

#[test]
fn groups_that_lose_many_disks_may_lose_entries_but_elect_a_leader() {
    let clusters: Vec<_> = (0..30).map(|seed| run(seed, false, true)).collect();
    assert!(clusters.iter().all(|cluster| cluster.leader().is_some()));
    assert!(clusters.iter().any(|cluster| cluster.violation.is_some()));
}
