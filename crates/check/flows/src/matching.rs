//! Groups a flow's items by id, and sets aside those that it does not compare. Each output has one role, and the counts add up.

use std::collections::BTreeSet;

use bytes::Bytes;
use plan::Flow;

use crate::compare::{Comparison, Entry, Group};
use crate::item::{End, Item, Progress};
use crate::part::{IdReader, NoId, Selection, without_trailing_zeros};
use crate::unmatched::{self, Unmatched};
use crate::{initial, repeats, values};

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
        let Split { selected, excluded, mut unreadable } =
            split(&Selection::new(&flow.filters), inputs.items.iter().map(|input| (input, &readers[0])));
        let (ends, kind) = (|| outputs.iter().zip(&readers[1..]), Selection::new(&flow.output_filters));
        let of_kind = |items: fn(&'a End) -> &'a [Item]| {
            split(&kind, ends().flat_map(|(end, reader)| items(end).iter().map(move |item| (item, reader))))
        };
        let Split { selected: mut entries, unreadable: mut unreadable_outputs, .. } = of_kind(|end| &end.items);
        let initial = Comparison::new(&[], &of_kind(|end| &end.initial).selected);
        sorted::sort_by_key(&mut entries, |(output, _)| output.stored);

        let mut comparison = Comparison::new(&selected, &entries);
        let (total, repeats) = (output_count(&comparison), repeats::merge(&mut comparison, inputs, flow.per));
        let aside = set_outputs_aside(&mut comparison, flow, entries.len(), &initial, other_inputs);
        let SetAside { of_other_flows, of_other_kinds, initial_rows, initial_rows_without_id } = aside;
        let uncompared = of_other_flows + of_other_kinds + initial_rows + initial_rows_without_id;
        assert_eq!(total, output_count(&comparison) + uncompared, "each output of {} has one role", flow.name());

        // Neither a request without a response nor a row of `init` needs an id.
        let is_initial = |input: &Item| input.location.is_row() && input.progress == Progress::Optional;
        comparison.inputs_without_id.retain(|((input, _), reason)| *reason != NoId::NoResponse && !is_initial(input));
        comparison.inputs_without_id.append(&mut unreadable);
        comparison.outputs_without_id.append(&mut unreadable_outputs);

        let excluded_ids: BTreeSet<Bytes> = Comparison::new(&excluded, &[]).groups.into_keys().collect();
        let unknown = comparison.groups.iter().filter(|(id, it)| it.inputs.is_empty() && !excluded_ids.contains(*id));
        let unknown_ids = unknown.count();
        let unmatched = unmatched::explain(unknown_ids, flow, inputs, &selected, &comparison);
        let refused = ends().flat_map(|(end, id)| end.refused.iter().map(move |(it, status)| ((it, id), *status)));
        let uncounted = Uncounted { repeats, initial_rows, refused: refused.collect(), unknown_ids, unmatched };
        Matching { selected, excluded, excluded_ids, outputs: entries, comparison, uncounted }
    }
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

fn output_count(comparison: &Comparison<'_>) -> usize {
    comparison.groups.values().map(Group::output_count).sum::<usize>() + comparison.outputs_without_id.len()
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
    let of_other_flows = comparison.groups.extract_if(.., is_of_other_flow).map(|(_, it)| it.outputs.len()).sum();
    let (unneeded, initial_rows_without_id) = initial::remove_outputs(comparison, initial);
    let initial_rows = unneeded + values::separate(comparison, &flow.values, initial);
    // An output without the pattern is of another kind, such as a mail on another subject, unless all are.
    let has_any_id = comparison.outputs_without_id.len() < count;
    let other_kinds =
        comparison.outputs_without_id.extract_if(.., |(_, reason)| has_any_id && *reason == NoId::NoMatch);
    SetAside { of_other_flows, of_other_kinds: other_kinds.count(), initial_rows, initial_rows_without_id }
}
