//! O16: of each record that a processor's group has committed there is exactly one record among those that it wrote and that count; of
//! those that it has not committed there is none.
//!
//! From: KIP-98, KIP-129, KIP-447; KAFKA-8587 (a former owner commits after the next one has begun).
//! Legal: more than one, where the processor does not work in transactions (at least once); offsets behind which it started or was reset.
//! Not checked: what it makes of a record; topics that cannot be read to their end; what it commits while they are read.

use sorted::Map;
use trace::{Name, Partition};

use crate::ClientFacts;
use crate::finding::{Charge, Findings};
use crate::judge::{Ending, Oracle};
use crate::kafka::derived::Id;
use crate::kafka::fold::Fate;
use crate::kafka::records::Outcome;
use crate::sparse::Table;

#[derive(Default)]
pub(crate) struct ExactlyOnce;

/// A record that a group reads.
#[derive(Clone, Copy, Default)]
struct Input {
    /// At how many offsets below the committed one it stands.
    done: u32,
    /// At how many that were committed while the end-of-run checks read: those may have missed what was made of it.
    late: u32,
    /// At how many behind.
    open: u32,
    /// The last of them.
    offset: i64,
}

impl Oracle for ExactlyOnce {
    fn finish(&mut self, ending: &Ending, findings: &mut Findings) {
        let mut groups: Map<Name, &ClientFacts> = Map::new();
        for facts in ending.context.clients.values().filter(|facts| facts.output.is_some()) {
            groups.extend(facts.group.map(|group| (group, facts)));
        }
        for (group, facts) in groups {
            let Some(made) = made(ending, group, facts) else { continue };
            for read in ending.end.reads.iter().filter(|read| facts.topics.contains(&read.partition.topic)) {
                if read.error.is_none() && !ending.world.is_gone(read.partition) {
                    check(ending, read, (group, facts), &made, findings);
                }
            }
        }
    }
}

/// How many records that count a group's members have made of one.
#[derive(Clone, Copy, Default)]
struct Made {
    all: u32,
    /// Without those that were acknowledged while the end-of-run checks read: their transaction may end after the run.
    in_time: u32,
}

/// What the group's members have made of each record; none if that cannot be told.
fn made(ending: &Ending, group: Name, facts: &ClientFacts) -> Option<Table<Id, Made>> {
    let mut made: Table<Id, Made> = Table::default();
    for read in ending.end.reads.iter().filter(|read| Some(read.partition.topic) == facts.output) {
        if read.error.is_some()
            || ending.world.is_gone(read.partition)
            || ending.context.may_expire(read.partition.topic)
        {
            return None;
        }
        for (offset, producer, sequence) in &read.records {
            let counts = !matches!(ending.world.fate(read.partition, *offset), Some(Fate::Aborted | Fate::Open));
            if counts
                && ending.records.group_of(*producer) == Some(group)
                && let Some(parent) = ending.records.derived.parent((*producer, *sequence))
            {
                let record = ending.records.record(*producer, *sequence);
                let made = made.entry(parent).or_default();
                made.all += 1;
                made.in_time += u32::from(record.is_none_or(|record| record.outcome != Outcome::AckedLate));
            }
        }
    }
    Some(made)
}

fn inputs(ending: &Ending, read: &crate::FreshRead, (group, facts): (Name, &ClientFacts)) -> Table<Id, Input> {
    let reader = ending.records.readers.iter().position(|reader| reader.name == group);
    let place = ending.records.partitions.get_index_of(&read.partition);
    let committed = ending.records.committed(group, read.partition).map_or((0, 0), |it| (it.offset, it.late));
    let mut inputs: Table<Id, Input> = Table::default();
    for (offset, producer, sequence) in &read.records {
        let hidden = facts.read_committed && ending.world.fate(read.partition, *offset) == Some(Fate::Aborted);
        let skipped = reader
            .zip(place)
            .is_some_and(|(reader, place)| ending.records.skipped(reader, place as u32, *offset, None).is_some());
        if hidden || skipped {
            continue;
        }
        let input = inputs.entry((*producer, *sequence)).or_default();
        input.offset = *offset;
        match *offset {
            offset if offset < committed.0 => input.done += 1,
            offset if offset < committed.1 => input.late += 1,
            _ => input.open += 1,
        }
    }
    inputs
}

fn check(
    ending: &Ending,
    read: &crate::FreshRead,
    (group, facts): (Name, &ClientFacts),
    made: &Table<Id, Made>,
    findings: &mut Findings,
) {
    let mut wrong: Map<&str, (u64, Id, Input, u32)> = Map::new();
    for (id, input) in inputs(ending, read, (group, facts)) {
        findings.fact();
        let (done, most) = (input.done, input.done + input.late);
        let made = made.get(&id).copied().unwrap_or_default();
        let kind = match (most, input.open) {
            _ if made.all < done => "lost",
            _ if made.in_time <= most || !facts.transactional => continue,
            (0, 1..) => "offset-not-committed",
            _ => "twice",
        };
        wrong.entry(kind).or_insert((0, id, input, made.all)).0 += 1;
    }
    for (kind, (times, id, input, count)) in wrong {
        let charge = charge(ending, read.partition, (group, facts), kind, (times, id, input, count));
        findings.raise(charge);
    }
}

fn charge(
    ending: &Ending,
    partition: Partition,
    (group, facts): (Name, &ClientFacts),
    kind: &str,
    (times, (producer, sequence), input, count): (u64, Id, Input, u32),
) -> Charge {
    let topic = facts.output.map_or("its topic", |topic| topic.as_str());
    let more = if times > 1 { format!(" (and {} more like it)", times - 1) } else { String::new() };
    let which = format!("{producer}'s record {sequence} at offset {}{more}", input.offset);
    let summary = match kind {
        "lost" => format!("{partition}: group {group} committed {which}, and nothing that it made of it is in {topic}"),
        "twice" => {
            format!("{partition}: of {which} group {group} has written {count} records to {topic}, all of which count")
        }
        _ => format!(
            "{partition}: what group {group} made of {which} counts in {topic}, and the offset is not committed"
        ),
    };
    let record = ending.records.record(producer, sequence);
    let evidence = record.into_iter().flat_map(|record| [record.sent, record.resolved]);
    Charge::late(ending.end, Some(partition), kind, summary).proven_by(evidence).times(times)
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    #[test]
    fn what_is_committed_was_made_into_one_record() {
        Story::processing(true).makes(0, 0).commits("a", 1, 1).quiet();
        Story::processing(true).commits("a", 1, 1).fires(&["lost"]);
        Story::processing(false).commits("a", 1, 1).fires(&["lost"]);
    }

    #[test]
    fn a_record_made_twice_is_one_too_many_in_transactions_only() {
        Story::processing(true).makes(0, 0).makes(0, 1).commits("a", 1, 1).fires(&["twice"]);
        Story::processing(false).makes(0, 0).makes(0, 1).commits("a", 1, 1).quiet();
    }

    #[test]
    fn what_counts_without_its_offset_will_be_made_again() {
        Story::processing(true).makes(0, 0).fires(&["offset-not-committed"]);
        Story::processing(true).quiet();
    }

    #[test]
    fn a_processor_that_is_still_at_work_while_its_topics_are_read_loses_nothing_and_does_nothing_twice() {
        Story::processing(true).verify().commits("a", 1, 1).quiet();
        Story::processing(true).verify().makes(0, 0).quiet();
        Story::processing(true).verify().makes(0, 0).commits("a", 1, 1).quiet();
        Story::processing(true).commits("a", 1, 1).verify().fires(&["lost"]);
    }
}
