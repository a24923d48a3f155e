//! `odradek accept`: adds findings of a stored table to the files beside their scenarios.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::Path;

use clap::Parser;
use crash_points::{accepted, store};
use results::crash_points::{Accepted, Finding, Member, Outcome, Table};
use runner::Status;
use runner::error::CliError;
use state::one_line;

use crate::arguments::command_line::program;
use crate::arguments::{Accept, Arguments, Command};
use crate::output;

/// The folder in which a partial table is completed. The stored file stays, since it may have the tables of other scenarios.
const WHOLE_TABLE: &str = "runs/accept";

/// Checks all names, and completes the tables, before it writes anything.
pub fn accept(arguments: &Accept) -> Result<Status, CliError> {
    if arguments.reason.trim().is_empty() {
        return Err(CliError::input("error: --reason is empty; say why the findings may stay"));
    }
    let tables = store::read_all(&arguments.from)?;
    let chosen = choose(arguments, &tables)?;
    chosen.iter().try_for_each(|(table, finding)| check(table, finding))?;

    let mut whole_tables = Vec::new();
    for table in &tables {
        let needs_cells =
            chosen.iter().any(|(other, finding)| std::ptr::eq(*other, table) && !table.needs_no_fault(finding));
        if needs_cells && table.is_partial() {
            whole_tables.push(complete(table)?);
        }
    }
    for (table, finding) in chosen {
        let whole = whole_tables.iter().find(|whole| (&whole.scenario, whole.seed) == (&table.scenario, table.seed));
        let further = whole.map(|whole| whole.members_of(&finding.name)).unwrap_or_default();
        let mut unseen = BTreeSet::new();
        let file = accepted::update(Path::new(&table.file), &finding.name, |entry| {
            entry.reason.clone_from(&arguments.reason);
            table.members_of(&finding.name).iter().for_each(|member| entry.add(member));
            unseen = add_further_cells(entry, &further);
        })?;
        let mut stdout = output::stdout();
        writeln!(stdout, "{}", one_line(&format!("accepted {} in {}", finding.name, file.display())))?;
        for behaviour in &unseen {
            writeln!(stdout, "{}", one_line(&format!("still new, since your table did not show it: {behaviour}")))?;
        }
        if !unseen.is_empty()
            && let Some(whole) = whole
        {
            writeln!(stdout, "{}", one_line(&format!("look: {} {} --out {WHOLE_TABLE}", program(), whole.again)))?;
        }
    }
    Ok(Status::Good)
}

/// Adds the violations whose behaviours the entry has in another cell. Returns the other behaviours.
fn add_further_cells(entry: &mut Accepted, members: &[Member<'_>]) -> BTreeSet<String> {
    let mut unseen = BTreeSet::new();
    for member in members.iter().filter(|member| member.violation.outcome != Outcome::Error) {
        let new = member.behaviours().filter(|behaviour| !entry.has_behaviour(behaviour));
        let new: Vec<String> = new.map(|behaviour| Vec::from_iter(behaviour.clone()).join("; ")).collect();
        if new.is_empty() {
            entry.add(member);
        }
        unseen.extend(new);
    }
    unseen
}

/// The findings that the arguments name.
fn choose<'a>(arguments: &Accept, tables: &'a [Table]) -> Result<Vec<(&'a Table, &'a Finding)>, CliError> {
    let all = tables.iter().flat_map(|table| table.findings.iter().map(move |finding| (table, finding)));
    let mut open: Vec<(&Table, &Finding)> = all.filter(|(_, finding)| finding.accepted.is_none()).collect();
    let unknown = arguments.names.iter().find(|name| open.iter().all(|(_, finding)| finding.name != **name));
    if unknown.is_some() || open.is_empty() {
        let names: Vec<&str> = open.iter().map(|(_, finding)| finding.name.as_str()).collect();
        let name = unknown.map(|name| format!(" `{name}`")).unwrap_or_default();
        let help =
            if names.is_empty() { String::new() } else { format!("\nhelp: the new findings are {}", names.join(", ")) };
        return Err(CliError::input(format!("error: the stored crash points have no new finding{name}{help}")));
    }
    open.retain(|(_, finding)| arguments.all || arguments.names.contains(&finding.name));
    Ok(open)
}

fn check(table: &Table, finding: &Finding) -> Result<(), CliError> {
    let problem = match Path::new(&table.file) {
        _ if finding.outcome == Outcome::Error => {
            "its run broke, so it has no verdict; run the command after `replay:`".to_owned()
        }
        _ if table.file.is_empty() => "an older build has stored these crash points; run the sweep again".to_owned(),
        file if !file.is_file() => {
            format!("{} is not found; run this in the folder in which the sweep ran", file.display())
        }
        file => return accepted::read(file).map(drop),
    };
    Err(CliError::input(format!("error: `{}` cannot be accepted: {problem}", finding.name)))
}

/// Runs the whole form of a partial table, since an entry covers only the cells that have shown its behaviours.
fn complete(table: &Table) -> Result<Table, CliError> {
    let words = std::iter::once("odradek".to_owned()).chain(shlex::split(&table.again).unwrap_or_default());
    let mut sweep = match Arguments::try_parse_from(words).map(|arguments| arguments.command) {
        Ok(Command::Sweep(sweep)) if sweep.crash_points => sweep,
        _ => {
            let message = format!(
                "error: the stored sweep of {} lacks crash points, and does not say how to run them",
                table.scenario
            );
            return Err(CliError::input(format!("{message}\nhelp: try all crash points, and accept from that")));
        }
    };
    errln!(
        "note: the sweep of {} has left out some crash points, which may show the same findings; all are tried first, in {WHOLE_TABLE}",
        table.scenario
    );
    sweep.out = Some(WHOLE_TABLE.into());
    let mut tables = super::crash_points::run_tables(&sweep, &mut |_| Ok(()))?.tables;
    match tables.iter().position(|whole| (&whole.scenario, whole.seed) == (&table.scenario, table.seed)) {
        Some(index) if !tables[index].is_partial() => Ok(tables.swap_remove(index)),
        _ => Err(CliError::input(format!(
            "error: the sweep of {} was not completed, so nothing is accepted",
            table.scenario
        ))),
    }
}
