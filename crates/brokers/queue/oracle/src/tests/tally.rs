//! Tests the counts and fates.

use judge::{ClusterTally, Fate, RecordCounts};

use super::*;

#[test]
fn every_message_is_counted_by_its_outcome_and_has_one_fate_in_each_queue() {
    let mut run = TestRun::with(&format!("arguments = {{ {TO_DEAD} }}"), "", "");
    run.store(0).consume(0, false);
    run.publish(1).wait(3).enqueue(1).confirm(1).deliver(1, false).process(1).requeue(1).consume(1, true);
    run.store(2).deliver(2, false).settle(2, Settlement::Reject).remove(
        2,
        RemovalReason::Rejected,
        DeadLetter::AtMostOnce,
    );
    run.store(3).store(4).publish(5).fail(5, PublishFailure::Nacked, false).publish(6).fail(
        6,
        PublishFailure::BufferFull,
        false,
    );
    let (judge, _) = run.in_queue("dead").enqueue(2).drain(&[("dead", 2), ("mail", 3)]).judge(&["lost-write"]);

    let fates: Vec<_> =
        judge.fates().iter().map(|row| (row.topic.as_str(), row.counts.keys().copied().collect())).collect();
    let of_mail = vec![Fate::Processed, Fate::ProcessedAgain, Fate::Unread, Fate::Lost, Fate::DeadLettered];
    assert_eq!(fates, [("dead", vec![Fate::Unread]), ("mail", of_mail)]);

    let tally = judge.tally;
    let summary = tally.summary();
    let expected = RecordCounts {
        sent: 7,
        acked: 5,
        failed: 1,
        unknown: 1,
        delivered: 3,
        redelivered: 1,
        lost: 1,
        ..RecordCounts::default()
    };
    assert_eq!((summary.total, summary.topics[0].records, summary.clients[0].records), (expected, expected, expected));
    let (topic, mail, reader) = (&summary.topics[0], &summary.queues[1], &summary.readers[0]);
    let times = [topic.longest_ns, topic.end_to_end.max, mail.longest_confirm_pause_ns, mail.longest_delivery_pause_ns];
    assert_eq!(times.map(|ns| ns / 1_000_000_000), [3; 4]);
    assert_eq!(
        (mail.consumed, mail.redelivered, mail.left, mail.dead_lettered[&RemovalReason::Rejected]),
        (2, 1, 1, 1)
    );
    assert_eq!((reader.polled, reader.redelivered, reader.processed), (4, 1, 3));
    assert_eq!(topic.failures, [(Name::new("buffer-full"), 1), (Name::new("nacked"), 1)].into());

    assert_eq!(tally.message(2).expect("it was published").steps.len(), 9);
    assert_eq!(tally.fates_of(2).iter().map(|it| it.fate).collect::<Vec<_>>(), [Fate::DeadLettered, Fate::Unread]);
}
