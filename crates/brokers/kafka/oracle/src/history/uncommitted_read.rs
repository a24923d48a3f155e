//! `aborted-read` and `precommitted-read`: report a `read_committed` consumer that polls a record of an aborted or open
//! transaction. `aborted-read` also reports a service that processes aborted records under Kafka's default,
//! `read_uncommitted`.
//!
//! Sources: Adya's G1a; Jepsen's Kafka workload; KIP-98 (the default of `isolation.level`).
//! Legal: with `read_uncommitted`, polling aborted records, and processing records that are committed later.
//! Not checked: records that are no longer in any log.

use judge::{Findings, Traffic, ViolationDraft};
use trace::{EventId, EventKind, Name, Partition};

use crate::fold::TransactionStatus;
use crate::judge::{EventContext, FinalContext, Oracle};
use crate::sparse::Table;

/// The offset, event and time of a processed record.
type ProcessedRecord = (i64, EventId, u64);

#[derive(Default)]
pub(crate) struct AbortedRead {
    /// The transactional records that `read_uncommitted` consumers processed, by consumer and partition.
    processed: Table<(Name, Partition), Vec<ProcessedRecord>>,
}

impl Oracle for AbortedRead {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        matches!(traffic, Traffic::Polled | Traffic::Processed)
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        check(ctx, TransactionStatus::Aborted, ("aborted", "whose transaction was aborted"), findings);
        let event = ctx.event;
        let EventKind::RecordProcessed { partition, producer, .. } = &event.kind else { return };
        let spec = |name: &Name| ctx.context.clients.get(name);
        if spec(producer).is_some_and(|it| it.transactional) && spec(&event.node).is_some_and(|it| !it.read_committed) {
            let processed = ctx.range.records().map(|(id, offset, _)| (offset, id, event.at));
            self.processed.entry((event.node, *partition)).or_default().extend(processed);
        }
    }

    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        for ((reader, partition), processed) in &self.processed {
            findings.count_check();
            let mut aborted = processed.iter().filter(|(offset, ..)| {
                ctx.world.transaction_status(*partition, *offset) == Some(TransactionStatus::Aborted)
            });
            let Some((first, event, at)) = aborted.next() else { continue };
            let count = aborted.count() as u64 + 1;
            let summary = format!(
                "{partition}: {reader} did its work for {count} records whose transactions were aborted, the first one at offset {first}: its \
                 isolation.level is read_uncommitted"
            );
            let draft = ViolationDraft::at_end(ctx.end, Some(*partition), "aborted/processed", summary);
            findings.raise(draft.caused_by(*event, *at).with_count(count));
        }
    }
}

#[derive(Default)]
pub(crate) struct PrecommittedRead;

impl Oracle for PrecommittedRead {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Polled
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        check(ctx, TransactionStatus::Open, ("open", "whose transaction has not ended"), findings);
    }
}

fn check(ctx: &EventContext, forbidden: TransactionStatus, (kind, text): (&str, &str), findings: &mut Findings) {
    let EventKind::RecordPolled { partition, producer, .. } = &ctx.event.kind else { return };
    let reader = ctx.event.node;
    if !ctx.context.clients.get(&reader).is_some_and(|spec| spec.read_committed) {
        return;
    }
    for (event, offset, sequence) in ctx.range.records() {
        let Some(status) = ctx.world.transaction_status(*partition, offset) else { continue };
        findings.count_check();
        if status == forbidden {
            let summary =
                format!("{partition}: {reader} polled {producer}'s record {sequence} at offset {offset}, {text}");
            findings.raise(ViolationDraft::at(ctx.event, Some(*partition), kind, summary).at_event(event));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    #[test]
    fn read_committed_poll_of_a_committed_record_passes() {
        let mut run = TestRun::with_transactions("aborted-read");
        run.add_to_transaction(&[0])
            .produce_in_transaction(1, 1)
            .replicate_all()
            .write_marker(true)
            .polled(0, 0)
            .assert_passes();
    }

    #[test]
    fn read_committed_poll_of_an_aborted_or_open_record_is_reported() {
        let new_run = |slug| {
            let mut run = TestRun::with_transactions(slug);
            run.add_to_transaction(&[0]).produce_in_transaction(1, 1).replicate_all();
            run
        };
        new_run("aborted-read").write_marker(false).polled(0, 0).assert_violations(&["aborted"]);
        new_run("precommitted-read").polled(0, 0).assert_violations(&["open"]);
        new_run("aborted-read").write_marker(false).use_read_uncommitted().polled(0, 0).assert_vacuous();
    }

    #[test]
    fn processing_an_aborted_record_under_read_uncommitted_is_reported() {
        let new_run = |committed| {
            let mut run = TestRun::with_transactions("aborted-read");
            run.use_read_uncommitted().add_to_transaction(&[0]).produce_in_transaction(1, 1).replicate_all();
            run.polled(0, 0).process("a", 0).write_marker(committed);
            run
        };
        new_run(true).assert_passes();
        new_run(false).assert_violations(&["aborted/processed"]);
    }
}
