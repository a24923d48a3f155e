//! Follows the input of a case through the steps of the programs, and chooses an input that succeeded for comparison.

use bytes::Bytes;

use crate::evidence::{Evidence, Trail};
use crate::fate::{Anomaly, Case, Overwrite};
use crate::history::FaultSpan;
use crate::item::Item;
use crate::matching::{Comparison, Group};

/// The number of inputs that succeeded among which one is chosen.
const CANDIDATES: usize = 8;
/// The number of characters at which an id or a row's text is cut.
const MAX_TEXT_CHARS: usize = 200;

/// The input of a case, and the nearest one that succeeded.
pub struct Example<'a> {
    pub anomaly: Anomaly,
    /// See [`Case::overwrite`].
    pub overwrite: Option<&'a Overwrite>,
    pub failed: FollowedInput<'a>,
    pub succeeded: Option<FollowedInput<'a>>,
}

/// One input with its steps.
pub struct FollowedInput<'a> {
    pub id: &'a Bytes,
    pub group: &'a Group<'a>,
    /// The input, or an output that has none.
    pub item: &'a Item,
    pub trail: Trail<'a>,
    /// Whether the id is in no other input.
    pub is_unique: bool,
    /// Whether later steps of the input may be missing.
    pub is_cut_off: bool,
    /// The time of the next input with the same id, in nanoseconds.
    pub until: u64,
}

impl<'a> Example<'a> {
    pub fn of(run: &'a Evidence<'a>, comparison: &'a Comparison<'a>, case: &'a Case<'a>) -> Example<'a> {
        let mut item = case.item;
        if case.anomaly == Anomaly::Duplicate {
            let earlier = comparison.groups[&case.id].required().filter(|input| input.stored <= case.item.stored);
            item = earlier.last().unwrap_or(item);
        }
        let failed = FollowedInput::new(run, comparison, &case.id, item);
        let succeeded = choose_success(run, comparison, &failed);
        Example { anomaly: case.anomaly, overwrite: case.overwrite.as_ref(), failed, succeeded }
    }
}

impl<'a> FollowedInput<'a> {
    fn new(run: &'a Evidence<'a>, comparison: &'a Comparison<'a>, id: &'a Bytes, item: &'a Item) -> FollowedInput<'a> {
        let group = &comparison.groups[id];
        let is_shared = group.required().count() > 1;
        let mut window = 0..u64::MAX;
        if is_shared && !item.location.is_row() {
            let next = group.required().find(|input| input.stored > item.stored);
            window = item.stored.at..next.map_or(u64::MAX, |next| next.stored.at);
        }
        // An input with several ids is in several groups.
        let is_own = |input: &Item| group.inputs.iter().any(|own| std::ptr::eq(*own, input));
        let mut all_inputs = comparison.groups.values().flat_map(|group| &group.inputs);
        let is_unique = !is_shared && !all_inputs.any(|input| !is_own(input) && run.id(id).is_in_key_or_value(input));
        let until = window.end;
        let trail = run.follow(comparison, id, window);
        let is_cut_off = run.log.is_full() || trail.is_cut_off();
        FollowedInput { id, group, item, trail, is_unique, is_cut_off, until }
    }

    /// The id for a reader.
    pub fn label(&self) -> String {
        shorten(&String::from_utf8_lossy(self.id))
    }
}

/// Cuts a long text, and marks the cut.
pub fn shorten(text: &str) -> String {
    strings::shorten(text, MAX_TEXT_CHARS, "...")
}

/// Prefers an input with the same requests before its acknowledgement. Inputs of another kind may take another way through the
/// service, on which the acknowledgement comes at another place.
fn choose_success<'a>(
    run: &'a Evidence<'a>,
    comparison: &'a Comparison<'a>,
    failed: &FollowedInput<'a>,
) -> Option<FollowedInput<'a>> {
    let nearest = nearest_successes(comparison, failed, run.faults);
    let mut candidates = nearest.into_iter().map(|(id, input)| FollowedInput::new(run, comparison, id, input));
    let first = candidates.next()?;
    let requests = failed.trail.until_acknowledgement();
    if requests.is_none() || first.trail.until_acknowledgement() == requests {
        return Some(first);
    }
    candidates.find(|other| other.trail.until_acknowledgement() == requests).or(Some(first))
}

/// Finds a few inputs with as many outputs as inputs: the latest earlier ones, and then the first later ones. Those that met no fault
/// come first, since they show the usual steps.
fn nearest_successes<'a>(
    comparison: &'a Comparison<'a>,
    failed: &FollowedInput<'_>,
    faults: &[FaultSpan],
) -> Vec<(&'a Bytes, &'a Item)> {
    let mut inputs = Vec::new();
    for (id, group) in &comparison.groups {
        if id != failed.id && group.outputs.len() == group.required().count() {
            inputs.extend(group.required().map(|input| (id, group, input)));
        }
    }
    let own = failed.item.stored;
    inputs.sort_by_cached_key(|(_, group, input)| {
        let output = group.outputs.iter().find(|output| !output.location.is_row() && output.stored >= input.stored);
        let times = input.stored.at..=output.unwrap_or(input).stored.at;
        let has_fault = faults.iter().any(|fault| fault.overlaps(&times));
        (has_fault, input.stored > own, input.stored.event.0.abs_diff(own.event.0))
    });
    inputs.into_iter().take(CANDIDATES).map(|(id, _, input)| (id, input)).collect()
}
