//! Replays Proton's recorded conversation with a real broker, with frames that are changed, repeated or left out.

use std::collections::BTreeSet;

use host::{Address, Entropy};
use odradek_activemq_broker::{AMQP_PORT, amqp_framing};
use trace::EventKind;

use crate::support::*;

/// The number of frames before the client's open: two protocol headers and the login.
const HANDSHAKE_FRAMES: usize = 3;
/// The simulated network carries whole frames, so the size, the data offset and the type stay.
const FIXED_BYTES: usize = 6;
/// Small numbers, the encodings of null, true, false and zero, and extremes.
const VALUES: [u8; 9] = [0, 1, 2, 0x40, 0x41, 0x42, 0x43, 0x7f, 0xff];

fn recorded_client_frames() -> Vec<Vec<u8>> {
    let lines = include_str!("../../../../amqp/tests/data/v10/activemq.txt").lines();
    let digits = lines.filter_map(|line| line.strip_prefix("C ")?.split(' ').next());
    let parse =
        |hex: &str| (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect();
    digits.map(parse).collect()
}

fn mutate(frames: &mut Vec<Vec<u8>>, entropy: &mut Entropy) {
    let mut between = |low: usize, high: usize| low + entropy.below((high - low) as u64) as usize;
    let index = between(HANDSHAKE_FRAMES, frames.len());
    let at = between(FIXED_BYTES, frames[index].len());
    match between(0, 5) {
        0 => _ = frames.remove(index),
        1 => frames.insert(between(HANDSHAKE_FRAMES, frames.len()), frames[index].clone()),
        2 => frames[index][at] ^= 1 << between(0, 8),
        _ => frames[index][at] = VALUES[between(0, VALUES.len())],
    }
}

#[test]
fn mutated_conversations_end_with_standard_conditions_and_leave_other_clients_alone() {
    on_pair(async |cluster| {
        let (recorded, mut entropy) = (recorded_client_frames(), cluster.world.entropy("mutations"));
        let bystander = cluster.sender("bystander").await;
        let rounds = if std::env::var_os("ODRADEK_ALL_SEEDS").is_some() { 5_000 } else { 300 };
        for _ in 0..rounds {
            let mut frames = recorded.clone();
            (0..=entropy.below(3)).for_each(|_| mutate(&mut frames, &mut entropy));
            let socket =
                cluster.client.connect(Address::new("broker-1", AMQP_PORT), amqp_framing(), ROOT).await.unwrap();
            for frame in frames {
                // The broker may have closed the connection.
                _ = socket.sender.send(ROOT, frame.into()).await;
            }
            cluster.sleep(0.1).await;
        }
        assert_eq!(rejection(&bystander, persistent(1)).await, None);
        assert_eq!(numbers(cluster.take("bystander").await), [1]);
        assert_eq!(cluster.primaries(), ["broker-1"]);

        let condition_of = |event: trace::Event| match event.kind {
            EventKind::AmqpError { condition, .. } => Some(condition.as_str()),
            _ => None,
        };
        let conditions: BTreeSet<_> = cluster.events(|_| true).into_iter().filter_map(condition_of).collect();
        let expected = ["amqp:decode-error", "amqp:illegal-state", "amqp:session:unattached-handle"];
        assert!(expected.iter().all(|it| conditions.contains(it)), "{conditions:?}");
        assert!(conditions.iter().all(|it| it.starts_with("amqp:")), "{conditions:?}");
    });
}
