//! Tests fetching from a follower (KIP-392).

use scenario::Options;
use trace::{EventKind, Name};

use crate::support::{plan, run_traced};

/// Counts the batches that each broker served to the mail service.
fn batches_served(variant: &str) -> [usize; 3] {
    let options = Options { variant: Some(variant.to_owned()), ..Options::default() };
    let outcome = run_traced(&plan("nearest-replica", 1, None, &options));
    ["broker-1", "broker-2", "broker-3"].map(|broker| {
        let (node, reader) = (Name::new(broker), Name::new("mail-service-0"));
        let is_to_reader = |kind: &EventKind| matches!(kind, EventKind::Served { client, .. } if *client == reader);
        outcome.events.iter().filter(|event| event.node == node && is_to_reader(&event.kind)).count()
    })
}

#[test]
#[ignore = "slow"]
fn a_consumer_reads_from_the_follower_in_its_rack_and_falls_back_to_the_leader() {
    let [leader, near, other] = batches_served("nearest");
    assert!(near > leader && leader > 0 && other == 0, "{leader}, {near}, {other}");
    let [leader, others @ ..] = batches_served("leader");
    assert!(leader > 0 && others == [0, 0], "without a selector the leader serves: {leader}, {others:?}");
}
