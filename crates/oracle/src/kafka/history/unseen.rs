//! unseen: an acknowledged record that can be read at the end was never polled by a reader (a group, or a consumer without
//! one) of its topic.
//!
//! From: Jepsen's Kafka workload.
//! Legal: readers that are down for good; offsets behind which a reader started or was reset, declared (`PositionReset`);
//! partitions that provably have no owner in the reader's group.
//! What a cleaner took nobody reads at the end, so it need not have been polled.
//! Not checked: topics that are deleted; that every *processing* was done (never-read and unprocessed say so).

use trace::Partition;

use crate::finding::{Charge, Findings};
use crate::judge::{Ending, Oracle};
use crate::kafka::records::{Outcome, Reader};
use crate::kafka::stored::{Found, Stored};

#[derive(Default)]
pub(crate) struct Unseen;

impl Oracle for Unseen {
    fn finish(&mut self, ending: &Ending, findings: &mut Findings) {
        for read in ending.stored.iter().filter(|read| read.is_whole) {
            if ending.world.is_deleted(read.partition) {
                continue;
            }
            for (place, reader) in ending.records.readers.iter().enumerate() {
                if reader.alive && reads(ending, reader, read.partition) {
                    check(ending, read, (place, reader), findings);
                }
            }
        }
    }
}

/// Whether `reader` should have read `partition`.
fn reads(ending: &Ending, reader: &Reader, partition: Partition) -> bool {
    if ending.excuses.iter().any(|excuse| excuse.partition == partition && excuse.group == Some(reader.name)) {
        return false;
    }
    let member = |(name, facts): (&trace::Name, &crate::ClientFacts)| {
        facts.group.unwrap_or(*name) == reader.name && facts.topics.contains(&partition.topic)
    };
    ending.context.clients.iter().any(member)
}

fn check(ending: &Ending, read: &Stored, (place, reader): (usize, &Reader), findings: &mut Findings) {
    if read.survey.is_as_acked && read.survey.is_polled_by(place) {
        return findings.facts(read.survey.count(|_| true));
    }
    let mut unseen = 0;
    let mut first = None;
    let partition = ending.records.partitions.get_index_of(&read.partition);
    let since = ending.world.partition(read.partition).and_then(|fold| fold.recreated);
    let is_skipped =
        |offset| partition.is_some_and(|number| ending.records.skipped(place, number as u32, offset, since).is_some());
    for Found { offset, producer, sequence, record, .. } in read.found() {
        let Some(record) = record.filter(|record| record.outcome == Outcome::Acked) else { continue };
        findings.fact();
        if !ending.records.read_state(record, place).polled && !is_skipped(*offset) {
            unseen += 1;
            first.get_or_insert((*offset, *producer, *sequence, record));
        }
    }
    if let Some((offset, producer, sequence, record)) = first {
        let summary = format!(
            "{}: {} never polled {producer}'s record {sequence} at offset {offset}, nor {} more",
            read.partition,
            reader.name,
            unseen - 1
        );
        // Consumers know a topic by its name: one that is created again may lose its first records for a member that goes on.
        let kind = if since.is_some() { "acked/topic-created-again" } else { "acked" };
        let charge = Charge::late(ending.end, Some(read.partition), kind, summary);
        findings.raise(charge.proven_by([record.sent, record.resolved]).times(unseen));
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    fn story() -> Story {
        Story::of("unseen")
    }

    #[test]
    fn what_every_reader_polled_is_seen_and_what_was_not_acknowledged_need_not_be() {
        story().sent(0).acked(0, 0).sent(1).unknown(1).polled(0, 0).read(&[(0, 0), (1, 1)]).quiet();
    }

    #[test]
    fn an_acknowledged_record_that_was_never_polled_is_unseen() {
        let mut story = story();
        story.sent(0).acked(0, 0).sent(1).acked(1, 1).polled(0, 0).read(&[(0, 0), (1, 1)]).fires(&["acked"]);
    }

    #[test]
    fn a_topic_that_was_created_again_must_be_read_from_its_start() {
        let again = || {
            let mut story = story();
            story.sent(0).commit(1).acked(0, 0).polled(0, 0).reset(0, 1).recreate();
            story.sent(1).commit(1).acked(1, 0).sent(2).commit(1).acked(2, 1);
            story
        };
        again().polled(0, 1).polled(1, 2).read(&[(0, 1), (1, 2)]).quiet();
        again().polled(1, 2).read(&[(0, 1), (1, 2)]).fires(&["acked/topic-created-again"]);
    }

    #[test]
    fn a_reader_that_started_behind_it_or_is_down_need_not_see_it() {
        let mut late = story();
        late.sent(0).acked(0, 0).sent(1).acked(1, 1).reset(-1, 1).polled(1, 1).read(&[(0, 0), (1, 1)]).quiet();
        let mut down = story();
        down.sent(0).acked(0, 0).polled(0, 0).sent(1).acked(1, 1).kill_client("mail-service-0");
        down.read(&[(0, 0), (1, 1)]).vacuous();
    }
}
