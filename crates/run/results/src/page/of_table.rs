//! Builds the page of a table of crash points.

use std::collections::BTreeSet;

use figures::text::counted;
use outcome::Conclusion;

use super::{Entry, GridCell, GridRow, Page, Tone};
use crate::crash_points::{COLUMNS, Cell, Failure, Finding, InputCheck, Load, Member, Outcome, Row, Table};
use crate::shell_quote;

impl Page {
    pub fn of_table(table: &Table) -> Page {
        let obstacle = table.obstacle.iter().flat_map(|it| it.details.iter().cloned());
        let not_tried = table.describe_not_tried().into_iter().map(|it| format!("not tried: {it}"));
        let rows: Vec<&Row> = table.rows.iter().filter(|row| InputCheck::of_row(row).is_none()).collect();
        let warnings = table.warnings.iter().map(|it| format!("warning: {it}"));
        Page {
            figures: Vec::new(),
            title: format!("{}, seed {}: crash points", table.scenario, table.seed),
            verdict: table.verdict_line(),
            reasons: Vec::new(),
            has_passed: table.checks.conclusion() == Conclusion::Pass,
            // Older builds did not store `is_finished`.
            is_complete: table.filter.is_empty()
                && (table.is_finished || table.obstacle.is_none() && table.cells().all(|(.., it)| it.was_tried())),
            entries: table.findings.iter().map(|finding| entry(table, finding)).collect(),
            fixed: table.fixed.clone(),
            columns: COLUMNS.iter().map(|column| column.header.join(" ").trim().to_owned()).collect(),
            rows: (0..rows.len()).map(|index| grid_row(rows[index], rows[..index].last().copied())).collect(),
            notes: obstacle.chain(table.describe_checks()).chain(not_tried).chain(warnings).collect(),
        }
    }
}

impl Table {
    /// Describes the gaps of the table, one sentence each.
    pub fn describe_not_tried(&self) -> Vec<String> {
        let count = self.count(Outcome::NotTried) as u64;
        let left = (count > 0).then(|| {
            let reason = match self.left_to_other_shards as u64 {
                0 if self.plan.is_none() => "not tried, because the sweep ended early",
                others if others >= count => "left to other shards",
                _ => "left to other shards, or not tried because the sweep ended early",
            };
            format!("{} with `?`: {reason}", counted(count, "crash point"))
        });
        let incomplete =
            self.cells().filter(|(.., cell)| cell.outcome == Outcome::NotReached).map(|(row, failure, cell)| {
                format!("{}: {}", row.describe(failure), cell.reason.as_deref().unwrap_or("the fault hit nothing"))
            });
        let filtered = (!self.filter.is_empty()).then(|| {
            let outside = format!("the crash points outside {}", self.filter);
            if self.is_quick { format!("{outside}. For all of them, run: odradek {}", self.again) } else { outside }
        });
        left.into_iter().chain(filtered).chain(incomplete).chain(self.not_tried.iter().cloned()).collect()
    }
}

fn describe(Member { row, failure, trial, .. }: &Member<'_>) -> String {
    let load = match trial.load {
        Load::Single => "",
        Load::Backlog => ", with a backlog",
        Load::LastBacklog => ", with a backlog and no later input",
    };
    row.describe(*failure) + load
}

fn entry(table: &Table, finding: &Finding) -> Entry {
    let members: Vec<Member> = finding.places.iter().map(|place| table.member(*place)).collect();
    let Member { row, failure, trial, violation, .. } = members[0];
    let mut entry = Entry::of(violation, &trial.directory);
    entry.name.clone_from(&finding.name);
    entry.label = finding.outcome.label().to_uppercase();
    entry.is_known = Some(finding.accepted.is_some());
    entry.accepted.clone_from(&finding.accepted);
    let at_steps: BTreeSet<String> =
        members.iter().filter(|member| InputCheck::of_row(member.row).is_none()).map(Member::cell).collect();
    entry.count = if at_steps.is_empty() { "no fault".into() } else { counted(at_steps.len() as u64, "crash point") };
    entry.example = describe(&members[0]);
    entry.file.clone_from(&table.file);
    let others: sorted::Set<&str> = members.iter().map(|it| it.violation.signature.as_str()).collect();
    entry.other_signatures = others.into_iter().filter(|it| *it != violation.signature).map(str::to_owned).collect();
    if trial.adds_instance {
        entry.caveats.push(format!("This run adds a second instance. {}.", row.single_instance_help()));
    }
    if finding.accepted.is_none() {
        entry.caveats.extend(describe_behaviours(table, finding, &members));
    }
    if !table.again.is_empty() {
        // The folder of the whole table is kept for `--failed` and `accept`.
        entry.commands.insert(0, ("again", format!("{} {} --out runs/again", table.again, selection(row, failure))));
    }
    for member in &members {
        if entry.runs.iter().all(|(_, directory)| *directory != member.trial.directory) {
            entry.runs.push((describe(member), member.trial.directory.clone()));
        }
    }
    entry
}

/// Lists what `accept` would record of a new finding, as far as its example does not show that.
fn describe_behaviours(table: &Table, finding: &Finding, members: &[Member<'_>]) -> Option<String> {
    let open = members.iter().filter(|member| member.violation.accepted_as.is_none());
    let mut traits: BTreeSet<&String> = open.clone().flat_map(Member::behaviours).flatten().collect();
    let example = members[0];
    let introduction = match &example.violation.inexact {
        Some(permission) if !example.trial.is_new() => {
            format!("This finding is covered only by {}, which could hide a new bug. Seen", permission.describe())
        }
        _ if table.accepted.iter().any(|entry| entry.name == finding.name) => {
            "A finding of this name is accepted, but not with this behaviour or at these crash points. Seen here".into()
        }
        _ => {
            // The entry lists the signatures, and the example shows one behaviour.
            let signatures = open.map(|member| &member.violation.signature);
            let is_in_each_input = |text: &String| example.violation.behaviours.iter().all(|it| it.contains(text));
            traits.retain(|text| !is_in_each_input(text) && signatures.clone().all(|signature| signature != *text));
            if traits.is_empty() {
                return None;
            }
            "Also seen at its crash points".into()
        }
    };
    Some(format!("{introduction}: {}.", Vec::from_iter(traits.into_iter().map(String::as_str)).join("; ")))
}

/// The options that select a cell. That of a recovery needs the cells that lead to it.
fn selection(row: &Row, failure: Failure) -> String {
    let (service, failure) = (shell_quote(&row.service), failure.slug());
    match row.after {
        Some(_) => "--budget 10m".to_owned(),
        None if let Some(check) = InputCheck::of_row(row) => format!("--check {}", check.slug()),
        None if row.is_whole_run => format!("--service {service} --failure late"),
        None => format!("--service {service} --step {} --failure {failure}", shell_quote(&row.name())),
    }
}

fn grid_row(row: &Row, previous: Option<&Row>) -> GridRow {
    let is_first = previous.is_none_or(|it| (&it.service, &it.after) != (&row.service, &row.after));
    let after = row.after.as_ref().map(|earlier| format!(", recovering from {earlier}")).unwrap_or_default();
    let no_cell = || GridCell { label: "-".into(), ..GridCell::default() };
    GridRow {
        heading: is_first.then(|| format!("{}{after}", row.service)),
        name: row.name(),
        cells: COLUMNS
            .iter()
            .map(|it| it.worst(row).map_or_else(no_cell, |(failure, cell)| grid_cell(row, failure, cell)))
            .collect(),
    }
}

fn grid_cell(row: &Row, failure: Failure, cell: &Cell) -> GridCell {
    let tone = match cell.outcome {
        _ if cell.has_new_failure() => Tone::Bad,
        Outcome::Fine => Tone::Good,
        _ => Tone::Warning,
    };
    let run =
        cell.trials().min_by_key(|trial| (!trial.is_new(), trial.is_known())).map(|trial| trial.directory.clone());
    GridCell { label: cell.label(), tone, description: row.describe(failure), run }
}
