//! Writes and reads the tables of a crash-point sweep, one JSON object a line.

use std::path::{Path, PathBuf};

use results::crash_points::Table;
use results::json::Json;
use runner::error::CliError;
use runner::files::{input, lines, output};

pub const TABLES: output::Kind =
    output::Kind("a table of crash points", |file| output::start_of(file).starts_with(PREFIX));

/// The default of `--out`.
pub const FOLDER: &str = "runs/crash-points";
/// The name of the file in a sweep's folder.
pub const FILE: &str = results::crash_points::TABLES;
/// The text with which the file begins.
pub const PREFIX: &str = "{\"type\":\"crash-points\"";

pub fn to_lines(tables: &[Table]) -> Result<String, CliError> {
    tables.iter().map(|table| lines::end_line(table.to_json())).collect()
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
    parse(file, &input::text(file)?)
}

/// Parses the text of a file of tables.
pub fn parse(file: &Path, text: &str) -> Result<Vec<Table>, CliError> {
    let parse = |(number, line): (usize, &str)| {
        Table::parse(line).map_err(|problem| CliError::input(format!("error: {}:{number}: {problem}", file.display())))
    };
    (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty()).map(parse).collect()
}

/// Reads the tables of a sweep's folder, or joins those of its shards. The caller concludes them.
pub fn read_all(arguments: &[PathBuf]) -> Result<Vec<Table>, CliError> {
    let mut tables: Vec<Table> = Vec::new();
    for argument in arguments {
        let missing = format!("error: {} has no results of --crash-points; check the path", argument.display());
        let file = find(argument).ok_or_else(|| CliError::input(missing))?;
        let conflict =
            |it| CliError::input(format!("error: {} is of another sweep: {it}; run all shards again", file.display()));
        for table in read(&file)? {
            match tables.iter_mut().find(|it| (&it.scenario, it.seed) == (&table.scenario, table.seed)) {
                Some(first) => first.merge(table).map_err(conflict)?,
                None => tables.push(table),
            }
        }
    }
    tables.iter_mut().for_each(Table::group);
    Ok(tables)
}
