//! unprocessed: a group committed past an acknowledged record, and none of its members did its work for it.
//!
//! From: the delivery semantics of Kafka's documentation.
//! Legal: who commits before processing loses what it had in hand when it dies (at most once), unless a scenario asks to see it;
//! offsets behind which a member started or was reset, declared; groups none of whose members runs.
//! Where the topic was deleted before, the signature says so: brokers keep offsets by name, so that one of the former topic, committed late,
//! stands for the new one.
//! Not checked: what is not committed at the end.

use scenario::OracleId;
use trace::{EventId, Name};

use crate::Commits;
use crate::finding::{Charge, Findings};
use crate::judge::{Ending, Oracle};
use crate::kafka::records::Outcome;
use crate::kafka::stored::{Found, Stored};

#[derive(Default)]
pub(crate) struct Unprocessed;

impl Oracle for Unprocessed {
    fn finish(&mut self, ending: &Ending, findings: &mut Findings) {
        for (place, reader) in ending.records.readers.iter().enumerate().filter(|(_, it)| it.alive) {
            let mut members = ending.context.clients.values().filter(|facts| facts.group == Some(reader.name));
            let Some(facts) = members.next() else { continue };
            if facts.commits == Commits::BeforeProcessing && !ending.context.wants(OracleId::Unprocessed.slug()) {
                continue;
            }
            for read in ending.stored.iter().filter(|read| read.is_whole) {
                let since = ending.world.partition(read.partition).and_then(|fold| fold.recreated);
                let committed = ending.records.committed(reader.name, read.partition);
                // An offset of a former topic says nothing of one created again.
                let committed = committed.filter(|it| !ending.world.is_former(read.partition, it.event));
                if let Some(committed) = committed {
                    check(ending, read, (place, reader.name, committed.offset), since, findings);
                }
            }
        }
    }
}

fn check(
    ending: &Ending,
    read: &Stored,
    (place, group, committed): (usize, Name, i64),
    since: Option<EventId>,
    findings: &mut Findings,
) {
    let wanted = ending.context.wants(OracleId::Unprocessed.slug());
    let partition = ending.records.partitions.get_index_of(&read.partition);
    let is_skipped =
        |offset| partition.is_some_and(|number| ending.records.skipped(place, number as u32, offset, since).is_some());
    let mut missed = 0;
    let mut first = None;
    for Found { offset, producer, sequence, record, .. } in read.found().iter().filter(|it| it.offset < committed) {
        let Some(record) = record.filter(|record| record.outcome == Outcome::Acked) else { continue };
        findings.fact();
        if !ending.records.read_state(record, place).processed && (wanted || !is_skipped(*offset)) {
            missed += 1;
            first.get_or_insert((*offset, *producer, *sequence, record));
        }
    }
    if let Some((offset, producer, sequence, record)) = first {
        let others = if missed > 1 { format!(", nor for {} more", missed - 1) } else { String::new() };
        let summary = format!(
            "{}: group {group} committed up to {committed} and never did its work for {producer}'s record {sequence} at offset \
             {offset}{others}",
            read.partition,
        );
        let kind = if since.is_some() { "committed/topic-created-again" } else { "committed" };
        let charge = Charge::late(ending.end, Some(read.partition), kind, summary);
        findings.raise(charge.proven_by([record.sent, record.resolved]).times(missed));
    }
}

#[cfg(test)]
mod tests {
    use crate::Commits;
    use crate::kafka::story::Story;

    fn story(commits: Commits) -> Story {
        let mut story = Story::grouped("unprocessed");
        story.commits_so(commits).sent(0).acked(0, 0).sent(1).acked(1, 1).reads("a", 0).reads("a", 1);
        story
    }

    #[test]
    fn what_was_committed_was_done() {
        let mut all = story(Commits::AfterProcessing);
        all.processes("a", 0).processes("a", 1).commits("a", 1, 2).read(&[(0, 0), (1, 1)]).quiet();
        let mut first = story(Commits::AfterProcessing);
        first.processes("a", 0).commits("a", 1, 1).read(&[(0, 0), (1, 1)]).quiet();
    }

    #[test]
    fn what_is_committed_while_the_end_of_run_checks_read_says_nothing() {
        story(Commits::AfterProcessing).verify().commits("a", 1, 2).read(&[(0, 0), (1, 1)]).vacuous();
    }

    #[test]
    fn a_commit_past_work_that_nobody_did_skips_it() {
        let mut story = story(Commits::AfterProcessing);
        story.processes("a", 1).commits("a", 1, 2).read(&[(0, 0), (1, 1)]).fires(&["committed"]);
    }

    #[test]
    fn a_topic_that_is_deleted_is_not_judged_and_one_created_again_is() {
        let mut deleted = story(Commits::AfterProcessing);
        deleted.processes("a", 1).commits("a", 1, 2).delete_topic().read(&[(0, 0), (1, 1)]).vacuous();
        let mut again = story(Commits::AfterProcessing);
        again
            .processes("a", 0)
            .processes("a", 1)
            .commits("a", 1, 2)
            .recreate()
            .sent(2)
            .acked(2, 0)
            .read(&[(0, 2)])
            .vacuous();
        again.commits("a", 1, 2).fires(&["committed/topic-created-again"]);
    }

    #[test]
    fn at_most_once_may_be_never_unless_it_is_what_one_wants_to_see() {
        story(Commits::BeforeProcessing).commits("a", 1, 2).read(&[(0, 0), (1, 1)]).vacuous();
        let mut wanted = story(Commits::BeforeProcessing);
        wanted.wants("unprocessed").commits("a", 1, 2).read(&[(0, 0), (1, 1)]).fires(&["committed"]);
    }
}
