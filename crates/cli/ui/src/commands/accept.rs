//! `odradek accept`: adds findings of a stored table to the files beside their scenarios.

use std::io::Write;
use std::path::Path;

use crash_points::{accepted, store};
use results::crash_points::{Finding, Outcome, Table};
use runner::Status;
use runner::error::CliError;
use state::one_line;

use crate::arguments::Accept;
use crate::output;

/// Checks all names before it writes anything.
pub fn accept(arguments: &Accept) -> Result<Status, CliError> {
    if arguments.reason.trim().is_empty() {
        return Err(CliError::input("error: --reason is empty; say why the findings may stay"));
    }
    let tables = store::read_all(&arguments.from)?;
    let all = tables.iter().flat_map(|table| table.findings.iter().map(move |finding| (table, finding)));
    let new: Vec<(&Table, &Finding)> = all.filter(|(_, finding)| finding.accepted.is_none()).collect();
    let unknown = arguments.names.iter().find(|name| new.iter().all(|(_, finding)| finding.name != **name));
    if unknown.is_some() || new.is_empty() {
        let names: Vec<&str> = new.iter().map(|(_, finding)| finding.name.as_str()).collect();
        let name = unknown.map(|name| format!(" `{name}`")).unwrap_or_default();
        let help =
            if names.is_empty() { String::new() } else { format!("\nhelp: the new findings are {}", names.join(", ")) };
        return Err(CliError::input(format!("error: the stored table has no new finding{name}{help}")));
    }
    let chosen: Vec<_> =
        new.into_iter().filter(|(_, it)| arguments.all || arguments.names.contains(&it.name)).collect();
    chosen.iter().try_for_each(|(table, finding)| check(table, finding))?;
    for (table, finding) in chosen {
        let file = accepted::add(table, finding, &arguments.reason)?;
        writeln!(output::stdout(), "{}", one_line(&format!("accepted {} in {}", finding.name, file.display())))?;
    }
    Ok(Status::Good)
}

fn check(table: &Table, finding: &Finding) -> Result<(), CliError> {
    let problem = match Path::new(&table.file) {
        _ if finding.outcome == Outcome::Error => {
            "its run broke, so it has no verdict; run the command after `replay:`".to_owned()
        }
        _ if table.file.is_empty() => "an older build has written the table; run the sweep again".to_owned(),
        file if !file.is_file() => {
            format!("{} is not found; run this in the folder in which the sweep ran", file.display())
        }
        file => return accepted::read(file).map(drop),
    };
    Err(CliError::input(format!("error: `{}` cannot be accepted: {problem}", finding.name)))
}
