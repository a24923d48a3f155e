//! Builds the headline above the panels: the result, and the fault that its explanation names.

use figures::outcome::describe_check;
use results::explanation::StepKind;
use trace::{EventId, EventKind};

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
        let violation = model.leading_violation().map(|position| outline.violations[position].index);
        let fault = causing_fault(model);
        Story { sentence: sentence(model), violation, fault: fault.map(|index| (index, describe_fault(model, index))) }
    }
}

fn sentence(model: &Model) -> String {
    match (model.outcome(), model.outline().violations.iter().min_by_key(|violation| violation.expected)) {
        _ if model.is_empty() => "The trace holds no events.".into(),
        _ if let Some(failure) = model.failure() => failure.headline(),
        (Some(outcome), _) => outcome.headline(model.system()),
        (None, Some(violation)) => format!("The {}.", describe_check(violation.oracle.as_str(), violation.expected)),
        // Violations found later are missing from the file.
        (None, None) if model.problem().is_some() => "The trace is cut off, and shows no violation up to there.".into(),
        (None, None) => "The trace shows no violation; without a verdict, losses are unknown.".into(),
    }
}

/// The start of the last fault that further runs have shown to matter.
fn causing_fault(model: &Model) -> Option<usize> {
    let steps = model.explanation()?.steps.iter().filter(|step| step.kind == StepKind::Fault);
    let mut indexes = steps.filter_map(|step| model.index_of(EventId(step.event?)));
    indexes.rfind(|index| matches!(model.events()[*index].kind, EventKind::FaultBegan { .. }))
}

fn describe_fault(model: &Model, index: usize) -> String {
    let event = &model.events()[index];
    match &event.kind {
        EventKind::FaultBegan { fault, kind, target } => {
            format!("{kind} {target} at {} ({fault})", format_time(event.at))
        }
        _ => model.describe(event),
    }
}
