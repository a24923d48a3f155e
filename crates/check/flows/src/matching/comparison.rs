//! Groups inputs and outputs by id. Several inputs may share an id, so each id's counts are compared.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use plan::matching::ValueCheck;

use crate::ids::{IdReader, NoId, values};
use crate::item::{Item, Progress};

/// An item with the reader of its ids.
pub type Entry<'a> = (&'a Item, &'a IdReader);

/// The items of a flow, grouped by id. An item with several ids is in several groups, and counts once for each.
#[derive(Default)]
pub struct Comparison<'a> {
    pub groups: BTreeMap<Bytes, Group<'a>>,
    pub inputs_without_id: Vec<(Entry<'a>, NoId)>,
    pub outputs_without_id: Vec<(Entry<'a>, NoId)>,
}

/// The items with one id, oldest first.
#[derive(Default)]
pub struct Group<'a> {
    pub inputs: Vec<&'a Item>,
    /// The further inputs that count as one with those.
    pub repeats: Vec<&'a Item>,
    pub outputs: Vec<&'a Item>,
    /// The outputs that lack the flow's `values`, and so are not among the others.
    pub mismatches: Vec<Mismatch<'a>>,
    /// The first of the flow's `aggregates` that the inputs do not give.
    pub deviation: Option<Deviation<'a>>,
}

/// An output that fails a check of the flow's `values`.
pub struct Mismatch<'a> {
    pub output: &'a Item,
    /// Never empty.
    pub failed: Vec<&'a ValueCheck>,
    /// The value that the first check requires, if that depends on the input.
    pub expected: Option<Bytes>,
}

/// The value of an aggregate that its inputs do not give.
pub struct Deviation<'a> {
    pub check: &'a ValueCheck,
    /// `None` if no output has the field.
    pub found: Option<String>,
    pub expected: String,
}

impl<'a> Comparison<'a> {
    /// Both lists are ordered by time.
    pub fn new(inputs: &[Entry<'a>], outputs: &[Entry<'a>]) -> Comparison<'a> {
        let mut comparison = Comparison::default();
        for &(input, reader) in inputs {
            match reader.ids(input) {
                Ok(ids) => {
                    for id in ids {
                        comparison.groups.entry(id).or_default().inputs.push(input);
                    }
                }
                Err(reason) => comparison.inputs_without_id.push(((input, reader), reason)),
            }
        }
        for &(output, reader) in outputs {
            match reader.ids(output) {
                Ok(ids) => {
                    for id in ids {
                        comparison.groups.entry(id).or_default().outputs.push(output);
                    }
                }
                Err(reason) => comparison.outputs_without_id.push(((output, reader), reason)),
            }
        }
        comparison
    }

    /// The number of ids that both ends have.
    pub fn matched_ids(&self) -> usize {
        self.groups.values().filter(|group| !group.inputs.is_empty() && group.output_count() > 0).count()
    }

    /// The number of inputs that need an output.
    pub fn required_count(&self) -> usize {
        let with_id: usize = self.groups.values().map(|group| group.required().count()).sum();
        with_id + self.required_without_id()
    }

    /// The number of inputs that need an output and have no id.
    pub fn required_without_id(&self) -> usize {
        self.inputs_without_id.iter().filter(|((input, _), _)| input.progress != Progress::Optional).count()
    }

    /// The number of outputs, whatever their values.
    pub fn output_count(&self) -> usize {
        let with_id: usize = self.groups.values().map(Group::output_count).sum();
        with_id + self.outputs_without_id.len()
    }

    /// The contents of the rows that fail a check of their values.
    pub fn mismatched_rows(&self) -> BTreeSet<Bytes> {
        let outputs = self.groups.values().flat_map(|group| &group.mismatches).map(|mismatch| mismatch.output);
        outputs.filter(|output| output.location.is_row()).filter_map(|row| row.value.clone()).collect()
    }
}

impl<'a> Group<'a> {
    /// The inputs that need an output.
    pub fn required(&self) -> impl Iterator<Item = &'a Item> {
        self.inputs.iter().copied().filter(|input| input.progress != Progress::Optional)
    }

    /// The number of outputs, whatever their values.
    pub fn output_count(&self) -> usize {
        self.outputs.len() + self.mismatches.len()
    }

    /// The number of required inputs that have an output. An output with other values spoils one.
    pub fn done_count(&self) -> usize {
        let required = self.required().count();
        let is_spoiled = required > 0 && self.outputs.len() >= required && !self.mismatches.is_empty();
        required.min(self.outputs.len()) - usize::from(is_spoiled)
    }
}

impl Mismatch<'_> {
    /// Whether the output is a row that only lacks its final state, and has no wrong amount or copy.
    pub fn is_unfinished_row(&self) -> bool {
        let is_state = |check: &ValueCheck| matches!(check, ValueCheck::Passes(filter) if filter.numbers.is_empty());
        let is_absent = |check: &ValueCheck| values(self.output, check.field()).is_empty();
        let is_aggregate = matches!(self.failed[0], ValueCheck::Aggregate(..));
        self.output.location.is_row()
            && !is_aggregate
            && self.failed.iter().all(|check| is_state(check) || is_absent(check))
    }
}
