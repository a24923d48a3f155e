//! Aligns the steps of a failed input with those of one that succeeded, and folds the equal ones.

use outcome::causes::{DifferenceKind as Kind, DifferenceRow, Mark};
use similar::{Algorithm, DiffTag, capture_diff_slices};
use steps::Role;

use super::AFTERMATH;
use super::activity::Change;
use super::diagnosis::Diagnosis;
use super::trail::{Hop, Trail};

/// The number of rows, so that a finding fits a screen.
const MAX_ROWS: usize = 12;
/// The number of rows that are kept before the decisive one, if some are left out.
const ROWS_BEFORE: usize = 6;
/// The length at which the text of a request is cut, in characters.
const MAX_REQUEST_CHARS: usize = 200;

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

fn requests<'a>(trail: &'a Trail<'a>) -> Vec<&'a Hop<'a>> {
    trail.hops().filter(|hop| !hop.role().is_response()).collect()
}

impl<'a> Diagnosis<'a> {
    /// `decisive` is a step of either input, with its result. The steps in `shown` are not folded.
    pub fn difference(&self, decisive: Option<(&Hop<'_>, &str)>, shown: &[usize]) -> Vec<DifferenceRow> {
        let mut aligned = self.align();
        let is_decisive = |row: &Aligned| row.hop.zip(decisive).is_some_and(|(hop, (it, _))| std::ptr::eq(hop, it));
        let is_namesake = |row: &Aligned| row.hop.zip(decisive).is_some_and(|(hop, (it, _))| hop.key() == it.key());
        let position = aligned.iter().position(is_decisive).or_else(|| aligned.iter().position(is_namesake));
        if let Some((row, (_, result))) = position.map(|index| &mut aligned[index]).zip(decisive) {
            (row.kind, row.remark) = (Kind::Decisive, result.to_owned());
        }
        self.add_faults(&mut aligned);
        let is_plain = |it: &Aligned| it.kind == Kind::Equal && it.hop.is_some_and(|hop| !shown.contains(&hop.index));
        let is_repeat = |one: &Aligned, next: &Aligned| {
            (one.kind, &one.label, &one.remark) == (next.kind, &next.label, &next.remark)
        };
        let fold = |same: &[Aligned]| {
            let (first, mut row) = (&same[0], DifferenceRow::default());
            (row.kind, row.label, row.remark) = (first.kind, first.label.clone(), first.remark.clone());
            match same.len() {
                1 => {}
                count if is_plain(first) => row.label = format!("{count} equal steps"),
                count => row.label += &format!(", {count} times"),
            }
            row.request =
                first.hop.filter(|_| first.kind == Kind::Decisive).map(|it| self.request_text(it)).unwrap_or_default();
            row
        };
        shorten(
            aligned.chunk_by(|one, next| is_plain(one) && is_plain(next) || is_repeat(one, next)).map(fold).collect(),
        )
    }

    fn align(&self) -> Vec<Aligned<'a>> {
        let (usual, failed) = (requests(self.usual), requests(self.trail));
        let keys = |hops: &[&'a Hop<'a>]| hops.iter().map(|hop| hop.key()).collect::<Vec<_>>();
        let row = |kind, hop: &'a Hop<'a>, remark, at| Aligned {
            kind,
            hop: Some(hop),
            label: format!("{}: {}", hop.service(), hop.name()),
            remark,
            at,
        };
        let mut rows = Vec::new();
        for operation in capture_diff_slices(Algorithm::Myers, &keys(&usual), &keys(&failed)) {
            let (tag, absent, own) = operation.as_tag_tuple();
            rows.extend(failed[own].iter().map(|hop| {
                let failure = self.failure_of(hop);
                let kind = if tag == DiffTag::Equal && failure.is_none() { Kind::Equal } else { Kind::Added };
                row(kind, hop, failure.unwrap_or_default(), Some(hop.logged.at))
            }));
            let absent = usual[absent].iter().filter(|_| tag != DiffTag::Equal);
            rows.extend(absent.map(|hop| row(Kind::Absent, hop, String::new(), None)));
        }
        rows
    }

    /// Says how a request of the failed input has failed, if it has.
    pub fn failure_of(&self, hop: &Hop<'a>) -> Option<String> {
        let is_request = matches!(hop.role(), Role::Read | Role::Write | Role::Commit);
        match self.trail.cover(hop, Role::Error).map(|error| error.logged.step.detail.as_str()) {
            Some("") => Some(Mark::FAILED.to_owned()),
            Some(detail) => Some(format!("{} ({detail})", Mark::FAILED)),
            None if self.trail.cover(hop, Role::Rollback).is_some() => Some("rolled back".to_owned()),
            None => (is_request && self.trail.is_unanswered(hop) && !self.has_succeeded(hop))
                .then(|| "no response".to_owned()),
        }
    }

    /// Adds the faults and the ends of processes during the failed input's steps.
    fn add_faults(&self, rows: &mut Vec<Aligned<'a>>) {
        let Some((first, last)) = self.trail.hops().next().zip(self.trail.hops().next_back()) else { return };
        let times = first.logged.at..=self.end_during(last).map_or(last.logged.at + AFTERMATH, |end| end.stamp.at);
        let faults = self.run.faults.iter().filter(|it| it.overlaps(&times));
        let faults = faults.map(|it| (it.began, format!("fault: {} {}", it.kind, it.target)));
        let is_own = |node| self.trail.hops().any(|hop| hop.logged.node == node);
        let exits =
            self.run.activity.changes.iter().filter(|it| times.contains(&it.stamp.at) && it.stamp < self.run.verify);
        let exits = exits.filter(|it| is_own(it.node)).filter_map(|it| match it.change {
            Change::Exited { status, .. } => Some((it.stamp, format!("{} ends with {status}", it.node))),
            _ => None,
        });
        for (stamp, label) in faults.chain(exits) {
            let index = rows.iter().rposition(|row| row.at.is_some_and(|at| at <= stamp.at)).map_or(0, |it| it + 1);
            rows.insert(
                index,
                Aligned { kind: Kind::Fault, hop: None, label, remark: format!("at {stamp}"), at: Some(stamp.at) },
            );
        }
    }

    /// The statement with its parameters, or the body. Headers are left out, since they may have credentials.
    fn request_text(&self, hop: &Hop<'_>) -> String {
        let content = String::from_utf8_lossy(hop.items.first().map_or(&[][..], |item| &item.content));
        let lines: Vec<&str> = content.lines().collect();
        let start = match hop.peer() {
            Some(peer) if self.run.servers.contains(&peer) => 0,
            _ => lines.iter().position(|line| line.starts_with(['{', '['])).unwrap_or(lines.len()),
        };
        let is_gap = |it: char| it.is_whitespace() || it.is_control() || it == char::REPLACEMENT_CHARACTER;
        let words = lines[start..].iter().flat_map(|line| line.split(is_gap)).filter(|word| !word.is_empty());
        let text = self.run.secrets.hide(words.collect::<Vec<_>>().join(" "));
        let text = plan::secrets::hide_secrets(&text);
        let ellipsis = if text.chars().count() > MAX_REQUEST_CHARS { "..." } else { "" };
        text.chars().take(MAX_REQUEST_CHARS).chain(ellipsis.chars()).collect()
    }
}

/// Keeps the rows around the decisive one, and counts the others.
fn shorten(mut rows: Vec<DifferenceRow>) -> Vec<DifferenceRow> {
    let gap = |count: usize| {
        let mut row = DifferenceRow::default();
        row.label = format!("... {count} more rows");
        [row]
    };
    let decisive = rows.iter().position(|row| row.kind == Kind::Decisive).unwrap_or(0);
    let before = decisive.saturating_sub(ROWS_BEFORE).min((rows.len() + 1).saturating_sub(MAX_ROWS));
    if before > 1 {
        rows.splice(..before, gap(before));
    }
    if rows.len() > MAX_ROWS {
        let count = rows.len() - (MAX_ROWS - 1);
        rows.splice(MAX_ROWS - 1.., gap(count));
    }
    rows
}
