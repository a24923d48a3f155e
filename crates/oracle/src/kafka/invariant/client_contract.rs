//! O21: a consumer's position moves only by delivery, seek or declared reset; a reset says why, and the reason is true; a topic that
//! was created anew is not read from where its former self was left (see `incarnation`); each send resolves once.
//!
//! From: KafkaConsumer's and KafkaProducer's contracts; librdkafka 1.8.0 (a reset on disconnect), KAFKA-12257 (a recreated topic).
//! Legal: a reset out of range where a leader had lost the end or moved the start of its log (committed-durability tells whether it
//! might); after an unclean election any such reset.
//! Not checked: where a position ends that moved (poll-skip and nonmonotonic-poll judge what is polled next); a client that still
//! returns what it had fetched before its topic was deleted.

use trace::{Event, EventId, EventKind, Name, Partition};

use super::incarnation::Incarnations;
use crate::finding::{Charge, Findings};
use crate::judge::{Moment, Oracle};
use crate::kafka::fold::{Loss, PartitionFold, Replica};
use crate::kafka::records::{Outcome, Record};
use crate::sparse::Table;
use crate::traffic::Traffic;

/// Answers about one partition that may be on their way to a client at once.
const UNDER_WAY: usize = 8;

#[derive(Default)]
pub(crate) struct ClientContract {
    /// The committed offsets that a client was told since it was assigned the partition.
    told: Table<(Name, Partition), Vec<i64>>,
    incarnations: Incarnations,
}

impl Oracle for ClientContract {
    fn looks_at(&self, traffic: Traffic) -> bool {
        matches!(traffic, Traffic::Polled | Traffic::Resolved | Traffic::Served)
    }

    fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        let event = moment.event;
        self.incarnations.observe(moment, findings);
        match &event.kind {
            EventKind::RecordPolled { partition, offset, .. } => check_declared(moment, *partition, *offset, findings),
            EventKind::RecordAcked { partition, .. } => {
                let Some(sender) = moment.records.senders.get(&event.node) else { return };
                for (id, _, sequence) in moment.range.records() {
                    check_outcome((event, id), *partition, sequence, sender.record(sequence), findings);
                }
            }
            EventKind::RecordFailed { partition, sequence, .. }
            | EventKind::RecordUnknown { partition, sequence, .. } => {
                let record = moment.records.record(event.node, *sequence);
                check_outcome((event, event.id), *partition, *sequence, record, findings);
            }
            EventKind::OffsetServed { partition, offset, client, .. } => {
                let told = self.told.entry((*client, *partition)).or_default();
                told.push(*offset);
                if told.len() > UNDER_WAY {
                    told.remove(0);
                }
            }
            EventKind::PartitionsAssigned { partitions, .. } => {
                for partition in partitions {
                    self.told.swap_remove(&(event.node, *partition));
                }
            }
            EventKind::PositionReset { partition, from, to, reason } => {
                self.check_reset(moment, *partition, (*from, *to), *reason, findings);
            }
            _ => {}
        }
    }
}

/// Who polls has told where it begins.
fn check_declared(moment: &Moment, partition: Partition, offset: i64, findings: &mut Findings) {
    let client = moment.event.node;
    // What one service asks another for directly is in no partition.
    if !moment.records.knows(client) || moment.world.partition(partition).is_none() {
        return;
    }
    findings.facts(moment.range.count());
    if moment.position.is_none() {
        let summary = format!("{partition}: {client} polled offset {offset} and never said where it begins");
        findings.raise(Charge::at(moment.event, Some(partition), "undeclared-position", summary));
    }
}

/// `id` is an event of the range that begins with `event`.
#[inline]
fn check_outcome(
    (event, id): (&Event, EventId),
    partition: Partition,
    sequence: u64,
    record: Option<&Record>,
    findings: &mut Findings,
) {
    let producer = event.node;
    let Some(record) = record else { return };
    findings.fact();
    if record.outcome != Outcome::Pending {
        let summary = format!("{partition}: {producer} was told a second time what became of its record {sequence}");
        let charge = Charge::at(event, Some(partition), "resolved-twice", summary).against(id);
        findings.raise(charge.proven_by([record.sent, record.resolved]));
    }
}

/// Whether a leader's log may have begun behind `position`, or ended before it, when it was asked for it.
fn was_out_of_range(fold: &PartitionFold, position: i64) -> bool {
    let led_since = |replica: &Replica, loss: EventId| {
        replica.role.leads() || fold.terms.iter().any(|term| term.broker == replica.broker && term.event > loss)
    };
    fold.replicas.iter().any(|replica| {
        let took = |loss: &Loss| loss.to < position && position <= loss.from;
        let lost = replica.losses.iter().any(|loss| took(loss) && led_since(replica, loss.event));
        lost || replica.log.start > position || (replica.role.leads() && replica.log.end < position)
    })
}

impl ClientContract {
    fn check_reset(
        &self,
        moment: &Moment,
        partition: Partition,
        (from, to): (i64, i64),
        reason: Name,
        findings: &mut Findings,
    ) {
        let client = moment.event.node;
        let told = || self.told.get(&(client, partition)).map_or([].as_slice(), Vec::as_slice);
        let grouped = moment.records.group_of(client).is_some();
        let (kind, why) = match reason.as_str() {
            "out-of-range" => {
                let fold = moment.world.partition(partition);
                let excused = fold.is_some_and(|it| it.unclean.is_some() || it.rewritten.is_some())
                    || moment.world.is_gone(partition);
                findings.fact();
                // Who has no position asks for no records.
                if from >= 0 && (excused || fold.is_some_and(|fold| was_out_of_range(fold, from))) {
                    return;
                }
                ("reset-without-cause", "which is out of no leader's range".to_owned())
            }
            "committed" => {
                findings.fact();
                if told().contains(&to) {
                    return;
                }
                ("not-as-served", format!("and was told that {:?} is committed", told()))
            }
            "initial" if grouped => {
                findings.fact();
                if told().contains(&-1) {
                    return;
                }
                ("initial-despite-committed", format!("and was told that {:?} is committed", told()))
            }
            _ => return,
        };
        let summary = format!("{partition}: {client} went from offset {from} to {to} ({reason}), {why}");
        findings.raise(Charge::at(moment.event, Some(partition), kind, summary));
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    fn story() -> Story {
        let mut story = Story::of("client-contract");
        story.commit(1).commit(1).commit(1);
        story
    }

    fn member() -> Story {
        let mut story = Story::grouped("client-contract");
        story.commit(1).commit(1).commit(1).takes("a", 1, &[0]);
        story
    }

    #[test]
    fn a_consumer_that_declares_where_it_begins_and_reads_on_keeps_the_contract() {
        story().initial("a", 0).polled(0, 0).polled(1, 1).moves("a", "seek", 2, 0).polled(0, 0).quiet();
        member().served_offset("a", 1).starts("a", 1).polled(1, 1).quiet();
        member().served_offset("a", -1).initial("a", 0).polled(0, 0).quiet();
    }

    #[test]
    fn nobody_reads_without_having_said_from_where() {
        story().polled(0, 0).fires(&["undeclared-position"]);
        let mut again = member();
        again.served_offset("a", 0).starts("a", 0).polled(0, 0).gives("a", 1, &[0]).takes("a", 2, &[0]).polled(1, 1);
        again.fires(&["undeclared-position"]);
    }

    #[test]
    fn a_position_within_the_log_is_not_out_of_range() {
        // reset-on-transient-error, librdkafka 1.8.0.
        story().initial("a", 0).polled(0, 0).moves("a", "out-of-range", 1, 3).fires(&["reset-without-cause"]);
        story().moves("a", "out-of-range", -1, 3).fires(&["reset-without-cause"]);
    }

    #[test]
    fn a_position_that_retention_or_a_lossy_leader_left_behind_is_out_of_range() {
        story().initial("a", 0).log_start(1, 2).moves("a", "out-of-range", 0, 2).quiet();
        let mut lost = story();
        lost.initial("a", 3)
            .power_loss(1)
            .restart(1, 1)
            .elect(1, &[1])
            .produce(1, 5)
            .moves("a", "out-of-range", 3, 6)
            .quiet();
        story().initial("a", 3).elect_unclean(3).moves("a", "out-of-range", 3, 0).quiet();
    }

    #[test]
    fn a_leader_that_lost_records_once_does_not_excuse_who_has_read_what_came_later() {
        let mut story = story();
        story.power_loss(1).restart(1, 1).elect(1, &[1]).produce(1, 5).initial("a", 5);
        story.moves("a", "out-of-range", 5, 6).fires(&["reset-without-cause"]);
    }

    #[test]
    fn a_member_begins_where_its_coordinator_said() {
        member().served_offset("a", 1).starts("a", 2).fires(&["not-as-served"]);
        member().starts("a", 2).fires(&["not-as-served"]);
        member().served_offset("a", 1).served_offset("a", 2).starts("a", 1).quiet();
    }

    #[test]
    fn a_member_begins_by_policy_only_if_nothing_is_committed() {
        member().served_offset("a", 1).initial("a", 3).fires(&["initial-despite-committed"]);
    }

    #[test]
    fn a_send_resolves_once() {
        story().sent(0).acked(0, 0).sent(1).unknown(1).quiet();
        story().sent(0).acked(0, 0).unknown(0).fires(&["resolved-twice"]);
        story().sent(0).failed(0).acked(0, 0).fires(&["resolved-twice"]);
    }
}
