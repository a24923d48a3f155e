//! Properties that hold for random commands and for damaged encodings.

use std::collections::BTreeMap;

use amqp::v091::Properties;
use bytes::Bytes;
use odradek_rabbitmq_queue::{
    Command, Config, DeadLetterConfig, Effect, Kind, Message, Overflow, Publisher, Queue, QueueName, Record, Reply,
    StoredQueue, Subscription,
};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use trace::{DeadLetter, EventKind, Settlement};

use crate::support::*;

/// Chooses among the settings by the bits of `bits`.
fn config(bits: u16) -> Config {
    let bit = |index: u16| (bits >> index) & 1 == 1;
    let is_quorum = bit(0);
    let overflow = if bit(1) { Overflow::RejectPublish } else { Overflow::DropHead };
    let at_least_once = is_quorum && bit(1) && bit(2);
    Config {
        kind: if is_quorum { Kind::Quorum } else { Kind::Classic },
        durable: true,
        overflow,
        dead_letter: bit(3).then(|| DeadLetterConfig { exchange: "dlx".into(), routing_key: None, at_least_once }),
        single_active_consumer: bit(4),
        max_priority: if bit(5) && !is_quorum { 5 } else { 0 },
        message_ttl: bit(6).then_some(200),
        max_length: bit(7).then_some(4),
        delivery_limit: (bit(8) && is_quorum).then_some(1),
        expires: bit(9).then_some(100),
        ..Config::default()
    }
}

/// Builds a command from random bytes. There are three channels, each with one consumer.
fn command([choice, a, b]: [u8; 3], step: usize, sequences: &mut [u64; 3], config_bits: u16) -> Command {
    let consumer = u64::from(a % 3) + 1;
    let (channel, sequence) = (channel(consumer), &mut sequences[usize::from(a % 3)]);
    match choice % 24 {
        0..=7 => {
            let expiration = b.is_multiple_of(5).then(|| (b / 4).to_string().into());
            let properties =
                Properties { delivery_mode: Some(2), priority: Some(b % 8), expiration, ..Properties::default() };
            // One in eight repeats the previous sequence number.
            *sequence += u64::from(choice % 24 != 0);
            let publisher = Some(Publisher { channel, sequence: *sequence });
            Command::Enqueue { publisher, message: message_with(step as u32, properties) }
        }
        8..=9 => {
            let base = subscription(consumer, (b % 3).into());
            Command::Consume {
                subscription: Subscription { auto_ack: b.is_multiple_of(7), priority: (b % 2).into(), ..base },
            }
        }
        10..=13 => {
            let outcome = [Settlement::Ack, Settlement::Requeue, Settlement::Reject][usize::from(b % 3)];
            Command::Settle { channel, consumer, sequences: (1..u64::from(b / 16)).collect(), outcome }
        }
        14 => Command::Cancel { channel, consumer },
        15 => Command::Get { channel, consumer: 100 + step as u64, auto_ack: b.is_multiple_of(2) },
        16 => {
            *sequence = 0;
            Command::ChannelDown { channel }
        }
        17 => Command::NodeDown { node: channel.node },
        18 => Command::NodeUp { node: channel.node },
        19 if b < 64 => Command::Purge { channel },
        20 => Command::ReleaseDeadLetters { entries: (0..u64::from(b / 8)).collect() },
        21 => Command::Configure { config: Box::new(config(config_bits ^ ((u16::from(b) << 1) & 0b1_1100_1110))) },
        22 if config_bits & 1 == 0 => Command::LimitChannel { channel, limited: b.is_multiple_of(2) },
        23 => Command::Credit { channel, count: (b % 3).into() },
        _ => Command::Tick,
    }
}

fn commands(config_bits: u16, choices: &[[u8; 3]]) -> Vec<(u64, Command)> {
    let mut sequences = [0; 3];
    let timed = |(step, bytes): (usize, &[u8; 3])| {
        (START + 10 * step as u64, command(*bytes, step, &mut sequences, config_bits))
    };
    choices.iter().enumerate().map(timed).collect()
}

fn new_queue(config_bits: u16) -> Queue {
    Queue::new(QueueName::new("/", "Q"), config(config_bits), START)
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum State {
    Ready,
    Unacked,
    Held,
    Gone,
}

/// The state of each entry according to the events alone.
#[derive(Default)]
struct Accounting {
    states: BTreeMap<u64, State>,
    changes: Vec<u64>,
}

impl Accounting {
    fn assert_legal(&mut self, event: &EventKind) {
        use State::*;
        let (entry, change, from, to): (_, _, &[Option<State>], _) = match *event {
            EventKind::MessageEnqueued { entry, change, .. } => (entry, change, &[None], Ready),
            EventKind::MessageAssigned { entry, change, .. } => (entry, change, &[Some(Ready)], Unacked),
            EventKind::MessageRequeued { entry, change, .. } => (entry, change, &[Some(Unacked)], Ready),
            EventKind::MessageRemoved { entry, change, dead_letter, .. } => (
                entry,
                change,
                &[Some(Ready), Some(Unacked)],
                if dead_letter == DeadLetter::AtLeastOnce { Held } else { Gone },
            ),
            EventKind::DeadLetterReleased { entry, change, .. } => (entry, change, &[Some(Held)], Gone),
            _ => return,
        };
        assert!(from.contains(&self.states.insert(entry, to)), "{event:?}");
        self.changes.push(change);
    }

    fn count(&self, state: State) -> u32 {
        self.states.values().filter(|found| **found == state).count() as u32
    }
}

fn choices() -> impl Strategy<Value = Vec<[u8; 3]>> {
    prop::collection::vec(any::<[u8; 3]>(), 1..100)
}

/// Every decoder must return without a panic.
fn decode_all(bytes: Bytes) -> [bool; 6] {
    [
        Command::decode(bytes.clone()).is_ok(),
        Reply::decode(bytes.clone()).is_ok(),
        Message::decode(bytes.clone()).is_ok(),
        Record::decode(bytes.clone()).is_ok(),
        Queue::decode(bytes.clone()).is_ok(),
        StoredQueue::read(bytes).is_ok(),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, rng_seed: RngSeed::Fixed(51), failure_persistence: None, ..Default::default() })]

    #[test]
    fn events_and_store_records_account_for_every_message(bits: u16, choices in choices()) {
        let (mut queue, mut accounting) = (new_queue(bits), Accounting::default());
        let mut file = queue.compacted();
        for (now, command) in commands(bits, &choices) {
            for effect in queue.apply(now, command) {
                match effect {
                    Effect::Event(event) => accounting.assert_legal(&event),
                    Effect::Write(record) => record.append_to(&mut file),
                    _ => {}
                }
            }
            let counts = queue.counts();
            let expected = [State::Ready, State::Unacked, State::Held].map(|state| accounting.count(state));
            prop_assert_eq!([counts.ready, counts.unacked, counts.dead_letters], expected);
        }
        let is_quorum = queue.config().kind == Kind::Quorum;
        let expected: Vec<_> = (1..=accounting.changes.len() as u64).map(|number| number * u64::from(is_quorum)).collect();
        prop_assert_eq!(accounting.changes, expected);
        let stored = StoredQueue::read(file.into()).unwrap();
        prop_assert_eq!(&stored, &StoredQueue::read(queue.compacted().into()).unwrap());
        let recovered = Queue::recover(queue.name().clone(), config(bits), stored, START).counts().ready;
        prop_assert_eq!(recovered, if is_quorum { 0 } else { queue.counts().ready + queue.counts().unacked });
    }

    #[test]
    fn copy_from_a_snapshot_and_decoded_commands_gives_equal_effects(bits: u16, choices in choices()) {
        let (mut original, mut copy) = (new_queue(bits), new_queue(bits));
        for (now, command) in commands(bits, &choices) {
            if now % 70 == 0 {
                copy = Queue::decode(copy.encode()).unwrap();
            }
            let effects = copy.apply(now, Command::decode(command.encode()).unwrap());
            prop_assert_eq!(&effects, &original.apply(now, command));
            for effect in effects {
                if let Effect::Reply { reply, .. } = effect {
                    prop_assert_eq!(Reply::decode(reply.encode()), Ok(reply));
                }
            }
        }
        prop_assert_eq!(copy, original);
    }

    #[test]
    fn truncated_encodings_are_refused_and_damaged_ones_cause_no_panic(bits: u16, choices in choices(), at: u16, byte: u8) {
        let mut queue = new_queue(bits);
        let mut encodings = Vec::new();
        for (now, command) in commands(bits, &choices[..choices.len().min(20)]) {
            encodings.push((0, command.encode()));
            encodings.extend(queue.apply(now, command).iter().filter_map(|effect| match effect {
                Effect::Reply { reply, .. } => Some((1, reply.encode())),
                Effect::DeadLetter { message, .. } => Some((2, message.encode())),
                Effect::Write(record) => Some((3, record.encode())),
                _ => None,
            }));
        }
        encodings.extend([(4, queue.encode()), (5, queue.compacted().into())]);
        for (decoder, bytes) in encodings {
            let at = usize::from(at) % bytes.len();
            prop_assert!(decode_all(bytes.clone())[decoder]);
            // Only the store tolerates a missing end.
            prop_assert_eq!(decode_all(bytes.slice(..at))[decoder], decoder == 5);
            decode_all([&bytes[..at], &[byte], &bytes[at + 1..]].concat().into());
        }
    }
}
