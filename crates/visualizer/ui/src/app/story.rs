//! Builds the headline above the panels: the first violation and the fault that caused it.

use trace::EventKind;

use crate::layout::format_time;
use crate::model::Model;

/// The headline of a trace.
#[derive(Clone, PartialEq, Debug)]
pub struct Story {
    /// The outcome in one sentence.
    pub sentence: String,
    /// The event index of the violation, or the failure of a program, that the sentence describes.
    pub violation: Option<usize>,
    /// The event index and description of the fault that caused the violation.
    pub fault: Option<(usize, String)>,
}

impl Story {
    /// Builds the headline for a trace.
    pub fn of(model: &Model) -> Story {
        let outline = model.outline();
        let mut problems =
            model.programs().problems.iter().map(|index| (*index as usize, &model.events()[*index as usize]));
        if let Some((index, event)) = problems.find(|(_, event)| matches!(event.kind, EventKind::ProgramFailed { .. }))
        {
            return Story { sentence: model.describe(event), violation: Some(index), fault: None };
        }
        let Some(violation) = outline.violations.first() else {
            let suffix = match model.plan() {
                Some(plan) if !plan.intent.is_empty() => format!(" The scenario's intent: {}", plan.intent),
                _ => String::new(),
            };
            let faults = outline.faults.len();
            let sentence = match (model.is_empty(), model.problem()) {
                (true, _) => "The trace holds no events.".into(),
                // Violations found later are missing from the file.
                (_, Some(_)) => {
                    format!("The trace is cut off; no violation up to there, {}.{suffix}", describe_fault_count(faults))
                }
                _ => format!("No oracle found a violation; {}.{suffix}", describe_fault_count(faults)),
            };
            return Story { sentence, violation: None, fault: None };
        };
        let fault = causing_fault(model, violation.index).map(|index| (index, describe_fault(model, index)));
        let expected = if violation.expected { " (the scenario expects it)" } else { "" };
        let sentence = format!("{} violated{expected}: {}.", violation.oracle, violation.summary.trim_end_matches('.'));
        Story { sentence, violation: Some(violation.index), fault }
    }
}

fn describe_fault_count(faults: usize) -> String {
    match faults {
        0 => "no fault was injected".into(),
        1 => "one fault was injected".into(),
        faults => format!("{faults} faults were injected"),
    }
}

/// Finds the latest fault on a violation's causal chain, or else the last fault that began before the violation.
fn causing_fault(model: &Model, violation: usize) -> Option<usize> {
    let is_fault_start = |index: &usize| matches!(model.events()[*index].kind, EventKind::FaultBegan { .. });
    let on_chain = model.why(violation).into_iter().filter(is_fault_start).max();
    let committed = model.outline().violations.iter().find(|item| item.index == violation)?.commits;
    let before = committed.unwrap_or(violation);
    let last_started_fault = || {
        let faults = model.outline().faults.iter();
        faults.filter(|fault| fault.index < before && fault.without_effect.is_none()).map(|fault| fault.index).max()
    };
    on_chain.or_else(last_started_fault)
}

fn describe_fault(model: &Model, index: usize) -> String {
    let event = &model.events()[index];
    match &event.kind {
        EventKind::FaultBegan { fault, kind, target } => {
            format!("{kind} {target} at {} ({fault})", format_time(event.at))
        }
        other => state::describe(other),
    }
}
