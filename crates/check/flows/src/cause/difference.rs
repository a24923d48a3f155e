//! Aligns the steps of a failed input with those of one that succeeded, and folds the equal ones.

use judge::service_of;
use outcome::causes::{Action, DifferenceKind as Kind, DifferenceRow, Mark};
use similar::{Algorithm, DiffTag, capture_diff_slices};
use steps::Role;

use super::decisive::Decisive;
use super::diagnosis::Diagnosis;
use super::example::shorten;
use crate::evidence::{AFTERMATH, Evidence, Hop, Trail};
use crate::history::Change;
use crate::item::Stamp;

/// The number of rows, so that a finding fits a screen.
const MAX_ROWS: usize = 12;
/// The number of rows that are kept before the decisive one, if some are left out.
const ROWS_BEFORE: usize = 6;

/// A row before it is folded.
struct Aligned<'a> {
    kind: Kind,
    /// The failed input's step if it has one, and otherwise that of the other.
    hop: Option<&'a Hop<'a>>,
    label: String,
    remark: String,
    /// The time of the failed input's step, in nanoseconds.
    at: Option<u64>,
}

impl<'a> Aligned<'a> {
    fn of_step(kind: Kind, hop: &'a Hop<'a>, remark: String) -> Aligned<'a> {
        let at = if kind == Kind::Absent { None } else { Some(hop.logged.at) };
        Aligned { kind, hop: Some(hop), label: format!("{}: {}", hop.service(), hop.name()), remark, at }
    }

    /// Whether both inputs have the step, and it has no mark.
    fn is_plain(&self, marks: &[Mark]) -> bool {
        self.kind == Kind::Equal && self.hop.is_some_and(|hop| marks.iter().all(|mark| mark.position.0 != hop.index))
    }

    fn reads_like(&self, other: &Aligned<'_>) -> bool {
        self.kind == other.kind && self.label == other.label && self.remark == other.remark
    }
}

/// The steps that have `marks` are not folded.
pub fn rows<'a>(diagnosis: &Diagnosis<'a>, decisive: Option<&Decisive<'a>>, marks: &[Mark]) -> Vec<DifferenceRow> {
    let mut aligned = align(diagnosis);
    if let Some(decisive) = decisive
        && let Some(index) = position_of(&aligned, decisive.hop)
    {
        aligned[index].kind = Kind::Decisive;
        aligned[index].remark = decisive.result.clone();
    }
    add_faults(diagnosis, &mut aligned);
    let similar = aligned.chunk_by(|one, next| (one.is_plain(marks) && next.is_plain(marks)) || one.reads_like(next));
    keep_around_decisive(similar.map(|rows| fold(diagnosis.run, rows, marks)).collect())
}

fn requests<'a>(trail: &'a Trail<'a>) -> Vec<&'a Hop<'a>> {
    trail.hops().filter(|hop| !hop.role().is_response()).collect()
}

fn align<'a>(diagnosis: &Diagnosis<'a>) -> Vec<Aligned<'a>> {
    let usual = requests(diagnosis.usual);
    let failed = requests(diagnosis.trail);
    let keys = |hops: &[&'a Hop<'a>]| hops.iter().map(|hop| hop.key()).collect::<Vec<_>>();
    let mut rows = Vec::new();
    for operation in capture_diff_slices(Algorithm::Myers, &keys(&usual), &keys(&failed)) {
        let (tag, of_usual, of_failed) = operation.as_tag_tuple();
        for hop in &failed[of_failed] {
            let failure = diagnosis.failure_of(hop);
            let kind = if tag == DiffTag::Equal && failure.is_none() { Kind::Equal } else { Kind::Added };
            let is_repeat = kind == Kind::Added
                && hop.role() == Role::Input
                && diagnosis.trail.hops_like(hop).any(|it| it.index < hop.index);
            let remark = failure.unwrap_or_else(|| if is_repeat { "again" } else { "" }.to_owned());
            rows.push(Aligned::of_step(kind, hop, remark));
        }
        if tag != DiffTag::Equal {
            rows.extend(usual[of_usual].iter().map(|hop| Aligned::of_step(Kind::Absent, hop, String::new())));
        }
    }
    rows
}

/// The row of this step, or else the first of a step like it.
fn position_of<'a>(rows: &[Aligned<'a>], step: &Hop<'a>) -> Option<usize> {
    let own = rows.iter().position(|row| row.hop.is_some_and(|hop| std::ptr::eq(hop, step)));
    own.or_else(|| rows.iter().position(|row| row.hop.is_some_and(|hop| hop.key() == step.key())))
}

/// Adds the faults, the last printed error and the ends of processes during the failed input's steps.
fn add_faults<'a>(diagnosis: &Diagnosis<'a>, rows: &mut Vec<Aligned<'a>>) {
    let Diagnosis { run, trail, .. } = *diagnosis;
    let Some(first) = trail.hops().next() else { return };
    let last = trail.hops().next_back().unwrap_or(first);
    let end = diagnosis.end_during(last).map_or(last.logged.at + AFTERMATH, |end| end.stamp.at);
    let times = first.logged.at..=end;
    for fault in run.faults.iter().filter(|fault| fault.overlaps(&times)) {
        insert_row(rows, fault.began, Kind::Fault, format!("fault: {} {}", fault.kind, fault.target));
    }
    if let Some((line, error)) = diagnosis.printed_error() {
        let label = format!("{} prints {error}", service_of(line.node));
        insert_row(rows, line.stamp, Kind::Added, label);
    }
    for change in &run.activity.changes {
        let Change::Exited { status, .. } = change.change else { continue };
        let is_in_time = times.contains(&change.stamp.at) && change.stamp < run.verify;
        if is_in_time && trail.hops().any(|hop| hop.logged.node == change.node) {
            insert_row(rows, change.stamp, Kind::Fault, format!("{} ends with {status}", change.node));
        }
    }
}

fn insert_row(rows: &mut Vec<Aligned<'_>>, stamp: Stamp, kind: Kind, label: String) {
    let previous = rows.iter().rposition(|row| row.at.is_some_and(|at| at <= stamp.at));
    let row = Aligned { kind, hop: None, label, remark: format!("at {stamp}"), at: Some(stamp.at) };
    rows.insert(previous.map_or(0, |previous| previous + 1), row);
}

/// Makes one row of several similar ones.
fn fold(run: &Evidence<'_>, similar: &[Aligned<'_>], marks: &[Mark]) -> DifferenceRow {
    let first = &similar[0];
    let mut row = DifferenceRow {
        kind: first.kind,
        remark: first.remark.clone(),
        label: match similar.len() {
            1 => first.label.clone(),
            count if first.is_plain(marks) => format!("{count} steps as usual"),
            count => format!("{}, {count} times", first.label),
        },
        ..DifferenceRow::default()
    };
    let is_marked = |mark: &Mark| similar.iter().any(|row| row.hop.is_some_and(|hop| hop.index == mark.position.0));
    row.mark = marks.iter().position(|mark| mark.action != Action::Wait && is_marked(mark));
    if first.kind == Kind::Decisive
        && let Some(hop) = first.hop
    {
        row.request = request_text(run, hop);
    }
    row
}

/// The statement with its parameters, or the body. Headers are left out, since they may have credentials.
fn request_text(run: &Evidence<'_>, hop: &Hop<'_>) -> String {
    let content = String::from_utf8_lossy(hop.items.first().map_or(&[][..], |item| &item.content));
    let mut lines: Vec<&str> = content.lines().collect();
    if !run.is_with_server(hop) {
        let body = lines.iter().position(|line| line.starts_with(['{', '[']));
        lines.drain(..body.unwrap_or(lines.len()));
    }
    let words: Vec<&str> = lines.iter().flat_map(|line| line.split(is_gap)).filter(|word| !word.is_empty()).collect();
    let text = run.masker.hide(words.join(" "));
    shorten(&plan::secrets::hide_secrets(&text))
}

fn is_gap(character: char) -> bool {
    character.is_whitespace() || character.is_control() || character == char::REPLACEMENT_CHARACTER
}

/// Keeps the rows around the decisive one, and counts the others.
fn keep_around_decisive(mut rows: Vec<DifferenceRow>) -> Vec<DifferenceRow> {
    let decisive = rows.iter().position(|row| row.kind == Kind::Decisive).unwrap_or(0);
    let before = decisive.saturating_sub(ROWS_BEFORE).min((rows.len() + 1).saturating_sub(MAX_ROWS));
    if before > 1 {
        rows.splice(..before, [gap(before)]);
    }
    if rows.len() > MAX_ROWS {
        let count = rows.len() - (MAX_ROWS - 1);
        rows.splice(MAX_ROWS - 1.., [gap(count)]);
    }
    rows
}

fn gap(count: usize) -> DifferenceRow {
    DifferenceRow { label: format!("... {count} more rows"), ..DifferenceRow::default() }
}
