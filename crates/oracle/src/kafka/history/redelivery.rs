//! redelivery: a group processes a record twice although it commits before it processes, which is at most once.
//!
//! From: the delivery semantics of Kafka's documentation.
//! Legal: everything but that: who commits after processing, or by the client's timer, gets a record again after a crash, a lost
//! partition or a failed commit (at least once). A hazard scenario that expects `redelivery` wants to see it all the same.
//! Not checked: what a consumer without a group does after a restart.

use scenario::OracleId;
use trace::EventKind;

use crate::Commits;
use crate::finding::{Charge, Findings};
use crate::judge::{Moment, Oracle};
use crate::traffic::Traffic;

#[derive(Default)]
pub(crate) struct Redelivery;

impl Oracle for Redelivery {
    fn looks_at(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Processed
    }

    fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        let EventKind::RecordProcessed { partition, producer, .. } = &moment.event.kind else {
            return;
        };
        let client = moment.event.node;
        let Some(facts) = moment.context.clients.get(&client).filter(|facts| facts.group.is_some()) else { return };
        let kind = match facts.commits {
            Commits::BeforeProcessing => "committed-before",
            _ if moment.context.wants(OracleId::Redelivery.slug()) => "processed-again",
            _ => return,
        };
        findings.facts(moment.range.count());
        let Some(reader) = moment.records.reader_of(client) else { return };
        let is_processed = |record| moment.records.read_state(record, reader).processed;
        let is_done = |sequence| moment.records.record(*producer, sequence).is_some_and(is_processed);
        for (event, offset, sequence) in moment.range.records().filter(|(_, _, sequence)| is_done(*sequence)) {
            let summary = format!(
                "{partition}: {client} does its work for {producer}'s record {sequence} at offset {offset}, which its group had done before"
            );
            findings.raise(Charge::at(moment.event, Some(*partition), kind, summary).against(event));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::Commits;
    use crate::kafka::story::Story;

    fn story(commits: Commits) -> Story {
        let mut story = Story::grouped("redelivery");
        story.commits_so(commits).sent(0).reads("a", 0).processes("a", 0);
        story
    }

    #[test]
    fn at_least_once_may_be_twice() {
        story(Commits::AfterProcessing).processes("a", 0).vacuous();
        story(Commits::Automatically).processes("b", 0).vacuous();
    }

    #[test]
    fn at_most_once_is_not_twice() {
        story(Commits::BeforeProcessing).quiet();
        story(Commits::BeforeProcessing).processes("a", 0).fires(&["committed-before"]);
        story(Commits::BeforeProcessing).reads("b", 0).processes("b", 0).fires(&["committed-before"]);
    }

    #[test]
    fn a_hazard_that_wants_to_see_it_sees_it() {
        story(Commits::AfterProcessing).wants("redelivery").processes("a", 0).fires(&["processed-again"]);
    }
}
