//! O11: a transaction ends in the same way everywhere: its markers say what its coordinator decided, no marker ends what was written after
//! that decision, and each record ends as its producer was told. One whose producer was told nothing is committed only as a whole.
//!
//! From: KIP-98, KIP-890; KAFKA-17754 (a delayed EndTxn decides the next transaction), KAFKA-10080 (a completion written twice).
//! Legal: a marker that comes again and ends nothing; what a deposed leader appends; records that are gone from the log.

use trace::{EventId, EventKind, Name, Partition, TransactionState};

use crate::finding::{Charge, Findings};
use crate::judge::{Ending, Moment, Oracle};
use crate::kafka::fold::Fate;
use crate::kafka::records::{Outcome, Record};
use crate::sparse::Table;
use crate::traffic::Traffic;

/// A transaction as its producer has it.
struct Told {
    producer: Name,
    /// The first record's number and the one after the last.
    records: (u64, u64),
    /// None if the producer was not told, or it has ended before that.
    committed: Option<bool>,
    event: EventId,
    at: u64,
}

#[derive(Default)]
pub(crate) struct TransactionAtomicity {
    /// The open transaction of each client.
    open: Table<Name, Option<(u64, u64)>>,
    told: Vec<Told>,
}

impl Oracle for TransactionAtomicity {
    fn looks_at(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Sent
    }

    fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        let event = moment.event;
        match &event.kind {
            EventKind::TransactionBegan { .. } => {
                self.end(moment, None);
                self.open.insert(event.node, None);
            }
            EventKind::RecordSent { sequence, .. } => {
                if let Some(records) = self.open.get_mut(&event.node) {
                    let first = records.map_or(*sequence, |(first, _)| first);
                    *records = Some((first, sequence + 1));
                }
            }
            EventKind::TransactionEnded { committed, .. } => self.end(moment, Some(*committed)),
            EventKind::NodeStopped { .. } => self.end(moment, None),
            EventKind::TransactionMarked { .. }
                if moment.place.is_some_and(|place| !moment.world.is_deposed(place, event)) =>
            {
                check_marker(moment, findings);
            }
            _ => {}
        }
    }

    fn finish(&mut self, ending: &Ending, findings: &mut Findings) {
        let stored = stored(ending);
        for told in &self.told {
            findings.fact();
            let Some(committed) = told.committed else {
                check_whole(ending, &stored, told, findings);
                continue;
            };
            let wanted = if committed { Fate::Committed } else { Fate::Aborted };
            let mut others = (told.records.0..told.records.1).filter_map(|sequence| {
                let (partition, offset) = *stored.get(&(told.producer, sequence))?;
                let fate = ending.world.fate(partition, offset)?;
                (fate != wanted).then_some((sequence, partition, offset))
            });
            let Some((first, partition, offset)) = others.next() else { continue };
            let count = others.count() as u64 + 1;
            let what = if committed { "committed" } else { "aborted" };
            let summary = format!(
                "{partition}: {} was told that its transaction with the records {} to {} is {what}, and {count} of them are not, the first \
                 one record {first} at offset {offset}",
                told.producer,
                told.records.0,
                told.records.1 - 1,
            );
            let charge = Charge::late(ending.end, Some(partition), format!("torn/{what}"), summary);
            let record = ending.records.record(told.producer, first);
            let evidence = record.into_iter().flat_map(|record| [record.sent, record.resolved]);
            findings.raise(charge.blaming(told.event, told.at).proven_by(evidence).times(count));
        }
    }
}

impl TransactionAtomicity {
    /// The event's producer has done with its transaction.
    fn end(&mut self, moment: &Moment, committed: Option<bool>) {
        let event = moment.event;
        if let Some(Some(records)) = self.open.swap_remove(&event.node) {
            self.told.push(Told { producer: event.node, records, committed, event: event.id, at: event.at });
        }
    }
}

/// A producer asks for a commit once all records are acknowledged. If some are committed and others were not even taken, no one has asked.
fn check_whole(ending: &Ending, stored: &Stored, told: &Told, findings: &mut Findings) {
    let numbers = || told.records.0..told.records.1;
    let outcome = |sequence| ending.records.record(told.producer, sequence);
    let is_acked = |record: &Record| matches!(record.outcome, Outcome::Acked | Outcome::AckedLate);
    let Some(missing) = numbers().find(|it| outcome(*it).is_some_and(|record| !is_acked(record))) else {
        return;
    };
    let mut committed = numbers().filter_map(|sequence| {
        let (partition, offset) = *stored.get(&(told.producer, sequence))?;
        (ending.world.fate(partition, offset) == Some(Fate::Committed)).then_some((sequence, partition, offset))
    });
    let Some((first, partition, offset)) = committed.next() else { return };
    let count = committed.count() as u64 + 1;
    let summary = format!(
        "{partition}: half a transaction of {} is committed: {count} of its records {} to {}, the first one record {first} at offset \
         {offset}, and not record {missing}",
        told.producer,
        told.records.0,
        told.records.1 - 1,
    );
    let charge = Charge::late(ending.end, Some(partition), "torn/half", summary);
    let evidence = outcome(missing).into_iter().flat_map(|record| [record.sent, record.resolved]);
    findings.raise(charge.blaming(told.event, told.at).proven_by(evidence).times(count));
}

/// Where records are, by their producer and number.
type Stored = Table<(Name, u64), (Partition, i64)>;

/// Where the records of transactional producers are.
fn stored(ending: &Ending) -> Stored {
    let is_of_interest =
        |producer: &Name| ending.context.clients.get(producer).is_some_and(|facts| facts.transactional);
    let reads = ending.end.reads.iter().flat_map(|read| {
        let own = read.records.iter().filter(|(_, producer, _)| is_of_interest(producer));
        own.map(|(offset, producer, sequence)| ((*producer, *sequence), (read.partition, *offset)))
    });
    reads.collect()
}

/// A marker that ends records must say what was decided of them.
fn check_marker(moment: &Moment, findings: &mut Findings) {
    let EventKind::TransactionMarked { partition, offset, producer_id, committed, .. } = &moment.event.kind else {
        return;
    };
    findings.fact();
    let Some(stored) = moment.world.transactions.of(*producer_id) else { return };
    let ends_records =
        moment.place.and_then(|place| moment.world.replica(place, moment.event.node)).is_some_and(|it| {
            let before = it.log.batches().iter().rev().skip_while(|batch| batch.base >= *offset);
            before.into_iter().find(|batch| batch.producer_id == *producer_id).is_some_and(|last| !last.is_control())
        });
    use TransactionState as S;
    let decided = match stored.state {
        S::PrepareCommit | S::CompleteCommit => Some(true),
        S::PrepareAbort | S::CompleteAbort => Some(false),
        S::Empty | S::Ongoing => None,
    };
    if ends_records && decided != Some(*committed) {
        let what = if *committed { "committed" } else { "aborted" };
        let kind = if decided.is_none() { "marker/undecided" } else { "marker/otherwise" };
        let summary = format!(
            "{partition}: the marker at offset {offset} says that the transaction of producer id {producer_id} is {what}, and its \
             coordinator has not decided so"
        );
        findings.raise(Charge::at(moment.event, Some(*partition), kind, summary).proven_by([stored.event]));
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::{PRODUCER, Story};

    fn story() -> Story {
        let mut story = Story::transactional("transaction-atomicity");
        story.begins().opens(&[0]).sent(0).produce_in_transaction(1, 1).replicate_all().acked(0, 0);
        story
    }

    #[test]
    fn a_transaction_ends_as_it_was_decided_and_told() {
        story().decides(true).marks(true).ends(true).read(&[(0, 0)]).quiet();
        story().decides(false).marks(false).ends(false).read(&[(0, 0)]).quiet();
    }

    #[test]
    fn a_marker_that_no_one_decided_on_tears_it() {
        story().marks(true).fires(&["marker/undecided"]);
        story().decides(false).marks(true).fires(&["marker/otherwise"]);
        story().decides(true).marks(true).marks(false).quiet();
    }

    #[test]
    fn a_transaction_is_committed_as_a_whole_or_not_at_all() {
        story().sent(1).decides(true).marks(true).client_exits(PRODUCER).read(&[(0, 0)]).fires(&["torn/half"]);
        story().sent(1).decides(false).marks(false).client_exits(PRODUCER).read(&[(0, 0)]).quiet();
        story().decides(true).marks(true).client_exits(PRODUCER).read(&[(0, 0)]).quiet();
    }

    #[test]
    fn a_producer_that_was_told_of_a_commit_finds_its_records_committed() {
        story().decides(false).marks(false).ends(true).read(&[(0, 0)]).fires(&["torn/committed"]);
        story().decides(true).marks(true).ends(false).read(&[(0, 0)]).fires(&["torn/aborted"]);
    }
}
