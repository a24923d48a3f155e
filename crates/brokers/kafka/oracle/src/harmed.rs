//! Lists the records that the tally and the fates count as harmed.

use judge::{Harm, HarmedRecord};
use trace::{Name, Subject};

use crate::fates::{self, Offsets};
use crate::judge::FinalContext;
use crate::records::Record;

pub(crate) fn list(ctx: &FinalContext) -> Vec<HarmedRecord> {
    let mut harmed = Vec::new();
    let mut offsets = Offsets::default();
    let mut add = |harm: Harm, (sender, sequence): (Name, u64), record: &Record| {
        let partition = ctx.records.partition(record.partition);
        let offset = offsets.find(ctx.end, partition, (sender, sequence)).unwrap_or(record.offset);
        let offset = u64::try_from(offset).ok();
        harmed.push(HarmedRecord { harm, place: Subject::Partition(partition), sender, sequence, offset });
    };
    for (sender, sequence, record) in ctx.records.iter() {
        if record.was_acked() && record.disposition.is_lost() {
            add(Harm::Lost, (sender, sequence), record);
        }
        if record.copies > 1 {
            add(Harm::Duplicated, (sender, sequence), record);
        }
        if record.out_of_order {
            add(Harm::Reordered, (sender, sequence), record);
        }
    }
    fates::compute(ctx, &mut |fate, reader, id, record| add(Harm::Fate { fate, reader: Some(reader) }, id, record));
    harmed
}
