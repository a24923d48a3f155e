//! Writes and reads the tables of a crash-point sweep, one JSON object a line.

use std::path::{Path, PathBuf};

use results::crash_points::Table;
use runner::error::CliError;
use runner::files::{input, output};

pub const TABLES: output::Kind =
    output::Kind("a table of crash points", |file| output::start_of(file).starts_with(PREFIX));

/// The name of the file in a sweep's folder.
pub const FILE: &str = "crash-points.jsonl";
/// The text with which the file begins.
pub const PREFIX: &str = "{\"type\":\"crash-points\"";

pub fn to_lines(tables: &[Table]) -> Result<String, CliError> {
    let line = |table| serde_json::to_string(table).map_err(|error| CliError::broken(format!("error: {error}")));
    tables.iter().map(|table| Ok(line(table)? + "\n")).collect()
}

pub fn write(folder: &Path, tables: &[Table]) -> Result<(), CliError> {
    output::write(&folder.join(FILE), TABLES, &to_lines(tables)?)
}

/// The file of tables that an argument of `merge` names, if it names one. A folder's results of seeds come first.
pub fn find(argument: &Path) -> Option<PathBuf> {
    let is_folder = argument.is_dir() && !argument.join(results::sweep::RESULTS).exists();
    Some(if is_folder { argument.join(FILE) } else { argument.to_owned() })
        .filter(|file| file.is_file() && input::begins_with(file, PREFIX))
}

pub fn read(file: &Path) -> Result<Vec<Table>, CliError> {
    let parse = |(number, line): (usize, &str)| {
        let problem = match serde_json::from_str::<Table>(line) {
            Ok(table) if table.schema != Table::SCHEMA => format!("it has schema {}", table.schema),
            Ok(table) if !(0.0..1e9).contains(&table.wall_seconds) => "`wall_seconds` is out of range".into(),
            Ok(table) => return Ok(table),
            Err(error) => error.to_string(),
        };
        Err(CliError::input(format!("error: {}:{number}: not a table of this version: {problem}", file.display())))
    };
    (1..).zip(input::text(file)?.lines()).filter(|(_, line)| !line.trim().is_empty()).map(parse).collect()
}
