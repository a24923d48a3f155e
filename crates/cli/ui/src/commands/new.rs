//! `odradek new`: writes a scenario to start from.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

use learn::samples::Sample;
use runner::Status;
use runner::error::CliError;
use scenario::{ProgramTemplate, Scenario};

use super::new_learn;
use super::new_secrets::Referring;
use crate::arguments::New;
use crate::arguments::command_line::program;
use crate::deployment_files::{self, import};
use crate::input::source::{Source, on_disk};

const FOLDER: &str = "scenarios";

/// Writes `scenarios/NAME.toml`. Fails if the file exists, unless `--learn` completes it.
pub fn new(arguments: &New) -> Result<Status, CliError> {
    let completes = arguments.learn && arguments.from.is_empty() && arguments.command.is_empty();
    let path = scenario_path(&arguments.name, completes)?;
    check_options(arguments)?;
    let sample = new_learn::sample(arguments, &path)?;
    if completes {
        if arguments.system != plan::System::default() {
            errln!("warning: --system has no effect on {}, which has its own cluster", path.display());
        }
        return new_learn::complete(arguments, &path, None, sample.as_ref());
    } else if (arguments.learn || !arguments.from.is_empty()) && path.symlink_metadata().is_ok() {
        // No question is asked and no run is made in vain.
        let other = if arguments.learn { ", or leave out --from and --command to complete that file" } else { "" };
        return Err(CliError::input(format!(
            "error: {} exists already\nhelp: choose another name{other}",
            path.display()
        )));
    } else if !arguments.from.is_empty() {
        return super::new_from::new_from(arguments, &path, sample.as_ref());
    }
    let text = match &arguments.command[..] {
        [] if !arguments.topics.is_empty() => deployment_scenario(arguments, &path)?,
        [] => scenario::template(arguments.system, &arguments.name),
        [command] => with_stubs(arguments, &program_scenario(arguments, command, sample.as_ref())?)?,
        [first, further @ ..] if sample.is_some() => {
            let text = program_scenario(arguments, first, sample.as_ref())?;
            let with_options = |command: &String| {
                let words = split_command(command)?;
                Ok(ProgramTemplate::with_runtime_options(&words).unwrap_or(words))
            };
            let further: Vec<Vec<String>> = further.iter().map(with_options).collect::<Result<_, CliError>>()?;
            with_stubs(arguments, &learn::add_services(&text, &further).map_err(CliError::input)?)?
        }
        _ => return Err(CliError::input("error: --command can be repeated only with --from, --message or --request")),
    };
    if arguments.learn {
        return new_learn::complete(arguments, &path, Some(&text), sample.as_ref());
    }
    create_scenario(arguments, &path, &text)?;
    let mut out = std::io::stdout().lock();
    writeln!(out, "wrote {}", path.display())?;
    if arguments.command.is_empty() {
        writeln!(out, "try:   {} run {}", program(), path.display())?;
    } else {
        if Scenario::parse("", &text, &Default::default())
            .and_then(|it| it.resolve(1, None))
            .is_ok_and(|plan| plan.expect.flows.is_empty())
        {
            writeln!(out, "next:  switch on `facts` and `flows` in the file, so that the service's work is checked")?;
        }
        writeln!(out, "try:   {} sweep {} --crash-points", program(), path.display())?;
        writeln!(out, "then:  {} run {}", program(), path.display())?;
    }
    writeln!(out, "then:  {} sweep {} --variant search --seeds 200", program(), path.display())?;
    Ok(Status::Good)
}

/// The file for a name. A scenario that is to be completed may be given by its path, as for `odradek run`.
fn scenario_path(name: &str, completes: bool) -> Result<PathBuf, CliError> {
    let is_name =
        |name: &str| !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '_');
    let (given, folder) = (Path::new(name), Path::new(FOLDER));
    if is_name(name) {
        let path = folder.join(format!("{name}.toml"));
        return Ok(on_disk(given).filter(|it| completes && !path.exists() && it != given).unwrap_or(path));
    } else if completes && crate::output::is_stream(given) {
        return Err(CliError::input(format!("error: --learn cannot complete {name}, which is not a regular file")));
    } else if completes && !name.is_empty() {
        return Ok(on_disk(given).or_else(|| on_disk(&folder.join(name))).unwrap_or_else(|| given.to_owned()));
    }
    let stem = given.file_stem().and_then(|it| it.to_str()).filter(|it| name.ends_with(".toml") && is_name(it));
    let help = stem.map(|it| format!("\nhelp: the name `{it}` gives {FOLDER}/{it}.toml")).unwrap_or_default();
    Err(CliError::input(format!("error: invalid scenario name `{name}`: use letters, digits, `-` and `_`{help}")))
}

/// Refuses the options that would have no effect.
fn check_options(New { learn, command, from, writes, stub, .. }: &New) -> Result<(), CliError> {
    if !learn && !writes.is_empty() && (command.is_empty() || !from.is_empty()) {
        Err(CliError::input("error: --writes needs --learn, or --command without --from"))
    } else if !learn && !stub.is_empty() && command.is_empty() && from.is_empty() {
        Err(CliError::input("error: --stub needs a program that calls it\nhelp: add --command, --from or --learn"))
    } else {
        Ok(())
    }
}

/// Parses the text of a new scenario, and tries its schemas and records.
pub(super) fn parse(text: &str) -> Result<Scenario, plan::ScenarioError> {
    Scenario::parse("", text, &scenario::Options { encoders: Some(&formats::AllEncoders), ..Default::default() })
}

/// Adds the stubs of the arguments to a new scenario, which must be valid.
pub(super) fn with_stubs(arguments: &New, text: &str) -> Result<String, CliError> {
    let text = learn::add_stubs(text, &arguments.stub).map_err(CliError::input)?;
    match parse(&text) {
        Ok(_) => Ok(text),
        Err(error) => Err(CliError::input(format!("error: --stub: {}", error.diagnostics[0].message))),
    }
}

/// Returns a valid scenario for the files of `--topics`, and prints the remarks about them.
fn deployment_scenario(arguments: &New, path: &Path) -> Result<String, CliError> {
    let New { name, topics, system, profile, var, cluster, .. } = arguments;
    let options = deployment_files::options(profile, var, cluster);
    let deployment = deployment_files::read(topics, &options)?;
    let described = deployment.cluster.system();
    if ![described, plan::System::default()].contains(system) {
        return Err(CliError::input(format!("error: --topics describes {described}, and --system says {system}")));
    }
    create_folder_of(path)?;
    let text = import::new_scenario(name, Path::new(FOLDER), &deployment, topics, &options);
    let mut scenario = Source::unwritten(path, &text).parse(&Default::default())?;
    if scenario.assumed.is_empty() {
        // A scenario that has the tables itself does not show the remarks later.
        let imported = deployment.import();
        (scenario.assumed, scenario.deployment_warnings) = (imported.assumed, imported.warnings);
    }
    import::print_remarks(&scenario);
    Ok(text)
}

/// Writes a new scenario, with references in place of its secrets.
pub(super) fn create_scenario(arguments: &New, path: &Path, text: &str) -> Result<(), CliError> {
    create_folder_of(path)?;
    let scenario = Referring::new(text.to_owned(), path, &arguments.var);
    create(path, &learn::layout::with_short_lines(&scenario.text))?;
    scenario.print_note();
    Ok(())
}

fn create_folder_of(file: &Path) -> Result<(), CliError> {
    let folder = file.parent().unwrap_or(Path::new(FOLDER));
    fs::create_dir_all(folder).map_err(|error| CliError::file(folder, "create", &error))
}

/// Writes a file that does not exist yet. A failure leaves no file.
pub(super) fn create(path: &Path, text: &str) -> Result<(), CliError> {
    create_folder_of(path)?;
    crate::output::create_new(path, text)
}

fn split_command(command: &str) -> Result<Vec<String>, CliError> {
    scenario::split_command(command)
        .map_err(|problem| CliError::input(format!("error: --command: {}", problem.message)))
}

/// Returns a valid scenario for the service that `command` starts.
fn program_scenario(arguments: &New, command: &str, sample: Option<&Sample>) -> Result<String, CliError> {
    let command = split_command(command)?;
    let names = |given: &[String]| {
        let names = given.iter().enumerate().filter(|(index, name)| !given[..*index].contains(name));
        names.map(|(_, name)| name.trim().to_owned()).collect()
    };
    let (mut reads, writes, mut port) = (names(&arguments.reads), names(&arguments.writes), arguments.port);
    let has_exchanges = arguments.system.keys_of("producer").any(|key| key.name == "exchange");
    let has_several = arguments.command.len() > 1;
    match sample {
        Some(Sample::Requests { input, .. }) if port.is_none() && !has_several => {
            port = input.port();
            if port == Some(80) {
                errln!("note: the sample leads to port 80; if your service listens on another, add --port");
            }
        }
        Some(Sample::Message(message)) if !has_exchanges || !message.destination.contains(':') => {
            reads = vec![message.destination.clone()]
        }
        _ => {}
    }
    let (system, name) = (arguments.system, arguments.name.clone());
    // The file is in scenarios/, below the folder in which the command works.
    let template = ProgramTemplate { system, name, command, dir: "..".into(), reads, writes };
    let path = arguments.path.as_deref().unwrap_or_default();
    let text = match port {
        // A port gives a `[[service]]`, which does not say what it reads. `learn::add_services` removes the port.
        _ if has_several => template.render_for_learning(Some((80, path)), true),
        _ if arguments.learn => template.render_for_learning(port.map(|port| (port, path)), sample.is_some()),
        Some(port) => template.render_for_requests(port, path),
        None if arguments.ordered => template.render_ordered(),
        None => template.render(),
    };
    match parse(&text) {
        Ok(_) => Ok(text),
        Err(error) => Err(CliError::input(format!("error: {}", error.diagnostics[0].message))),
    }
}
