//! `odradek new --from`: writes the scenario for the application of a compose file.

use std::io::{BufRead, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use deployment::application::{Application, EntryKind, Machine, MissingCommand, SECRETS_FOLDER};
use deployment::{Input, Options};
use learn::samples::Sample;
use plan::Problem;
use plan::secrets::{Document, Masker};
use runner::Status;
use runner::error::CliError;
use scenario::ProgramTemplate;

use super::new::create;
use crate::arguments::New;
use crate::arguments::command_line::program;
use crate::deployment_files;
use crate::deployment_files::Disk;

/// The files that compose looks for in a folder, in its order.
const USUAL_NAMES: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

pub(super) fn new_from(arguments: &New, path: &Path, sample: Option<&Sample>) -> Result<Status, CliError> {
    let options = deployment_files::options(&arguments.profile, &arguments.var, &arguments.cluster);
    let inputs = inputs(&arguments.from, &options)?;
    let application = Application::read(&inputs, &Disk, &options);
    let mut application = application.map_err(|message| CliError::input(format!("error: {message}")))?;
    if !arguments.only.is_empty() {
        application.keep_only(&arguments.only).map_err(|problem| CliError::problem(Path::new("--only"), &problem))?;
    }
    for given in &arguments.command {
        let form = || Problem::with_help("expected SERVICE=COMMAND", "write --command api=\"python api.py\"");
        let parts = given.split_once('=').filter(|(service, _)| !service.is_empty() && !service.contains(' '));
        let result = parts.ok_or_else(form).and_then(|(service, line)| application.set_command(service, line));
        result.map_err(|problem| CliError::problem(Path::new("--command"), &problem))?;
    }
    if !arguments.no_images {
        super::new_images::use_images(&mut application, arguments, &inputs).inspect(|advice| errln!("note: {advice}"));
    }
    if io::stdin().is_terminal() && io::stderr().is_terminal() {
        ask(&mut application)?;
    }
    check_complete(&application.missing_commands())?;
    if application.is_empty() {
        let help = "name the file that starts the broker or the databases, or add --command NAME=COMMAND";
        let problem = Problem::with_help("this has no broker, database or service to simulate", help);
        return Err(CliError::problem(&arguments.from[0], &problem));
    }
    // The file is in scenarios/, below the current folder.
    let write = if arguments.learn { Application::scenario_without_examples } else { Application::scenario };
    let text = write(&application, &arguments.name, Path::new(".."));
    // The built-in variant `search` needs a cluster.
    let text = if application.system().is_some() { text } else { text + "\n# [chaos]\n" };
    if let Err(error) = super::new::parse(&text) {
        let first = &error.diagnostics[0];
        let line =
            if first.source.is_empty() { String::new() } else { format!("\nthe line would be: {}", first.source) };
        return Err(CliError::input(format!("error: the scenario would be invalid: {}{line}", first.message)));
    }
    let text = learn::add_runtime_options(&text, ProgramTemplate::with_runtime_options).map_err(CliError::input)?;
    let text = super::new::with_stubs(arguments, &text)?;
    let masker = Document::new(text.clone(), &[]).into_masker();
    write_configs(&application, &text, &masker)?;
    application.warnings().iter().for_each(|warning| errln!("warning: {}", masker.hide(warning.to_string())));
    if arguments.learn {
        print_parts(&application, &masker)?;
        return super::new_learn::complete(arguments, path, Some(&text), sample);
    }
    super::new::create_scenario(arguments, path, &text)?;
    print_summary(&application, path, &masker)?;
    Ok(Status::Good)
}

/// Writes the configs whose text is in the compose file, and names those with a secret, which the user must write.
fn write_configs(application: &Application, scenario: &str, masker: &Masker) -> Result<(), CliError> {
    let is_used = |file: &Path| file.file_name().is_some_and(|name| scenario.contains(&*name.to_string_lossy()));
    for (file, content) in application.files().iter().filter(|(file, _)| is_used(file)) {
        if fs::read_to_string(file).ok().as_ref() == Some(content) {
            continue;
        }
        let name = file.display().to_string();
        let name = state::one_line(&name);
        let has_secret = masker.hide(content.clone()) != *content || plan::hide_secrets(content) != **content;
        if has_secret || file.starts_with(SECRETS_FOLDER) {
            errln!(
                "note: a config or a secret of the compose file is not copied, so write it to {name}, and let git ignore that"
            );
        } else {
            create(file, content)?;
            errln!("note: wrote {name}, which has a config of the compose file");
        }
    }
    Ok(())
}

/// Reads the named files. As for `docker compose`, a folder stands for those of `COMPOSE_FILE`, or for its compose file and that
/// file's override.
fn inputs(paths: &[PathBuf], options: &Options) -> Result<Vec<Input>, CliError> {
    let current = env::current_dir().unwrap_or_default();
    let mut files = Vec::new();
    // Relative paths keep the scenario valid on other machines.
    for path in paths.iter().map(|path| path.strip_prefix(&current).unwrap_or(path)) {
        if Disk.entry(path) != Some(EntryKind::Folder) {
            files.push(path.to_owned());
            let unnamed = override_of(path).filter(|_| paths.len() == 1);
            unnamed.inspect(|it| {
                errln!("warning: {} is not read\nhelp: add --from {0}, or name the folder", it.display())
            });
            continue;
        }
        if let listed @ [_, ..] = &deployment::listed_files(path, &Disk, options)[..] {
            files.extend_from_slice(listed);
            continue;
        }
        let main = USUAL_NAMES.iter().map(|name| path.join(name)).find(|file| file.is_file()).ok_or_else(|| {
            let text = format!("this folder has none of {}", USUAL_NAMES.join(", "));
            CliError::problem(path, &Problem::with_help(text, "name the compose file"))
        })?;
        files.extend([main.clone()].into_iter().chain(override_of(&main)));
    }
    files.iter().map(|path| Ok(deployment_files::input(path, deployment_files::text(path)?))).collect()
}

fn override_of(file: &Path) -> Option<PathBuf> {
    ["override.yaml", "override.yml"].into_iter().map(|end| file.with_extension(end)).find(|path| path.is_file())
}

fn describe(MissingCommand { service, reason, original, .. }: &MissingCommand) -> String {
    let original = original.as_ref().map(|line| format!("\n    its container runs: {line}")).unwrap_or_default();
    format!("  {service}: {reason}{original}")
}

/// Asks for each missing command, until the input ends.
fn ask(application: &mut Application) -> Result<(), CliError> {
    let missing = application.missing_commands();
    if !missing.is_empty() {
        errln!("Type the command that starts each service on this machine, or nothing to leave it out.");
    }
    let mut lines = io::stdin().lock().lines();
    for it in &missing {
        errln!("{}", describe(it));
        loop {
            let prompt = state::printable(&format!("    command in {}: ", it.dir.display()));
            io::stderr().write_all(prompt.as_bytes())?;
            let Some(Ok(line)) = lines.next() else {
                errln!("");
                return Ok(());
            };
            match application.set_command(&it.service, &line) {
                Ok(()) => break,
                Err(problem) => errln!("    {}", problem.message),
            }
        }
    }
    Ok(())
}

fn check_complete(missing: &[MissingCommand]) -> Result<(), CliError> {
    let Some(first) = missing.first() else { return Ok(()) };
    let line = |it: &MissingCommand| format!("{}\n    it would run in {}\n", describe(it), it.dir.display());
    let options: String = missing.iter().map(|it| format!(" --command {}=\"COMMAND\"", it.service)).collect();
    Err(CliError::input(format!(
        "error: the command of these services is not known:\n{}help: add{options}\n\
         help: an empty command leaves a service out, as in --command {}=",
        missing.iter().map(line).collect::<String>(),
        first.service
    )))
}

/// Says what became of each service.
fn print_parts(application: &Application, masker: &Masker) -> io::Result<()> {
    let (mut out, summary) = (io::stdout().lock(), application.summary());
    let width = summary.iter().map(|(service, _)| service.len()).max().unwrap_or(0);
    for (service, part) in summary {
        let part = masker.hide(part).replace('\n', " ");
        writeln!(out, "{}", state::printable(&format!("  {service:width$}  {part}")))?;
    }
    Ok(())
}

fn print_summary(application: &Application, path: &Path, masker: &Masker) -> io::Result<()> {
    let (mut out, path) = (io::stdout().lock(), path.display());
    writeln!(out, "wrote {path}")?;
    print_parts(application, masker)?;
    writeln!(out, "note:  the file has the value of each variable that does not look secret")?;
    match application.has_services() {
        true if !application.has_host_services() => writeln!(out, "next:  complete the parts marked \"to fill in\"")?,
        true => writeln!(out, "next:  install the services' libraries, and complete the parts marked \"to fill in\"")?,
        false => writeln!(out, "next:  add your service, and complete the other parts marked \"to fill in\"")?,
    }
    writeln!(out, "try:   {} run {path}", program())?;
    writeln!(out, "then:  {} sweep {path} --crash-points", program())?;
    let search = application.system().map_or("", |_| " --variant search");
    writeln!(out, "then:  {} sweep {path}{search} --seeds 50", program())
}

impl Machine for Disk {
    fn entry(&self, path: &Path) -> Option<EntryKind> {
        let metadata = Path::new(".").join(path).metadata().ok()?;
        #[cfg(unix)]
        let is_executable = std::os::unix::fs::PermissionsExt::mode(&metadata.permissions()) & 0o111 != 0;
        #[cfg(not(unix))]
        let is_executable = true;
        Some(match (metadata.is_dir(), is_executable) {
            (true, _) => EntryKind::Folder,
            (false, true) => EntryKind::Executable,
            (false, false) => EntryKind::File,
        })
    }

    fn list(&self, folder: &Path) -> Vec<String> {
        let entries = fs::read_dir(Path::new(".").join(folder)).into_iter().flatten().flatten();
        let mut names: Vec<String> = entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
        names.sort();
        names
    }

    fn has_program(&self, name: &str) -> bool {
        which::which(name).is_ok()
    }
}
