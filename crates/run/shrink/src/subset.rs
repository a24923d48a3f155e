//! Builds the plans that have only some of a run's faults, and differ from that run as little as possible.

use plan::fault::ParameterValue;
use plan::keys::Section;
use plan::{Condition, Duration, Fault, FaultKind, Plan, Reseed, Selector, Takes, Target, Trigger};
use state::story::FiredFault;

use crate::reductions::candidate_with;

/// A fault of the plan, and what the run made of it.
#[derive(Clone, Copy)]
pub struct RunFault<'a> {
    pub written: &'a Fault,
    /// `None` if the run has no story.
    pub fired: Option<&'a FiredFault>,
}

/// The way in which a fault finds its nodes once the run differs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Nodes {
    /// By its selectors. Another broker may then have the role.
    Selected,
    /// The fault hits the nodes that it hit in the run.
    Pinned,
}

/// The plan with the faults at the indexes `kept`. Up to the first missing one they stay as written, so that the past repeats.
/// With `reseed`, all random numbers change from the first fault on.
pub fn plan_with(plan: &Plan, faults: &[RunFault<'_>], kept: &[usize], nodes: Nodes, reseed: Option<u64>) -> Plan {
    let chaos_start = plan.phases.chaos_starts().nanos();
    let is_kept = |id: &str| kept.iter().any(|index| faults[*index].written.id == id);
    let names_removed_fault = |condition: &Condition| {
        let is_removed = |name: &str| plan.faults.iter().any(|fault| fault.id == name) && !is_kept(name);
        let comparisons = condition.comparisons();
        comparisons
            .iter()
            .any(|it| matches!(&it.target, Target::Name(name) if it.function.name == "done" && is_removed(name)))
    };
    let mut rest = Vec::new();
    for written in &plan.faults {
        let Some(position) = kept.iter().position(|index| faults[*index].written.id == written.id) else { continue };
        let mut fault = written.clone();
        let is_past = kept[position] == position && reseed.is_none();
        // A step of a program has no fixed time, and gives the fault its peer.
        if !is_past
            && written.step.is_none()
            && let Some(fired) = faults[kept[position]].fired
        {
            // A time cannot stand for the moment between two events.
            let is_at_event = matches!(&fault.trigger, Trigger::When { condition, .. } if condition.counts_events() && !names_removed_fault(condition));
            if !is_at_event {
                fault.trigger = Trigger::At(Duration::from_nanos(fired.at - chaos_start));
            }
            fault.max_down = None;
            if nodes == Nodes::Pinned {
                fault.kind = with_nodes(&fault.kind, &fired.sides);
            }
        }
        rest.push(fault);
    }
    let first = kept.first().and_then(|index| faults[*index].fired);
    let changed = candidate_with(plan, |plan| {
        plan.faults = rest;
        plan.notes
            .retain(|it| !matches!(&it.trigger, Trigger::When { condition, .. } if names_removed_fault(condition)));
        plan.expect.never.retain(|condition| !names_removed_fault(condition));
        plan.expect.eventually.retain(|it| !names_removed_fault(&it.that));
        if let Some(seed) = reseed {
            let millis = first.map_or(0, |fault| (fault.at - chaos_start) / 1_000_000);
            add_reseed(plan, Duration::from_millis(millis.saturating_sub(1)), seed);
        }
    });
    changed.unwrap_or_else(|| plan.clone())
}

fn add_reseed(plan: &mut Plan, at: Duration, seed: u64) {
    let index = plan.reseeds.partition_point(|reseed| reseed.at < at);
    // A later reseed of the plan would return to the same numbers.
    plan.reseeds[index..].iter_mut().for_each(|later| later.seed ^= seed);
    plan.reseeds.insert(index, Reseed { at, seed, ..Reseed::blank() });
}

/// Replaces the first selectors by these nodes.
fn with_nodes(kind: &FaultKind, sides: &[Vec<String>]) -> FaultKind {
    let parameters = kind.fault_type().form().parameters;
    let selectors = parameters.iter().filter(|parameter| parameter.takes == Takes::Selector);
    let mut values: std::collections::BTreeMap<_, _> = kind.values().into_iter().collect();
    for (parameter, nodes) in selectors.zip(sides) {
        let selector = match nodes.as_slice() {
            [only] => Selector::Node(only.clone()),
            several => Selector::List(several.iter().cloned().map(Selector::Node).collect()),
        };
        values.insert(parameter.name, ParameterValue::Selector(selector));
    }
    FaultKind::from_values(kind.fault_type(), values).expect("the values are those of this kind")
}
