//! `odradek scenarios`: lists the user's scenarios and runs, and then the built-in scenarios.

use std::fs;
use std::io::Write;
use std::path::Path;

use runner::directory::VERDICT;
use runner::error::CliError;
use runner::{Status, directory};
use scenario::Scenario;
use sorted::Set;

use crate::arguments::{Changes, Scenarios};
use crate::input::embedded;
use crate::{input, output};

/// The built-in folders that test Odradek itself.
const INTERNAL_FOLDERS: [&str; 3] = ["flaws/", "regressions/", "search/"];
/// The lessons that are listed first.
const FIRST_LESSONS: [&str; 2] = ["basics", "mail"];
/// The width of the column of names.
const NAME_WIDTH: usize = 34;
/// The number of runs that are listed.
const MAX_RUNS: usize = 5;

/// A name or path, and its description.
type Row = (String, String);

/// Lists the scenarios below `scenarios/` and the built-in ones, each with its intent.
pub fn scenarios(arguments: &Scenarios) -> Result<Status, CliError> {
    let root = Path::new("scenarios");
    let files = if root.is_dir() { input::scenarios_below(root)? } else { Vec::new() };
    let (mut own, mut own_names, mut status) = (Vec::new(), Set::new(), Status::Good);
    for file in files {
        let name = name(root, &file);
        // An unchanged copy, as in Odradek's repository, is listed as the built-in scenario.
        if embedded::scenario(&name).is_some_and(|text| input::text(&file).is_ok_and(|it| it == text)) {
            continue;
        }
        match input::scenario(&file, &Changes::default(), None) {
            Ok(scenario) => own.push((file.display().to_string(), scenario.intent().to_owned())),
            Err(error) => {
                runner::progress::print_error(&error);
                status = Status::BadInput;
            }
        }
        own_names.insert(name);
    }
    let (mut lessons, mut internal) = (Vec::new(), Vec::new());
    // A file hides the built-in scenario of the same name, as in `odradek run NAME`.
    for (name, text) in embedded::scenarios().filter(|(name, _)| !own_names.contains(*name)) {
        let is_internal = INTERNAL_FOLDERS.iter().any(|folder| name.starts_with(folder));
        if arguments.all || !is_internal {
            let row = (name.to_owned(), Scenario::parse(name, text, &Default::default())?.intent().to_owned());
            if is_internal { &mut internal } else { &mut lessons }.push(row);
        }
    }
    lessons.sort_by_key(|(name, _)| (!FIRST_LESSONS.contains(&name.as_str()), name.contains('/')));
    if arguments.json {
        let mut out = output::stdout();
        for (name, intent) in own.iter().chain(&lessons).chain(&internal) {
            output::write_json(&mut out, &serde_json::json!({ "type": "scenario", "name": name, "intent": intent }))?;
        }
        return Ok(status);
    }
    // Scripts read one scenario from each line.
    let is_terminal = output::is_terminal();
    let runs = if is_terminal { latest_runs() } else { Vec::new() };
    let mut sections = vec![("Your scenarios".to_owned(), &own[..]), ("Your latest runs".to_owned(), &runs[..])];
    for rows in lessons.chunk_by(|left, right| heading(&left.0) == heading(&right.0)) {
        sections.push((heading(&rows[0].0), rows));
    }
    sections.push(("Historical bugs, and Odradek's own search and regression plans".to_owned(), &internal));
    let mut out = output::stdout();
    for (index, (title, rows)) in sections.iter().filter(|(_, rows)| !rows.is_empty()).enumerate() {
        if is_terminal {
            writeln!(out, "{}{title}:", if index == 0 { "" } else { "\n" })?;
        }
        for (name, description) in *rows {
            let line = format!("{name:<NAME_WIDTH$} {description}");
            let width = if arguments.wide { usize::MAX } else { state::SCREEN_WIDTH.into() };
            let line = console::truncate_str(&line, width, "...");
            writeln!(out, "{}", state::one_line(&line))?;
        }
    }
    if is_terminal && !arguments.all {
        writeln!(
            out,
            "\n`odradek view NAME` shows one. --wide prints whole descriptions, and --all adds Odradek's own tests."
        )?;
    }
    Ok(status)
}

/// Returns the heading under which a built-in scenario is listed.
fn heading(name: &str) -> String {
    match name.split_once('/') {
        Some((folder, _)) => format!("Built in, below {folder}/"),
        None if FIRST_LESSONS.contains(&name) => "Begin with these".to_owned(),
        None => "Built in".to_owned(),
    }
}

/// Returns a file's path below `root` without its extension, such as `hazards/slow-poll`.
fn name(root: &Path, file: &Path) -> String {
    let parts = file.strip_prefix(root).unwrap_or(file).with_extension("");
    parts.iter().map(|part| part.to_string_lossy()).collect::<Vec<_>>().join("/")
}

/// Lists the newest run directories below `runs/`, each with its verdict.
fn latest_runs() -> Vec<Row> {
    // The deepest one is `runs/sweep/SCENARIO/VARIANT/SEED`.
    const DEPTH: usize = 4;
    let (mut level, mut runs) = (vec![Path::new("runs").to_owned()], Vec::new());
    for _ in 0..DEPTH {
        for entry in std::mem::take(&mut level).iter().flat_map(fs::read_dir).flatten().flatten() {
            match entry.path().join(VERDICT).metadata().and_then(|verdict| verdict.modified()) {
                _ if entry.file_name().as_encoded_bytes().starts_with(b".") => {}
                Ok(modified) => runs.push((modified, entry.path())),
                Err(_) => level.push(entry.path()),
            }
        }
    }
    runs.sort();
    let row = |directory: &Path| {
        let record = directory::read_record(directory).ok()??;
        let verdict = record
            .signature()
            .map_or("PASS".to_owned(), |signature| format!("{}: {signature}", record.conclusion().label()));
        Some((directory.display().to_string(), verdict))
    };
    runs.iter().rev().filter_map(|(_, directory)| row(directory)).take(MAX_RUNS).collect()
}
