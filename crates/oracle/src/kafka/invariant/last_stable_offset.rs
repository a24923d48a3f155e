//! O12: who reads committed records is served nothing at or behind the first record of an open transaction, and every transaction that is
//! open in a partition is one that a coordinator will end.
//!
//! From: KIP-98; KIP-890 and KAFKA-14402 (a late write opens a transaction that no one ends), Redpanda 3036 (an inclusive end).
//! Kafka 4 still does this: a new coordinator answers from its whole log, and other replicas may lack the end of it (`unmarked/forgotten`).
//! Legal: whatever comes after an unclean election, or from a leader that was deposed and does not know it.
//! Not checked: whether the offset moves as far as it could (liveness looks at the readers' lag); markers that are not replicated yet.

use sorted::{Map, Set};
use trace::{EventId, EventKind, Partition, TransactionState};

use crate::finding::{Charge, Findings};
use crate::judge::{Ending, Moment, Oracle};
use crate::kafka::fold::World;
use crate::sparse::Table;
use crate::traffic::Traffic;

/// The transactions that are open in a partition's log, by producer id: the offset of the first record, and the event that says so.
type Open = Map<i64, (i64, EventId)>;

/// The signature of what a coordinator has lost.
const FORGOTTEN: &str = "unmarked/forgotten";

/// The partitions of a producer's transaction.
#[derive(Default)]
struct Members {
    /// All that a coordinator had in it at some time.
    promised: Set<Partition>,
    /// Those that were in it when its end was decided; none before.
    decided: Option<Set<Partition>>,
}

#[derive(Default)]
pub(crate) struct LastStableOffset {
    open: Table<usize, Open>,
    members: Map<i64, Members>,
    /// Partitions, each with a producer id, that a coordinator had in a transaction and no longer had when it ended. The producer's next marker
    /// there ends that transaction as well.
    forgotten: Set<(Partition, i64)>,
}

impl Oracle for LastStableOffset {
    fn looks_at(&self, traffic: Traffic) -> bool {
        matches!(traffic, Traffic::Appended | Traffic::Served)
    }

    fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        if let EventKind::TransactionStored { producer_id, state, partitions, .. } = &moment.event.kind
            && !moment.world.is_of_former_coordinator(moment.event)
        {
            use TransactionState as S;
            let members = self.members.entry(*producer_id).or_default();
            match state {
                S::Ongoing => members.promised.extend(partitions),
                S::PrepareCommit | S::PrepareAbort => members.decided = Some(partitions.iter().copied().collect()),
                S::CompleteCommit | S::CompleteAbort => {
                    if let Some(Members { promised, decided: Some(decided) }) = self.members.remove(producer_id) {
                        let lost = promised.difference(&decided).map(|partition| (*partition, *producer_id));
                        self.forgotten.extend(lost);
                    }
                    self.check_completion(moment, *producer_id, findings);
                }
                S::Empty => {}
            }
        }
        let Some(place) = moment.place else { return };
        if moment.world.is_deposed(place, moment.event) {
            return;
        }
        match &moment.event.kind {
            EventKind::Appended { leading: true, base_offset, producer_id, sequence, .. } if *producer_id >= 0 => {
                let is_transactional = moment.world.transactions.of(*producer_id).is_some();
                let open = self.open.entry(place).or_default();
                if *sequence < 0 {
                    open.remove(producer_id);
                    self.forgotten.remove(&(moment.world.partitions[place].partition, *producer_id));
                } else if is_transactional && !open.contains_key(producer_id) {
                    open.insert(*producer_id, (*base_offset, moment.event.id));
                    findings.fact();
                    let partition = moment.world.partitions[place].partition;
                    if !is_awaited(moment.world, partition, *producer_id) {
                        raise_hanging(moment, partition, (*producer_id, *base_offset), findings);
                    }
                }
            }
            EventKind::BecameLeader { .. } => self.read_again(moment, place),
            EventKind::Served { partition, base_offset, records, client, .. } => {
                let reads_committed = moment.context.clients.get(client).is_some_and(|facts| facts.read_committed);
                let fold = &moment.world.partitions[place];
                if !reads_committed || fold.unclean.is_some() {
                    return;
                }
                findings.fact();
                let end = base_offset.saturating_add(i64::from(*records));
                let open = self.open.get(&place).into_iter().flat_map(|open| open.values());
                if let Some((first, event)) = open.min().filter(|(first, _)| end > *first) {
                    let summary = format!(
                        "{partition}: {client}, which reads committed records, was served offsets {base_offset} to {}, and a transaction \
                         is open from offset {first} on",
                        end - 1
                    );
                    let charge = Charge::at(moment.event, Some(*partition), "served-undecided", summary);
                    findings.raise(charge.proven_by([*event]));
                }
            }
            _ => {}
        }
    }

    fn finish(&mut self, ending: &Ending, findings: &mut Findings) {
        for (place, open) in &self.open {
            let fold = &ending.world.partitions[*place];
            if !ending.world.is_current(*place) || ending.world.is_deleted(fold.partition) {
                continue;
            }
            for (producer_id, (first, event)) in open {
                findings.fact();
                if !is_awaited(ending.world, fold.partition, *producer_id) {
                    let summary = hanging(fold.partition, *producer_id, *first);
                    let is_forgotten = self.forgotten.contains(&(fold.partition, *producer_id));
                    let signature = if is_forgotten { FORGOTTEN } else { "hanging/to-the-end" };
                    let charge = Charge::late(ending.end, Some(fold.partition), signature, summary);
                    findings.raise(charge.proven_by([*event]));
                }
            }
        }
    }
}

impl LastStableOffset {
    /// A transaction is complete when every partition of it has its marker.
    fn check_completion(&self, moment: &Moment, producer_id: i64, findings: &mut Findings) {
        findings.fact();
        for (place, open) in &self.open {
            let fold = &moment.world.partitions[*place];
            // Between two leaders the log of neither says what is open.
            let leads = fold.leader().map(|leader| leader.role.epoch()) == fold.newest_term().map(|term| term.epoch);
            if let Some((first, event)) = open.get(&producer_id)
                && leads
                && moment.world.is_current(*place)
                && !moment.world.is_deleted(fold.partition)
            {
                let is_forgotten = self.forgotten.contains(&(fold.partition, producer_id));
                let (signature, why) = match is_forgotten {
                    true => (FORGOTTEN, ": its coordinator has lost the entry for this partition"),
                    false => ("unmarked", ""),
                };
                let summary = format!(
                    "{}: the transaction of producer id {producer_id} that began at offset {first} counts as ended, and the partition has \
                     no marker that says so{why}",
                    fold.partition
                );
                let charge = Charge::at(moment.event, Some(fold.partition), signature, summary);
                findings.raise(charge.proven_by([*event]));
            }
        }
    }

    /// Another replica leads: its log says what is open.
    fn read_again(&mut self, moment: &Moment, place: usize) {
        let mut open = Open::new();
        let replica = moment.world.replica(place, moment.event.node);
        for batch in
            replica.into_iter().flat_map(|replica| replica.log.batches()).filter(|batch| batch.producer_id >= 0)
        {
            if batch.is_control() {
                open.remove(&batch.producer_id);
            } else if moment.world.transactions.of(batch.producer_id).is_some() {
                open.entry(batch.producer_id).or_insert((batch.base, moment.event.id));
            }
        }
        self.open.insert(place, open);
    }
}

fn raise_hanging(moment: &Moment, partition: Partition, (producer_id, first): (i64, i64), findings: &mut Findings) {
    let known = moment.world.transactions.of(producer_id).map(|stored| stored.event);
    let charge = Charge::at(moment.event, Some(partition), "hanging", hanging(partition, producer_id, first));
    findings.raise(charge.proven_by(known));
}

fn hanging(partition: Partition, producer_id: i64, first: i64) -> String {
    format!(
        "{partition}: the record at offset {first} opens a transaction of producer id {producer_id} that its coordinator knows nothing of: \
         no one ends it, and who reads committed records stands still there"
    )
}

/// Whether a coordinator knows that the partition has a part of the producer's transaction, and will end it.
fn is_awaited(world: &World, partition: Partition, producer_id: i64) -> bool {
    use TransactionState as S;
    world.transactions.of(producer_id).is_some_and(|stored| {
        matches!(stored.state, S::Ongoing | S::PrepareCommit | S::PrepareAbort)
            && stored.partitions.contains(&partition)
    })
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    fn story() -> Story {
        let mut story = Story::transactional("last-stable-offset");
        story.opens(&[0]).produce_in_transaction(1, 1).replicate_all();
        story
    }

    #[test]
    fn readers_of_committed_records_get_what_lies_before_the_first_open_transaction() {
        story().serve(1, 0).fires(&["served-undecided"]);
        story().produce(1, 1).replicate_all().serve(1, 1).fires(&["served-undecided"]);
        story().decides(true).marks(true).replicate_all().serve(1, 0).quiet();
    }

    #[test]
    fn a_transaction_that_its_coordinator_does_not_know_hangs() {
        story().quiet();
        let mut late = story();
        late.decides(false).marks(false).completes(false).produce_in_transaction(1, 1);
        late.fires(&["hanging", "hanging/to-the-end"]);
    }

    #[test]
    fn a_transaction_is_complete_only_once_its_partitions_have_their_markers() {
        story().decides(true).marks(true).completes(true).quiet();
        story().decides(true).completes(true).fires(&["unmarked", "hanging/to-the-end"]);
    }

    #[test]
    fn what_a_coordinator_has_forgotten_stays_so_until_the_producers_next_marker() {
        let forgets = || {
            let mut story = story();
            story.decides_in(1, true).completes(true);
            story
        };
        forgets().fires(&["unmarked/forgotten", "unmarked/forgotten"]);
        let mut elected = forgets();
        elected.elect(2, &[1, 2, 3]).follows(1).leads(2).opens(&[1]).decides_in(1, true).completes(true);
        elected.fires(&["unmarked/forgotten", "unmarked/forgotten", "unmarked/forgotten"]);
        let mut marked = forgets();
        marked.marks(true).produce_in_transaction(1, 1).decides(true).completes(true);
        marked.fires(&["unmarked/forgotten", "hanging", "unmarked", "hanging/to-the-end"]);
    }
}
