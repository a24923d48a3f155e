//! The store of a classic queue, and recovery from it.

use amqp::v091::Properties;
use bytes::Bytes;
use odradek_rabbitmq_queue::{Config, Effect, Kind, Queue, Record, Reply, StoreError, StoredQueue};
use trace::EventKind;
use trace::Settlement::Ack;

use crate::support::*;

fn records(driver: &Driver) -> impl Iterator<Item = &Record> {
    driver.effects.iter().filter_map(|effect| if let Effect::Write(record) = effect { Some(record) } else { None })
}

/// A queue whose message 1 is acknowledged, 2 is unacknowledged, 3 and 5 are ready, and 4 is transient; and its file.
fn used_queue(config: Config) -> (Driver, Vec<u8>) {
    let mut driver = Driver::of(Queue::new(declaration(Kind::Classic, &[]).name, config, START));
    let mut file = driver.queue.compacted();
    driver.publish(1..=3);
    driver.consume(1, 1);
    driver.settle(1, &[1], Ack);
    driver.send(message_with(4, Properties::default()));
    driver.publish(5..=5);
    records(&driver).for_each(|record| record.append_to(&mut file));
    (driver, file)
}

fn durable() -> Config {
    Config { durable: true, ..Config::default() }
}

fn restart(stored: StoredQueue) -> Driver {
    Driver::of(Queue::recover(declaration(Kind::Classic, &[]).name, durable(), stored, START))
}

fn recover(file: &[u8]) -> Driver {
    restart(StoredQueue::read(Bytes::copy_from_slice(file)).unwrap())
}

#[test]
fn only_the_confirm_of_a_persistent_message_in_a_durable_queue_waits_for_the_disk() {
    let confirms = |config| {
        let sequences = used_queue(config).0.effects.into_iter().filter_map(|effect| match effect {
            Effect::ConfirmAfterSync { sequence, .. } => Some((sequence, true)),
            Effect::Reply { reply: Reply::Confirm { sequence }, .. } => Some((sequence, false)),
            _ => None,
        });
        sequences.collect::<Vec<_>>()
    };
    assert_eq!(confirms(durable()), [(1, true), (2, true), (3, true), (4, false), (5, true)]);
    assert_eq!(confirms(Config::default()), [1, 2, 3, 4, 5].map(|sequence| (sequence, false)));
}

#[test]
fn persistent_messages_come_back_and_after_a_crash_all_are_redelivered() {
    let (driver, appended) = used_queue(durable());
    for mut file in [appended, driver.queue.compacted()] {
        assert_eq!(recover(&file).drain(), "2r 3r 5r");
        Record::Stopped.append_to(&mut file);
        assert_eq!(recover(&file).drain(), "2r 3 5");
    }
}

#[test]
fn recovered_event_lists_the_entries_in_order() {
    let entries = [2, 3, 5].map(|number| (number.into(), message(number).id())).into();
    let expected = EventKind::QueueRecovered { queue: "Q".into(), entries };
    assert_eq!(recover(&used_queue(durable()).1).queue.recovered_event(), expected);
}

#[test]
fn file_that_is_cut_anywhere_recovers_an_earlier_state() {
    let (_, file) = used_queue(durable());
    let mut states: Vec<_> = (0..=file.len()).map(|length| recover(&file[..length]).drain()).collect();
    states.dedup();
    assert_eq!(states, ["", "1r", "1r 2r", "1r 2r 3r", "2r 3r", "2r 3r 5r"]);
}

#[test]
fn damaged_or_zeroed_end_is_discarded_and_reported() {
    let (_, file) = used_queue(durable());
    let zeroed = StoredQueue::read([&file[..], &[0; 64]].concat().into()).unwrap();
    assert_eq!((zeroed.discarded_bytes(), restart(zeroed).drain().as_str()), (64, "2r 3r 5r"));
    let (mut damaged, last_body_byte) = (file.clone(), file.len() - 5);
    damaged[last_body_byte] ^= 1;
    assert_eq!(recover(&damaged).drain(), "2r 3r");
}

#[test]
fn file_of_another_version_is_refused() {
    let (_, mut file) = used_queue(durable());
    file[4] += 1;
    assert_eq!(StoredQueue::read(file.into()), Err(StoreError));
}

#[test]
fn entry_ids_rise_across_restarts_even_if_no_message_reached_the_disk() {
    let mut driver = Driver::new(Kind::Classic, &[]);
    let mut entries = Vec::new();
    for _ in 0..3 {
        let file = driver.queue.compacted();
        driver.publish(1..=2);
        entries.extend(driver.effects.iter().filter_map(|effect| match effect {
            Effect::Event(EventKind::MessageEnqueued { entry, .. }) => Some(*entry),
            _ => None,
        }));
        driver = recover(&file);
    }
    assert!(entries.len() == 6 && entries.is_sorted_by(|earlier, later| earlier < later), "{entries:?}");
}

#[test]
fn compaction_is_due_when_a_large_file_has_few_messages() {
    let (driver, file) = used_queue(durable());
    assert!(!driver.queue.needs_compaction(file.len() as u64) && driver.queue.needs_compaction(2 << 20));
}

#[test]
fn mirror_that_applies_all_records_has_the_transient_messages_too() {
    let (driver, _) = used_queue(Config { mirrored: true, ..durable() });
    let mut mirror = StoredQueue::default();
    records(&driver).for_each(|record| mirror.apply(Record::decode(record.encode()).unwrap()));
    assert_eq!(restart(mirror).drain(), "2r 3r 4r 5r");
}
