//! Chooses the rows of the picture of a failure: the steps of an input, or else the lines of the story before the violation.

use figures::story::Kind;
use figures::text::format_time;
use outcome::ViolationRecord;
use outcome::causes::{Action, Cause, DifferenceKind, DifferenceRow, Mark};
use state::story::{Statement, Story, StoryLine};

use super::{Line, Step, StepKind};

/// The number of faults, and also that of changes, which are shown before a violation.
const MAX_STORY_LINES: usize = 3;

pub fn of_cause(cause: &Cause) -> Vec<Step> {
    let rows = &cause.difference.rows;
    let mut steps: Vec<Step> =
        rows.iter().map(|row| of_row(row, row.mark.and_then(|it| cause.marks.get(it)))).collect();
    // The place at which a service waits has no row, and older builds did not link rows to marks.
    for (index, mark) in cause.marks.iter().enumerate() {
        let Some(code) = line_of(mark, StepKind::Failed) else { continue };
        if rows.iter().all(|row| row.mark != Some(index)) {
            let is_wait = mark.action == Action::Wait;
            let text = if is_wait { mark.service.clone() } else { format!("{}: {}", mark.service, mark.step) };
            let kind = if is_wait { StepKind::Failed } else { StepKind::Unusual };
            steps.push(Step { kind, text, remark: mark.result.clone(), code: Some(code), ..Step::default() });
        }
    }
    steps
}

fn of_row(row: &DifferenceRow, mark: Option<&Mark>) -> Step {
    let (kind, remark) = match row.kind {
        DifferenceKind::Decisive => (StepKind::Failed, row.remark.as_str()),
        DifferenceKind::Fault => (StepKind::Fault, row.remark.as_str()),
        DifferenceKind::Absent => (StepKind::Unusual, "missing"),
        DifferenceKind::Added => (StepKind::Unusual, row.remark.as_str()),
        _ => (StepKind::Usual, ""),
    };
    match mark {
        Some(mark) => Step {
            kind: kind.max(StepKind::Unusual),
            text: row.label.clone(),
            remark: mark.result.clone(),
            code: line_of(mark, kind),
            ..Step::default()
        },
        None => Step { kind, text: row.label.clone(), remark: remark.to_owned(), ..Step::default() },
    }
}

/// A guess is worth a line only for the step that failed.
fn line_of(mark: &Mark, kind: StepKind) -> Option<Line> {
    let code = mark.code.as_ref()?;
    if code.is_guess && kind != StepKind::Failed {
        return None;
    }
    let note = if code.is_guess { "a guess" } else { "" };
    Some(Line { source: code.stacks.first()?.first()?.clone(), note: note.to_owned() })
}

/// The last faults before a violation, and the last changes after the first of them.
pub fn of_story(story: &Story, violation: &ViolationRecord) -> Vec<Step> {
    let lines = figures::story::lines(story);
    let is_violation = |line: &StoryLine| matches!(&line.statement, Statement::Violation { oracle, .. } if *oracle == violation.oracle);
    let Some(end) = lines.iter().position(is_violation) else { return Vec::new() };
    let is_fault = |index: &usize| matches!(lines[*index].statement, Statement::FaultBegan(_));
    let mut chosen: Vec<usize> = (0..end).rev().filter(is_fault).take(MAX_STORY_LINES).collect();
    let latest_fault = chosen.first().copied().unwrap_or(0);
    let is_change = |index: &usize| Kind::of(&lines[*index].statement) == Kind::Change;
    chosen.extend((latest_fault..end).filter(is_change).take(MAX_STORY_LINES));
    chosen.sort_unstable();
    let step = |index: usize, kind, text| Step {
        kind,
        text,
        remark: format!("at {}", format_time(lines[index].at)),
        at: Some(lines[index].at),
        ..Step::default()
    };
    let mut steps = Vec::new();
    for index in chosen {
        steps.push(match &lines[index].statement {
            Statement::FaultBegan(fault) => {
                step(index, StepKind::Fault, format!("fault: {}{}", fault.action, fault.roles))
            }
            change => step(index, StepKind::Unusual, change.text()),
        });
    }
    steps.push(step(end, StepKind::Failed, format!("the check `{}` fails", violation.oracle)));
    steps
}
