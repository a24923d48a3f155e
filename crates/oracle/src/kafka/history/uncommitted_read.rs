//! aborted-read and precommitted-read: a consumer of committed records (`isolation.level=read_committed`) polls one whose transaction is
//! aborted, or has not ended. And a service that reads with Kafka's default works for records that do not count.
//!
//! From: Adya's G1a; Jepsen's Kafka workload; KIP-98 (the default of `isolation.level`).
//! Legal: with the default, to poll what is aborted, and to work for what is committed later.
//! Not checked: what no log tells any more.

use trace::{EventId, EventKind, Name, Partition};

use crate::finding::{Charge, Findings};
use crate::judge::{Ending, Moment, Oracle};
use crate::kafka::fold::Fate;
use crate::sparse::Table;
use crate::traffic::Traffic;

/// A record that a service did its work for: the offset, the event and its time.
type Done = (i64, EventId, u64);

#[derive(Default)]
pub(crate) struct AbortedRead {
    /// What readers of uncommitted records did for records in transactions, by reader and partition.
    done: Table<(Name, Partition), Vec<Done>>,
}

impl Oracle for AbortedRead {
    fn looks_at(&self, traffic: Traffic) -> bool {
        matches!(traffic, Traffic::Polled | Traffic::Processed)
    }

    fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        check(moment, Fate::Aborted, ("aborted", "whose transaction was aborted"), findings);
        let event = moment.event;
        let EventKind::RecordProcessed { partition, producer, .. } = &event.kind else { return };
        let facts = |name: &Name| moment.context.clients.get(name);
        if facts(producer).is_some_and(|it| it.transactional) && facts(&event.node).is_some_and(|it| !it.read_committed)
        {
            let done = moment.range.records().map(|(id, offset, _)| (offset, id, event.at));
            self.done.entry((event.node, *partition)).or_default().extend(done);
        }
    }

    fn finish(&mut self, ending: &Ending, findings: &mut Findings) {
        for ((reader, partition), done) in &self.done {
            findings.fact();
            let mut wrong =
                done.iter().filter(|(offset, ..)| ending.world.fate(*partition, *offset) == Some(Fate::Aborted));
            let Some((first, event, at)) = wrong.next() else { continue };
            let count = wrong.count() as u64 + 1;
            let summary = format!(
                "{partition}: {reader} did its work for {count} records whose transactions were aborted, the first one at offset {first}: its \
                 isolation.level is read_uncommitted"
            );
            let charge = Charge::late(ending.end, Some(*partition), "aborted/processed", summary);
            findings.raise(charge.blaming(*event, *at).times(count));
        }
    }
}

#[derive(Default)]
pub(crate) struct PrecommittedRead;

impl Oracle for PrecommittedRead {
    fn looks_at(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Polled
    }

    fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        check(moment, Fate::Open, ("open", "whose transaction has not ended"), findings);
    }
}

fn check(moment: &Moment, wrong: Fate, (kind, words): (&str, &str), findings: &mut Findings) {
    let EventKind::RecordPolled { partition, producer, .. } = &moment.event.kind else { return };
    let reader = moment.event.node;
    if !moment.context.clients.get(&reader).is_some_and(|facts| facts.read_committed) {
        return;
    }
    for (event, offset, sequence) in moment.range.records() {
        let Some(fate) = moment.world.fate(*partition, offset) else { continue };
        findings.fact();
        if fate == wrong {
            let summary =
                format!("{partition}: {reader} polled {producer}'s record {sequence} at offset {offset}, {words}");
            findings.raise(Charge::at(moment.event, Some(*partition), kind, summary).against(event));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    #[test]
    fn who_reads_committed_records_gets_what_is_committed() {
        let mut story = Story::transactional("aborted-read");
        story.opens(&[0]).produce_in_transaction(1, 1).replicate_all().marks(true).polled(0, 0).quiet();
    }

    #[test]
    fn a_record_of_an_aborted_transaction_is_not_for_them() {
        let story = |slug| {
            let mut story = Story::transactional(slug);
            story.opens(&[0]).produce_in_transaction(1, 1).replicate_all();
            story
        };
        story("aborted-read").marks(false).polled(0, 0).fires(&["aborted"]);
        story("precommitted-read").polled(0, 0).fires(&["open"]);
        story("aborted-read").marks(false).reads_uncommitted().polled(0, 0).vacuous();
    }

    #[test]
    fn with_kafkas_default_a_service_works_for_records_that_do_not_count() {
        let story = |committed| {
            let mut story = Story::transactional("aborted-read");
            story.reads_uncommitted().opens(&[0]).produce_in_transaction(1, 1).replicate_all();
            story.polled(0, 0).processes("a", 0).marks(committed);
            story
        };
        story(true).quiet();
        story(false).fires(&["aborted/processed"]);
    }
}
