//! Tests the failure detector, and the time from a leader's silence to the election.

use host::Time;
use odradek_rabbitmq_raft::{FailureDetector, Now, PeerStatus};

use crate::cluster::{Cluster, ms};

/// Runs a detector for 30 s with heartbeats of peer 0 outside `silence`, and returns the changes with their times in ms.
fn changes(random: u64, silence: std::ops::Range<u64>) -> Vec<(u64, PeerStatus)> {
    let mut detector = FailureDetector::new(Now { time: Time::ZERO, random });
    let mut changes = Vec::new();
    for millis in (0..30_000).step_by(100) {
        while detector.deadline() < Time::from_millis(millis) {
            let now = detector.deadline();
            changes.extend(detector.poll(now).into_iter().map(|(_, status)| (now.as_millis(), status)));
        }
        if !silence.contains(&millis) {
            detector.on_heartbeat(0, Time::from_millis(millis));
        }
    }
    changes
}

#[test]
fn a_silence_is_reported_once_at_the_next_poll_and_withdrawn_at_a_later_one() {
    assert_eq!(changes(1000, 7000..18_000), [(11_000, PeerStatus::Suspected), (21_000, PeerStatus::Up)]);
}

#[test]
fn a_silence_between_two_polls_is_not_noticed() {
    assert_eq!(changes(1000, 6100..10_900), []);
}

#[test]
fn a_silence_counts_from_one_and_a_half_heartbeat_intervals() {
    assert_eq!(changes(149, 10_001..30_000), [(15_149, PeerStatus::Suspected)]);
    assert_eq!(changes(150, 10_001..30_000), [(10_150, PeerStatus::Suspected)]);
}

#[test]
fn a_disconnected_peer_is_not_suspected() {
    let mut detector = FailureDetector::new(Now { time: Time::ZERO, random: 0 });
    (0..10).for_each(|beat| detector.on_heartbeat(0, Time::ZERO + ms(100 * beat)));
    detector.on_disconnect(0);
    assert_eq!(detector.poll(Time::from_millis(9000)), []);
}

/// RabbitMQ took 5.8 to 9.3 s in the measured elections. The limits follow from the timeouts, and are wider.
#[test]
fn most_elections_follow_a_silence_after_the_measured_time() {
    let elect = |seed| {
        let mut cluster = Cluster::elected(3, seed, |_| {});
        cluster.isolate(0);
        let mut suspicions = [1, 2].map(|id| (changes(cluster.entropy.below(5000), 10_001..30_000)[0].0 - 10_000, id));
        suspicions.sort_unstable();
        let mut elapsed = 0;
        for (at, id) in suspicions {
            cluster.run(at - elapsed);
            elapsed = at;
            cluster.input(id, |member, now| member.on_peer_status(0, PeerStatus::Suspected, now));
        }
        elapsed + cluster.run_until(7000, |cluster| cluster.leader() != Some(0)).unwrap()
    };
    let mut times: Vec<u64> = (0..200).map(elect).collect();
    times.sort_unstable();
    let measured = times.iter().filter(|time| (5800..=9300).contains(*time)).count();
    println!("{} to {} ms, median {} ms, {measured} of 200 in the measured range", times[0], times[199], times[100]);
    assert!(times[0] >= 5150 && times[199] <= 11_200 && measured >= 150);
}
