//! Matches the items of one flow. Each output has one role, and the counts add up.

use std::collections::BTreeSet;

use bytes::Bytes;
use plan::Flow;

use super::comparison::{Comparison, Entry, Group};
use super::unmatched::{self, Unmatched};
use super::{aggregates, initial, repeats, values};
use crate::ids::{IdReader, NoId, Selection, without_trailing_zeros};
use crate::item::{End, Item, Progress};

/// The items of a flow.
pub struct Matching<'a> {
    /// The inputs that `where` selects.
    pub selected: Vec<Entry<'a>>,
    /// The other inputs.
    pub excluded: Vec<Entry<'a>>,
    pub excluded_ids: BTreeSet<Bytes>,
    /// The outputs that `where_output` selects, oldest first.
    pub outputs: Vec<Entry<'a>>,
    pub comparison: Comparison<'a>,
    pub uncounted: Uncounted<'a>,
}

/// The items that a flow does not compare one by one.
pub struct Uncounted<'a> {
    /// The inputs that count as one with an earlier input.
    pub repeats: usize,
    /// See [`End::other_traffic`].
    pub other_traffic: usize,
    /// The rows of a server's `init` among the outputs.
    pub initial_rows: usize,
    /// The requests that stubs refused, with their statuses.
    pub refused: Vec<(Entry<'a>, u16)>,
    /// The number of ids that only outputs have.
    pub unknown_ids: usize,
    /// The explanation of those ids.
    pub unmatched: Unmatched,
}

/// The numbers of outputs that are not compared, by the reason. An output with several ids counts once for each.
struct SetAside {
    of_other_flows: usize,
    of_other_kinds: usize,
    initial_rows: usize,
    initial_rows_without_id: usize,
}

impl SetAside {
    fn total(&self) -> usize {
        self.of_other_flows + self.of_other_kinds + self.initial_rows + self.initial_rows_without_id
    }
}

impl<'a> Matching<'a> {
    /// `readers` has the reader of the inputs, and then one for each of `outputs`. `other_inputs` has the ids that other flows lead to
    /// the same destinations.
    pub fn new(
        flow: &'a Flow,
        inputs: &'a End,
        outputs: &'a [End],
        readers: &'a [IdReader],
        other_inputs: &BTreeSet<Bytes>,
    ) -> Matching<'a> {
        let input_entries = inputs.items.iter().map(|input| (input, &readers[0]));
        let Split { selected, excluded, unreadable } = split(&Selection::new(&flow.filters), input_entries);
        let output_selection = Selection::new(&flow.output_filters);
        let mut all_outputs = split(&output_selection, entries(outputs, &readers[1..], |end| &end.items));
        sorted::sort_by_key(&mut all_outputs.selected, |(output, _)| output.stored);
        let initial_rows = split(&output_selection, entries(outputs, &readers[1..], |end| &end.initial));
        let initial = Comparison::new(&[], &initial_rows.selected);

        let mut comparison = Comparison::new(&selected, &all_outputs.selected);
        let total = comparison.output_count();
        let repeats = repeats::merge(&mut comparison, inputs, flow.per);
        let mut initial_rows = 0;
        if flow.is_aggregate() {
            comparison.outputs_without_id.retain(|(_, reason)| *reason != NoId::NoMatch);
            // A service may count an odd input with any amount.
            aggregates::apply(&mut comparison, flow, &initial, !inputs.lacks_odd_inputs);
        } else {
            let aside = set_outputs_aside(&mut comparison, flow, all_outputs.selected.len(), &initial, other_inputs);
            assert_eq!(total, comparison.output_count() + aside.total(), "each output of {} has one role", flow.name());
            initial_rows = aside.initial_rows;
        }

        comparison.inputs_without_id.retain(|((input, _), reason)| needs_id(input, *reason));
        comparison.inputs_without_id.extend(unreadable);
        comparison.outputs_without_id.extend(all_outputs.unreadable);

        let excluded_ids: BTreeSet<Bytes> = Comparison::new(&excluded, &[]).groups.into_keys().collect();
        let is_unknown = |id: &Bytes, group: &Group| group.inputs.is_empty() && !excluded_ids.contains(id);
        let unknown_ids = comparison.groups.iter().filter(|(id, group)| is_unknown(id, group)).count();
        let uncounted = Uncounted {
            repeats,
            other_traffic: inputs.other_traffic.len(),
            initial_rows,
            refused: refused_requests(outputs, &readers[1..]),
            unknown_ids,
            unmatched: unmatched::explain(unknown_ids, flow, inputs, &selected, &comparison),
        };
        Matching { selected, excluded, excluded_ids, outputs: all_outputs.selected, comparison, uncounted }
    }
}

/// Neither a request without a response nor a row of `init` needs an id.
fn needs_id(input: &Item, reason: NoId) -> bool {
    let is_initial_row = input.location.is_row() && input.progress == Progress::Optional;
    reason != NoId::NoResponse && !is_initial_row
}

/// Some items of each end, with that end's reader.
fn entries<'a>(
    ends: &'a [End],
    readers: &'a [IdReader],
    items: fn(&'a End) -> &'a [Item],
) -> impl Iterator<Item = Entry<'a>> {
    ends.iter().zip(readers).flat_map(move |(end, reader)| items(end).iter().map(move |item| (item, reader)))
}

fn refused_requests<'a>(ends: &'a [End], readers: &'a [IdReader]) -> Vec<(Entry<'a>, u16)> {
    let mut refused = Vec::new();
    for (end, reader) in ends.iter().zip(readers) {
        refused.extend(end.refused.iter().map(|(request, status)| ((request, reader), *status)));
    }
    refused
}

/// Items by the result of a filter.
#[derive(Default)]
struct Split<'a> {
    selected: Vec<Entry<'a>>,
    excluded: Vec<Entry<'a>>,
    /// The items that the filter cannot read.
    unreadable: Vec<(Entry<'a>, NoId)>,
}

fn split<'a>(selection: &Selection<'_>, entries: impl Iterator<Item = Entry<'a>>) -> Split<'a> {
    let mut split = Split::default();
    for entry in entries {
        match selection.selects(entry.0) {
            Ok(true) => split.selected.push(entry),
            Ok(false) => split.excluded.push(entry),
            Err(reason) => split.unreadable.push((entry, reason)),
        }
    }
    split
}

/// `count` is the number of outputs, however many ids each has.
fn set_outputs_aside<'a>(
    comparison: &mut Comparison<'a>,
    flow: &'a Flow,
    count: usize,
    initial: &Comparison<'_>,
    other_inputs: &BTreeSet<Bytes>,
) -> SetAside {
    let is_of_other_flow = |id: &Bytes, group: &mut Group| {
        group.inputs.is_empty() && other_inputs.contains(&without_trailing_zeros(id.clone()))
    };
    let of_other_flows = comparison.groups.extract_if(.., is_of_other_flow).map(|(_, group)| group.outputs.len()).sum();
    let (unneeded, initial_rows_without_id) = initial::remove_outputs(comparison, initial);
    let initial_rows = unneeded + values::separate(comparison, &flow.values, initial);
    // An output without the pattern is of another kind, such as a mail on another subject, unless all are.
    let has_any_id = comparison.outputs_without_id.len() < count;
    let mut of_other_kinds = 0;
    if has_any_id {
        of_other_kinds = comparison.outputs_without_id.extract_if(.., |(_, reason)| *reason == NoId::NoMatch).count();
    }
    SetAside { of_other_flows, of_other_kinds, initial_rows, initial_rows_without_id }
}
