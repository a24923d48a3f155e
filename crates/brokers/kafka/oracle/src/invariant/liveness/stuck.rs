//! Finds the readers that cannot get past a record on which they fail.

use judge::{Context, Findings, ViolationDraft};
use trace::{Event, Name, Partition};

use crate::failures::Failure;
use crate::fold::World;
use crate::records::Records;

/// The partitions in which a reader has failed repeatedly on one record, or crashed on it, and must still process it.
pub(crate) fn stuck_partitions<'a>(
    world: &'a World,
    records: &'a Records,
    context: &'a Context,
) -> impl Iterator<Item = (Name, Partition, &'a Failure)> {
    let all = records.failures.latest.iter().map(|((reader, partition), failure)| (*reader, *partition, failure));
    all.filter(|(reader, partition, failure)| {
        let may_block = context.clients.iter().any(|(node, it)| it.may_block && it.group.unwrap_or(*node) == *reader);
        let is_in_log = world.partition(*partition).is_some_and(|fold| {
            fold.recreated < Some(failure.event) && fold.leader().is_none_or(|it| it.log.start <= failure.offset)
        });
        // The next process of a group that commits before processing starts behind the record.
        let is_passed = failure.node.is_none()
            && records.committed(*reader, *partition).is_some_and(|committed| committed.offset > failure.offset);
        may_block
            && (failure.attempts > 1 || failure.crashes > 0)
            && (is_in_log && !world.is_deleted(*partition) && !is_passed)
            && records.successes(*reader, failure.record) == 0
    })
}

/// Reports each stuck partition, and returns their readers.
pub(super) fn check(
    world: &World,
    records: &Records,
    context: &Context,
    event: &Event,
    findings: &mut Findings,
) -> Vec<Name> {
    let mut readers = Vec::new();
    for (reader, partition, failure) in stuck_partitions(world, records, context) {
        let (producer, sequence) = failure.record;
        let record = format!("{producer}'s record {sequence} at offset {}", failure.offset);
        let subject =
            if context.clients.contains_key(&reader) { reader.to_string() } else { format!("group {reader}") };
        let (kind, summary) = match failure.crashes {
            0 => (
                "poison-record",
                format!("{subject} is stuck on {record}: every attempt fails, and later records wait"),
            ),
            _ => (
                "crash-loop",
                format!("{subject} is in a crash loop: it crashes on {record}, and gets it again after a restart"),
            ),
        };
        let draft = ViolationDraft::at(event, Some(partition), kind, format!("{partition}: {summary}"));
        findings.raise(draft.with_evidence([failure.event]));
        readers.push(reader);
    }
    readers
}
