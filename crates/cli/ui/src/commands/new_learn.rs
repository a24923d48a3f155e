//! `odradek new --learn`: lets crate `learn` complete a scenario, writes it, and prints the result.

use std::io::Write;
use std::path::{Path, PathBuf};

use learn::layout::{has_wide_line, with_short_lines};
use learn::samples::{Message, Sample};
use learn::{Additions, Learned, Runner};
use runner::error::CliError;
use runner::files::output as files;
use runner::{Checkpoints, Status, shell_quote};

use super::new_learn_runs::Runs;
use super::new_secrets::Referring;
use crate::arguments::New;
use crate::arguments::command_line::program;
use crate::input::source::read_named_file;
use crate::{input, output};

/// The size of a sample's file above which it is refused, in bytes.
const MAX_SAMPLE_BYTES: u64 = 8 << 20;
/// The beginning of the offer of stubs.
const UNKNOWN_HOST: &str =
    "a program has called a host that the scenario lacks. If that is an HTTP API or a mail server";

/// Reads the sample that the arguments give, if any, for the scenario at `scenario`.
pub(super) fn sample(New { request, message, proto, .. }: &New, scenario: &Path) -> Result<Option<Sample>, CliError> {
    let read = &|path: &Path| read_named_file(path, MAX_SAMPLE_BYTES);
    let proto = proto.as_ref().map(|path| current_folder_from(scenario).join(path).display().to_string());
    let (option, sample) = match message {
        Some(message) => ("--message", Message::parse(message, proto.as_deref(), read).map(Sample::Message)),
        None if request.is_empty() => return Ok(None),
        None => ("--request", Sample::of_requests(request, read)),
    };
    sample.map(Some).map_err(|error| CliError::input(format!("error: {option}: {error}")))
}

/// The path from a scenario's folder to the current folder.
fn current_folder_from(scenario: &Path) -> PathBuf {
    let (Ok(folder), Ok(current)) = (files::folder_of(scenario).canonicalize(), Path::new(".").canonicalize()) else {
        // Only the folder of new scenarios may be missing.
        return "..".into();
    };
    pathdiff::diff_paths(&current, folder).unwrap_or(current)
}

/// Completes the text of a new scenario and writes it, or without a text completes the file.
pub(super) fn complete(
    arguments: &New,
    path: &Path,
    text: Option<&str>,
    sample: Option<&Sample>,
) -> Result<Status, CliError> {
    let bytes = text.map_or_else(|| input::file::bytes(path, MAX_SAMPLE_BYTES), |text| Ok(text.into()));
    let bytes = bytes
        .map_err(|error| CliError::input(format!("{error}\nhelp: for a new scenario, add --from or --command")))?;
    let original =
        encoding::decode(&bytes).map_err(|reason| CliError::input(format!("error: {}: {reason}", path.display())))?;
    // The paths in the scenario lead through its folder.
    let folder = files::folder_of(path);
    std::fs::create_dir_all(folder).map_err(|error| CliError::file(folder, "create", &error))?;
    // A new scenario has its stubs already.
    let stubs = if text.is_some() { &[] } else { &arguments.stub[..] };
    let mut followed = None;
    let result = learn_with_runs(arguments, path, (&original, stubs), sample, &mut followed);
    // A program that lists its folder would notice a file that is written between two runs.
    if let Some(followed) = followed.filter(|_| result.is_err() && text.is_some()) {
        super::new::create_scenario(arguments, path, &learn::compact(&followed))?;
        let path = shell_quote(&path.display().to_string());
        errln!(
            "note: wrote {path} with its input and without checks. To continue, run: {} new {path} --learn",
            program()
        );
    }
    let (learned, offer) = result?;
    if text.is_some() {
        super::new::create_scenario(arguments, path, &learn::compact(&learned.text))?;
    } else {
        let scenario = Referring::completed(&original, learned.text.clone(), path);
        // The user's own file keeps its order, and its lines if they are wide already.
        let text = if has_wide_line(&original) { scenario.text.clone() } else { with_short_lines(&scenario.text) };
        replace_unchanged(path, &bytes, &text)?;
        scenario.print_note();
    }
    print(&learned, path, &offer)?;
    Ok(if learned.findings.is_empty() { Status::Good } else { Status::Failed })
}

/// Completes a text with its further stubs. Also returns the options for the stubs that the programs seem to need. `followed` gets
/// the scenario once an input has been followed.
fn learn_with_runs(
    New { writes, header, property, .. }: &New,
    path: &Path,
    (text, stubs): (&str, &[learn::Stub]),
    sample: Option<&Sample>,
    followed: &mut Option<String>,
) -> Result<(Learned, String), CliError> {
    let additions = Additions { destinations: writes.clone(), headers: header.clone(), properties: property.clone() };
    Checkpoints::scope(true, |checkpoints| {
        // Learning passes nothing, and a sample would cost as much as the boots that are saved.
        checkpoints.inspect(|it| it.omit_samples());
        let mut runs = Runs::new(path, checkpoints, followed);
        let learned = runs
            .resolve(text, 1)
            .and_then(|_| learn::add_stubs(text, stubs))
            .and_then(|text| learn::learn(&text, sample, &additions, &mut runs));
        runs.end(learned.is_ok())?;
        let offer = String::from_iter(runs.stubs.iter().map(|url| format!(" --stub {}", shell_quote(url))));
        let mut message = match learned {
            Ok(learned) => return Ok((learned, offer)),
            Err(message) => message + &runs.describe_last(),
        };
        if !offer.is_empty() {
            message += &format!("\nhelp: {UNKNOWN_HOST}, repeat the command with{offer}");
        }
        Err(runs.error.unwrap_or_else(|| CliError::input(message)))
    })
}

/// Replaces a scenario in its own encoding, unless it no longer has the content `original`.
fn replace_unchanged(path: &Path, original: &[u8], learned: &str) -> Result<(), CliError> {
    if !files::is_stream(path) && !input::file::bytes(path, MAX_SAMPLE_BYTES).is_ok_and(|bytes| bytes == original) {
        let error = std::io::Error::other("it has changed during the runs; repeat the command");
        return Err(CliError::file(path, "write", &error));
    }
    // A file with both kinds of line ending gets the more frequent one.
    let old = encoding::decode_lossy(original);
    let ending = if 2 * old.matches("\r\n").count() > old.matches('\n').count() { "\r\n" } else { "\n" };
    let bytes = encoding::Charset::Utf8.encode_like(original, &learned.replace('\n', ending));
    files::replace(path, files::Kind("a scenario", |_| true), bytes.expect("Unicode has every character"))
}

/// `offer` has the options for the stubs that the programs seem to need.
fn print(learned: &Learned, path: &Path, offer: &str) -> std::io::Result<()> {
    let (mut out, path) = (output::stdout(), shell_quote(&path.display().to_string()));
    writeln!(out, "The services start within {} s. The path of one input:", learned.start_seconds.max(1))?;
    learned.ways.iter().try_for_each(|way| writeln!(out, "  {way}"))?;
    if !learned.undecided.is_empty() {
        writeln!(
            out,
            "A loss could hide here, so a sweep of crash points is incomplete until you decide:\n  {}",
            learned.undecided.join("\n  ")
        )?;
    }
    if !learned.uncovered.is_empty() {
        writeln!(out, "No check covers these effects:\n  {}", learned.uncovered.join("\n  "))?;
    }
    if !learned.unreached.is_empty() {
        writeln!(
            out,
            "No input reaches these places, so their code is not tested:\n  {}",
            learned.unreached.join("\n  ")
        )?;
    }
    for finding in &learned.findings {
        writeln!(out, "failure: even without any fault, {finding}")?;
    }
    learned.warnings.iter().for_each(|warning| errln!("warning: {warning}"));
    if !offer.is_empty() {
        errln!("help: {UNKNOWN_HOST}, run: {} new {path} --learn{offer}", program());
    }
    learned.notes.iter().for_each(|note| errln!("note: {note}"));
    writeln!(out, "\nwrote {path}")?;
    writeln!(out, "next:  check the lines that say \"Learned\"")?;
    writeln!(out, "try:   {} sweep {path} --crash-points", program())
}
