//! `lost-write`: reports a record that was acknowledged to its producer, with any `acks`, and cannot be read at the
//! end.
//!
//! The signature has the producer's guarantee (`acked-all`, `acked-one`, `acked-none`) and the cause of the loss:
//! - the first later election whose leader lacked the record, and what had shortened that leader's log;
//! - a deposed leader that acknowledged the record;
//! - retention before the record was due, because its timestamp was old or a clock was wrong.
//!
//! Module `accounting` decides which records are lost. Unreadable records are reported here only if `liveness` has
//! reported nothing. Records of a committed transaction that is aborted in the log are reported only if
//! `transaction-atomicity` has reported nothing.
//!
//! Sources: Jepsen's Kafka workload.
//! Legal: nothing. With acks=0 or 1 it is a hazard, which a scenario may expect or allow.
//! Not checked: records acknowledged after the final read began.

use judge::{ClientSpec, Findings, Traffic, ViolationDraft};
use plan::OracleId;
use trace::{EventId, EventKind, Name, Partition};

use crate::accounting::Disposition;
use crate::fold::PartitionFold;
use crate::judge::{EventContext, FinalContext, Oracle};
use crate::records::Record;
use crate::sparse::Table;

/// A batch that a leader acknowledged after another broker had become leader.
struct DeposedAck {
    partition: Partition,
    base: i64,
    end: i64,
    epoch: i32,
    event: EventId,
    at: u64,
    node: Name,
    successor: EventId,
    /// Whether that leader follows an unclean election, so that the deposed one may have been the whole ISR.
    is_unclean: bool,
}

#[derive(Default)]
pub(crate) struct LostWrite {
    deposed: Vec<DeposedAck>,
    /// In a run with programs: the event, partition and offsets of each batch that was acknowledged with `acks=1`.
    acked_by_one: Vec<(EventId, Partition, std::ops::Range<i64>)>,
}

/// Lost records with the same partition, producer and signature, which are reported as one finding.
struct LostRecords {
    first: (u64, Record),
    count: u64,
    caused_by: (EventId, u64),
    cause: EventId,
    text: String,
}

impl Oracle for LostWrite {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::ProduceAcked
    }

    fn observe(&mut self, ctx: &EventContext, _: &mut Findings) {
        let EventKind::ProduceAcked { partition, base_offset, records, leader_epoch, acks } = &ctx.event.kind else {
            return;
        };
        if *acks == 1 && !ctx.context.programs.is_empty() {
            let offsets = *base_offset..base_offset.saturating_add(i64::from(*records));
            self.acked_by_one.push((ctx.event.id, *partition, offsets));
        }
        let newest = ctx.partition_index.and_then(|index| ctx.world.partitions[index].newest_term());
        if let Some(term) = newest.filter(|term| term.epoch > *leader_epoch && term.start <= *base_offset) {
            self.deposed.push(DeposedAck {
                partition: *partition,
                base: *base_offset,
                end: base_offset.saturating_add(i64::from(*records)),
                epoch: *leader_epoch,
                event: ctx.event.id,
                at: ctx.event.at,
                node: ctx.event.node,
                successor: term.event,
                is_unclean: term.unclean,
            });
        }
    }

    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let mut lost: Table<(Partition, Name, String), LostRecords> = Table::default();
        ctx.records.finished.totals.values().for_each(|totals| findings.count_checks(totals.count as usize));
        for (producer, sequence, record) in ctx.records.iter().filter(|(.., record)| record.was_acked()) {
            match record.disposition {
                Disposition::Aborted | Disposition::Deleted | Disposition::Unavailable | Disposition::Unchecked => {
                    continue;
                }
                Disposition::Unreadable if ctx.reported.contains(&OracleId::Liveness) => continue,
                Disposition::RolledBack if ctx.reported.contains(&OracleId::TransactionAtomicity) => continue,
                Disposition::Readable | Disposition::Expired | Disposition::Compacted => {
                    findings.count_check();
                    continue;
                }
                Disposition::Unreadable | Disposition::RolledBack | Disposition::ExpiredEarly | Disposition::Lost => {
                    findings.count_check()
                }
            }
            let partition = ctx.records.partition(record.partition);
            let acks = match ctx.context.programs.contains(&producer) {
                true => self.program_acks_label(partition, record),
                false => ctx.context.clients.get(&producer).map_or("acked-all", |spec| spec.acks_label()),
            };
            let explanation = self.explain(ctx, partition, record);
            let kind = format!("{acks}/{}", explanation.step);
            let entry = lost.entry((partition, producer, kind)).or_insert_with(|| LostRecords {
                first: (sequence, *record),
                count: 0,
                caused_by: explanation.caused_by,
                cause: explanation.cause,
                text: explanation.text,
            });
            entry.count += 1;
        }
        for ((partition, producer, kind), lost) in lost {
            report(ctx, (partition, producer, kind), lost, findings);
        }
    }
}

fn report(
    ctx: &FinalContext,
    (partition, producer, kind): (Partition, Name, String),
    lost: LostRecords,
    findings: &mut Findings,
) {
    let (sequence, record) = lost.first;
    let location = if record.offset >= 0 { format!(" at offset {}", record.offset) } else { String::new() };
    let more = match lost.count - 1 {
        0 => String::new(),
        more => format!(" (and {more} more)"),
    };
    let summary = format!(
        "{partition}: {producer}'s record {sequence}, acknowledged{location}, cannot be read{more}: {}",
        lost.text
    );
    let evidence = [record.sent, record.resolved, lost.cause];
    let draft =
        ViolationDraft::at_end(ctx.end, Some(partition), kind, summary).caused_by(lost.caused_by.0, lost.caused_by.1);
    findings.raise(draft.with_evidence(evidence).with_count(lost.count));
}

/// The cause of a record's loss.
struct LossExplanation {
    step: &'static str,
    caused_by: (EventId, u64),
    cause: EventId,
    text: String,
}

impl LostWrite {
    /// The `acks` with which a program sent the record, as in signatures.
    fn program_acks_label(&self, partition: Partition, record: &Record) -> &'static str {
        let index_of = |event: EventId| self.acked_by_one.partition_point(|(acked, ..)| *acked < event);
        let meanwhile = &self.acked_by_one[index_of(record.sent)..index_of(record.resolved)];
        let is_acked_by_one =
            meanwhile.iter().any(|(_, of, offsets)| *of == partition && offsets.contains(&record.offset));
        let acks = if record.offset < 0 {
            0
        } else if is_acked_by_one {
            1
        } else {
            -1
        };
        ClientSpec { acks, ..ClientSpec::default() }.acks_label()
    }

    fn explain(&self, ctx: &FinalContext, partition: Partition, record: &Record) -> LossExplanation {
        if let Some(explanation) = explain_without_election(ctx, partition, record) {
            return explanation;
        }
        let acked = |deposed: &&DeposedAck| {
            deposed.partition == partition
                && (deposed.base..deposed.end).contains(&record.offset)
                && (record.sent..record.resolved).contains(&deposed.event)
        };
        if let Some(deposed) = self.deposed.iter().find(acked) {
            let text =
                format!("{} acknowledged it in epoch {}, when another broker led already", deposed.node, deposed.epoch);
            let caused_by = (deposed.event, deposed.at);
            let step = if deposed.is_unclean { "after-unclean-election" } else { "by-deposed-leader" };
            return LossExplanation { step, caused_by, cause: deposed.successor, text };
        }
        let fold = ctx.world.partition(partition).filter(|_| record.offset >= 0);
        fold.and_then(|fold| explain_by_election(fold, record)).unwrap_or_else(|| {
            let no_event = (EventId::ROOT, 0);
            let (step, text) = if record.offset < 0 {
                ("never-stored", "no one waited for a broker to store it")
            } else {
                ("unexplained", "no election explains it")
            };
            LossExplanation { step, caused_by: no_event, cause: EventId::ROOT, text: text.to_owned() }
        })
    }
}

/// Explains a loss that is unrelated to a leader change; `None` if there is no such cause.
fn explain_without_election(ctx: &FinalContext, partition: Partition, record: &Record) -> Option<LossExplanation> {
    let error = || ctx.end.reads.iter().find(|read| read.partition == partition)?.error.clone();
    let recreated = ctx.world.partition(partition).and_then(|fold| fold.recreated);
    let (step, cause, text) = match (record.disposition, recreated.filter(|event| *event > record.resolved)) {
        (Disposition::RolledBack, _) => (
            "committed-then-aborted",
            EventId::ROOT,
            "its transaction was committed, and is aborted in the log".to_owned(),
        ),
        (Disposition::ExpiredEarly, _) => return Some(explain_early_expiry(ctx, partition, record)),
        (Disposition::Unreadable, _) => ("unreadable", EventId::ROOT, format!("the final read failed: {}", error()?)),
        (_, Some(event)) => (
            "after-metadata-loss",
            event,
            "the cluster lost the topic's metadata, and created it again empty".to_owned(),
        ),
        (_, None) => return None,
    };
    Some(LossExplanation { step, caused_by: (EventId::ROOT, 0), cause, text })
}

/// Explains the deletion of a record that had not been in the log for `retention.ms`.
fn explain_early_expiry(ctx: &FinalContext, partition: Partition, record: &Record) -> LossExplanation {
    let deletion = ctx.records.expirations.of(partition, record.offset);
    let text = match deletion.and_then(|it| Some((it, it.limit?))) {
        Some((it, limit)) if limit.is_age() => format!(
            "retention deleted it {:.0} s after it was sent, because its timestamp (message.timestamp.type={}) \
             was older than {limit} by the clock of {}",
            it.at.saturating_sub(record.sent_at) as f64 / 1e9,
            it.timestamp_type,
            it.broker
        ),
        Some((_, limit)) => format!("retention deleted it, because its partition exceeded {limit}"),
        None => "the log start offset passed it, and no event names a retention limit".to_owned(),
    };
    let caused_by = deletion.map_or((EventId::ROOT, 0), |it| (it.event, it.at));
    LossExplanation { step: "by-retention", caused_by, cause: EventId::ROOT, text }
}

/// Explains a loss by an election whose leader lacked the record: the first one after the acknowledgement, or else the
/// last one while the acknowledgement was in flight.
fn explain_by_election(fold: &PartitionFold, record: &Record) -> Option<LossExplanation> {
    let mut terms_without_record =
        fold.terms.iter().filter(|term| term.event > record.sent && term.start <= record.offset);
    let later = terms_without_record.clone().find(|term| term.event > record.resolved);
    // An unclean leader may have other records at that offset, so its log need not be shorter.
    let unclean = || fold.terms.iter().find(|term| term.event > record.sent && term.unclean);
    let term = later.or_else(unclean).or_else(|| terms_without_record.next_back())?;
    let loss = fold.replica(term.broker).and_then(|leader| leader.loss_of(record.offset, term.event));
    let loss = loss.filter(|loss| loss.event > record.sent);
    let step = match loss {
        _ if term.unclean => "after-unclean-election",
        Some(loss) => loss.cause.label(),
        None => "after-election",
    };
    let text = format!("broker {} leads epoch {} from offset {}", term.broker, term.epoch, term.start);
    let cause = loss.map_or(EventId::ROOT, |loss| loss.event);
    Some(LossExplanation { step, caused_by: (term.event, term.at), cause, text })
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        TestRun::new("lost-write")
    }

    #[test]
    fn only_acknowledged_records_must_be_readable() {
        new_run().sent(0).acked(0, 0).sent(1).failed(1).sent(2).outcome_unknown(2).read(&[(0, 0)]).assert_passes();
    }

    #[test]
    fn record_acknowledged_during_the_final_read_is_not_checked() {
        new_run().sent(0).verify().acked(0, 0).read(&[]).assert_vacuous();
        new_run().sent(0).acked(0, 0).verify().read(&[]).assert_violations(&["acked-all/unexplained"]);
    }

    #[test]
    fn record_missing_on_the_new_leader_is_lost_after_election() {
        let mut run = new_run();
        run.sent(0).produce(1, 1).acked(0, 0).crash(1).elect(2, &[2, 3]).read(&[]);
        run.assert_violations(&["acked-all/after-election"]);
    }

    #[test]
    fn topic_deletion_excuses_only_earlier_records() {
        let mut deleted = new_run();
        deleted.sent(0).commit(1).acked(0, 0).delete_topic().read(&[]).assert_vacuous();
        let mut recreated = new_run();
        recreated.sent(0).commit(1).acked(0, 0).recreate().sent(1).commit(1).acked(1, 0);
        recreated.read(&[(0, 1)]).assert_passes();
        recreated.read(&[]).assert_violations(&["acked-all/unexplained"]);
    }

    #[test]
    fn records_of_a_deleted_topic_are_not_lost_if_the_recreation_is_unreported() {
        let mut run = new_run();
        run.sent(0).commit(1).acked(0, 0).recreate_unreported(1).read(&[]).assert_vacuous();
        assert_eq!(run.summary().total.lost, 0);
    }

    #[test]
    fn failed_topic_deletion_excuses_no_loss() {
        let mut run = new_run();
        run.sent(0)
            .commit(1)
            .acked(0, 0)
            .fault("delete-topic", "email")
            .read(&[])
            .assert_violations(&["acked-all/unexplained"]);
    }

    #[test]
    fn loss_with_acks_one_has_its_own_signature_and_can_be_allowed() {
        let mut run = new_run();
        run.producer_acks(1).sent(0).produce(1, 1).acked(0, 0).crash(1).elect(2, &[2, 3]).read(&[]);
        run.assert_violations(&["acked-one/after-election"]);
        run.allow("lost-write/acked-one").assert_passes();
    }

    #[test]
    fn record_acknowledged_by_a_deposed_leader_is_reported() {
        let mut run = new_run();
        run.producer_acks(1)
            .decide(2, &[2, 3])
            .become_leader(2)
            .sent(0)
            .produce(1, 1)
            .produce_acked_by_one(1, 0)
            .acked(0, 0);
        run.read(&[]).assert_violations(&["acked-one/by-deposed-leader"]);
    }

    #[test]
    fn loss_to_an_unclean_leader_with_a_longer_log_is_explained_by_its_election() {
        let mut run = new_run();
        run.isr(1, &[1]).produce(1, 2).crash(1).elect_unclean(2).sent(0).produce(2, 1).hw(2, 1).acked(0, 0);
        run.crash(2).restart(1, 2).elect_unclean(1).read(&[]);
        run.assert_violations(&["acked-all/after-unclean-election"]);
    }

    #[test]
    fn power_loss_truncation_and_unclean_election_have_different_signatures() {
        let mut power = new_run();
        power.sent(0).commit(1).acked(0, 0).power_loss(1).restart(1, 0).elect(1, &[1]).read(&[]);
        power.assert_violations(&["acked-all/after-power-loss"]);
        let mut truncated = new_run();
        truncated.sent(0).commit(1).acked(0, 0).crash(1).truncate(2, 0).elect(2, &[2]).read(&[]);
        truncated.assert_violations(&["acked-all/after-truncation"]);
        let mut unclean = new_run();
        unclean.isr(1, &[1]).sent(0).produce(1, 1).hw(1, 1).acked(0, 0).crash(1).elect_unclean(2).read(&[]);
        unclean.assert_violations(&["acked-all/after-unclean-election"]);
    }

    #[test]
    fn election_before_the_append_is_not_blamed() {
        let mut run = new_run();
        run.sent(0).crash(1).elect(2, &[2]).produce(2, 1).acked(0, 0);
        run.power_loss(2).restart(2, 0).elect(2, &[2]).read(&[]).assert_violations(&["acked-all/after-power-loss"]);
    }

    #[test]
    fn retention_loses_a_record_only_if_it_was_not_due() {
        let deleted = || {
            let mut run = new_run();
            run.sent(0).commit(1).acked(0, 0).log_start(1, 1).read(&[]);
            run
        };
        deleted().enable_retention().assert_passes();
        assert_eq!(deleted().enable_retention().summary().total.lost, 0);
        // A broker's clock was wrong.
        deleted().assert_violations(&["acked-all/by-retention"]);
        assert_eq!(deleted().summary().total.lost, 1);
    }

    #[test]
    fn compaction_excuses_only_superseded_records_in_the_compacted_range() {
        let two_records = || {
            let mut run = new_run();
            run.enable_compaction().sent_with_key(0, 7).sent_with_key(1, 7).commit(1).commit(1).acked(0, 0).acked(1, 1);
            run
        };
        two_records().clean(1, 1).read(&[(1, 1)]).assert_passes();
        two_records().read(&[(1, 1)]).assert_violations(&["acked-all/unexplained"]);
        two_records().clean(1, 2).read(&[(0, 0)]).assert_violations(&["acked-all/unexplained"]);
    }

    #[test]
    fn missing_acks_zero_record_is_lost_unless_the_log_was_compacted() {
        let lost = |upto: i64| {
            let mut run = new_run();
            run.enable_compaction()
                .producer_acks(0)
                .sent_with_key(0, 7)
                .acked(0, -1)
                .sent_with_key(1, 7)
                .commit(1)
                .acked(1, -1);
            run.clean(1, upto).read(&[(0, 1)]);
            run
        };
        lost(0).assert_violations(&["acked-none/never-stored"]);
        assert_eq!(lost(0).summary().total.lost, 1);
        lost(1).assert_passes();
        assert_eq!(lost(1).summary().total.lost, 0);
    }

    #[test]
    fn record_that_the_leader_of_a_deleted_topic_acknowledges_is_deleted_with_it() {
        let is_lost = |leader| {
            let mut run = TestRun::new("lost-write");
            run.recreate_kraft().sent(0).produce(leader, 1).produce_acked(leader, 0).acked(0, 0).read(&[]);
            !run.findings().is_empty()
        };
        assert!(!is_lost(1));
        assert!(is_lost(2), "broker 2 leads the new topic");
    }
}
