//! Chooses the rows of the picture of a program's failure: the steps of an input.

use outcome::causes::{Action, Cause, DifferenceKind, DifferenceRow, Mark};

use super::{Line, Step, StepKind};

pub fn of_cause(cause: &Cause) -> Vec<Step> {
    let rows = &cause.difference.rows;
    let mut steps: Vec<Step> =
        rows.iter().map(|row| of_row(row, row.mark.and_then(|it| cause.marks.get(it)))).collect();
    // The place at which a service waits has no row, and older builds did not link rows to marks.
    for (index, mark) in cause.marks.iter().enumerate() {
        let is_wait = mark.action == Action::Wait;
        let kind = if is_wait { StepKind::Failed } else { StepKind::Unusual };
        let Some(code) = line_of(mark, kind) else { continue };
        if rows.iter().all(|row| row.mark != Some(index)) {
            let text = if is_wait { mark.service.clone() } else { format!("{}: {}", mark.service, mark.step) };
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
