//! Implements the `odradek` command line: arguments, files and terminal output. The simulation is in the crate `sim`.

// The command line runs outside the simulation: it reads files, starts processes and uses the real clock.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
// `println!` and `eprintln!` panic on a closed pipe. Use `errln!` and `output` instead.
#![deny(clippy::print_stderr, clippy::print_stdout)]

#[macro_use(errln)]
extern crate runner;

// A crate that nothing names is not linked.
use allocator as _;

mod arguments;
mod assess;
mod brokers;
mod commands;
mod deployment_files;
mod input;
mod output;
mod report;
mod screens;
mod shrinking;
mod snapshot;

use std::process::ExitCode;

pub use input::embedded::Embedded;
use runner::{Status, worker};

use arguments::Command;
use runner::error::CliError;

// The tests of this repository compare their runs through the code of `odradek test`.
pub use snapshot::check as check_snapshot;

/// Parses the arguments of this process and runs the command.
pub fn main(embedded: Embedded) -> ExitCode {
    embedded.install();
    let arguments = match arguments::parse() {
        Ok(arguments) => arguments,
        // The message quotes arguments and files, so it is escaped like all other output.
        Err(error) if error.use_stderr() => {
            runner::progress::print_error(error.to_string().trim_end());
            return ExitCode::from(Status::BadInput as u8);
        }
        Err(help) => help.exit(),
    };
    note_slow_build(&arguments.command);
    let result = dispatch(arguments.command);
    runner::interrupt::end_if_requested();
    match result {
        Ok(status) => ExitCode::from(status as u8),
        Err(error) => {
            // A closed pipe (`odradek show ... | head`) is not an error. Commands whose exit status reports a result
            // write through `output::stdout`, which ignores it.
            if !error.is_broken_pipe() {
                runner::progress::print_error(&error);
            }
            ExitCode::from(error.status() as u8)
        }
    }
}

/// Names the fast build, if `cargo run` has started an unoptimised one for a command that simulates.
fn note_slow_build(command: &Command) {
    let is_cargo_run = std::env::var("CARGO_PKG_NAME").is_ok_and(|package| package == "odradek-cli");
    let simulates = matches!(
        command,
        Command::Run(_) | Command::Sweep(_) | Command::Test(_) | Command::Shrink(_) | Command::Assess(_)
    );
    if cfg!(debug_assertions) && is_cargo_run && simulates {
        errln!("note: this build is not optimised; `cargo run --release` gives the same results ten times as fast");
    }
}

fn dispatch(command: Command) -> Result<Status, CliError> {
    match command {
        Command::Assess(assess) => commands::assess::assess(&assess),
        Command::Run(run) => commands::run::run(&run),
        Command::Test(test) => commands::test::test(&test),
        Command::Plan(plan) => commands::plan::plan(&plan),
        Command::Replay(replay) => commands::replay::replay(&replay),
        Command::Sweep(sweep) if sweep.crash_points => commands::crash_points::sweep(&sweep),
        Command::Merge(merge) if merge.results.iter().any(|it| crash_points::store::find(it).is_some()) => {
            commands::crash_points::merge(&merge)
        }
        Command::Sweep(sweep) => commands::sweep::sweep(&sweep),
        Command::Accept(accept) => commands::accept::accept(&accept),
        Command::Redact(redact) => commands::redact::redact(&redact),
        Command::Shrink(shrink) => commands::shrink::shrink(&shrink),
        Command::Likelihood(likelihood) => commands::likelihood::likelihood(&likelihood),
        Command::Merge(merge) => commands::sweep::merge(&merge),
        Command::Check(check) => commands::check::check(&check),
        Command::Show(show) => commands::show::show(&show),
        Command::Export(export) => commands::export::export(&export),
        Command::Report(report) => commands::report::report(&report),
        Command::View(view) => commands::view::view(&view),
        Command::Serve(serve) => commands::serve::serve(&serve),
        Command::Confirm(confirm) => commands::confirm::confirm(&confirm),
        Command::Images(images) => commands::images::images(&images),
        Command::Install(install) => commands::install::install(&install),
        Command::Fault(fault) => commands::control::fault(&fault),
        Command::State(control) => commands::control::state(&control),
        Command::Verdict(arguments) => commands::control::verdict(&arguments),
        Command::Scenarios(scenarios) => commands::scenarios::scenarios(&scenarios),
        Command::New(new) => commands::new::new(&new),
        Command::Explain(explain) => commands::explain::explain(&explain),
        Command::Flaws => commands::flaws::flaws(),
        Command::Diff(diff) => commands::diff::diff(&diff),
        Command::Completions(completions) => commands::completions::completions(&completions),
        Command::Worker => worker::serve(),
    }
}
