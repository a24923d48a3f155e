//! `odradek assess`: simulates the standard failures on the cluster that the user's files describe.

use std::io::Write;
use std::path::PathBuf;

use assess::{Assessment, ChangeOptions, Error, PatchScope, RunReference};
use deployment::Deployment;
use runner::error::CliError;
use runner::{Pool, Status};

use crate::arguments::Assess;
use crate::assess::batches::PoolRunner;
use crate::assess::gate::Gate;
use crate::assess::patch::PATCH;
use crate::assess::repeat::Repeat;
use crate::assess::sarif::SARIF;
use crate::assess::terminal::understood;
use crate::assess::{Report, batches, html, json, patch, sarif, scenario_folder, terminal};
use crate::report::HTML;
use crate::{deployment_files, output};

/// Reads the files, and assesses them unless the arguments ask for less.
pub fn assess(arguments: &Assess) -> Result<Status, CliError> {
    let options = deployment_files::options(&arguments.profile, &arguments.var, &arguments.cluster);
    let files = deployment_files::collect(&arguments.paths)?;
    let deployment = files.read(&options)?;
    let gate = Gate::read(arguments)?;
    if arguments.understood {
        return print_understood(arguments, &deployment);
    }
    let from_files = Repeat::from_files(arguments, &options, &deployment);
    let (sources, change_options) = (files.sources(&options), change_options(arguments, &gate));
    let run_all = |runner: &mut PoolRunner<'_>| assess::assess_and_edit(&deployment, &sources, &change_options, runner);
    if let Some(name) = &arguments.run {
        return run_scenario(arguments, run_all, name, &from_files);
    }
    check_outputs(arguments)?;
    if !arguments.json {
        understood::screen(&deployment, arguments.verbose).print()?;
    }
    let mut runner = PoolRunner::new(Pool::new(arguments.jobs), None);
    let assessment = run_all(&mut runner).map_err(|error| to_cli_error(error, &from_files))?;
    for location in gate.unmatched(&assessment) {
        errln!("warning: {location}: no finding has this id; remove the line if the finding is fixed");
    }
    let patch = arguments.patch.as_deref().zip(assessment.patch.as_ref());
    let patch = patch.map(|(path, changes)| patch::write(path, changes)).transpose()?;
    let repeat = arguments.scenarios.clone().map_or(from_files, Repeat::Folder);
    let report = Report { assessment, gate, repeat, patch };
    match arguments.json {
        true => writeln!(output::stdout(), "{}", json::assessment(&report))?,
        false => terminal::results(&report, arguments.verbose).print()?,
    }
    if let Some(path) = &arguments.html {
        output::write(path, HTML, html::render(&report))?;
    }
    if let Some(path) = &arguments.sarif {
        output::write(path, SARIF, sarif::render(&report))?;
    }
    if let Some(folder) = &arguments.scenarios {
        scenario_folder::write(folder, &report.assessment, &runner.scenarios)?;
        scenario_folder::write_deployment(folder, &deployment, &arguments.paths, &options)?;
    }
    Ok(report.gate.status(&report.assessment))
}

fn change_options(arguments: &Assess, gate: &Gate) -> ChangeOptions {
    ChangeOptions {
        accepted: gate.accepted_ids(),
        patch: arguments.patch.is_some().then_some(if arguments.new_cluster {
            PatchScope::NewCluster
        } else {
            PatchScope::RunningCluster
        }),
    }
}

fn check_outputs(arguments: &Assess) -> Result<(), CliError> {
    let is_pipe = |path: &PathBuf| path.as_os_str() == "-" || !(path.is_file() || path.is_dir());
    if arguments.patch.is_some() && arguments.paths.iter().any(is_pipe) {
        return Err(CliError::input(
            "error: --patch needs files, and an input is a pipe\n\
             help: name the files that produce it, such as the chart's values, or save it to a file first",
        ));
    }
    let outputs =
        [("--html", &arguments.html, HTML), ("--sarif", &arguments.sarif, SARIF), ("--patch", &arguments.patch, PATCH)];
    let outputs: Vec<_> = outputs.iter().filter_map(|(name, path, kind)| Some((name, path.as_ref()?, *kind))).collect();
    for (index, (name, path, kind)) in outputs.iter().enumerate() {
        output::check(path, *kind)?;
        if let Some((other, path, _)) = outputs[..index].iter().find(|(_, it, _)| output::is_same_file(it, path)) {
            return Err(CliError::input(format!("error: {other} and {name} both name {}", path.display())));
        }
    }
    arguments.scenarios.iter().try_for_each(|folder| scenario_folder::check(folder))
}

/// Implements `--understood`.
fn print_understood(arguments: &Assess, deployment: &Deployment) -> Result<Status, CliError> {
    if arguments.json {
        writeln!(output::stdout(), "{}", json::understood(deployment))?;
    } else {
        let mut screen = understood::screen(deployment, arguments.verbose);
        understood::add_messages(&mut screen, "no effect: ", &deployment.ineffective, arguments.verbose);
        screen.print()?;
    }
    Ok(Status::Good)
}

/// Implements `--run`. The scenario of a fix depends on earlier results, so the assessment runs until it reaches it.
fn run_scenario(
    arguments: &Assess,
    run_all: impl Fn(&mut PoolRunner<'_>) -> Result<Assessment, Error>,
    name: &str,
    repeat: &Repeat,
) -> Result<Status, CliError> {
    let mut runner = PoolRunner::new(Pool::new(arguments.jobs), Some(name));
    match run_all(&mut runner) {
        Ok(_) | Err(Error::Stopped) => {}
        Err(error) => return Err(to_cli_error(error, repeat)),
    }
    let Some(scenario) = runner.scenarios.remove(name) else {
        return Err(CliError::input(format!(
            "error: the assessment of these files has no scenario `{name}`\n\
             help: without --run, --verbose lists the command of each cell"
        )));
    };
    drop(runner);
    let plan = batches::plan(&scenario, arguments.seed.unwrap_or(1)).map_err(CliError::broken)?;
    super::run::run_generated(plan, arguments.verbose, arguments.json)
}

fn to_cli_error(error: Error, repeat: &Repeat) -> CliError {
    match &error {
        Error::Unsupported(_) => CliError::input(format!("error: {error}")),
        Error::Broken { scenario, seed, .. } => {
            let again = repeat.command(&RunReference { scenario: scenario.clone(), seed: *seed });
            CliError::broken(format!("error: {error}\nagain: {again}"))
        }
        Error::Stopped => CliError::broken(format!("error: {error}")),
    }
}
