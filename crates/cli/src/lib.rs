//! The command line of Odradek: arguments, files and terminals. What it runs lives in crate `sim`.

// The command line is outside of the simulated world: it reads files, starts processes and looks at the real clock.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
// They panic when nobody reads any more: see `tell`.
#![deny(clippy::print_stderr, clippy::print_stdout)]

/// Writes an escaped line to standard error. A closed pipe (`2>&1 | head`) does not stop the command.
macro_rules! tell {
    ($($line:tt)*) => {{
        let line = ::state::printable(&format!($($line)*)) + "\n";
        let _ = std::io::Write::write_all(&mut std::io::stderr(), line.as_bytes());
    }};
}

/// A run allocates all the time, and this allocator is quicker at it than the system's.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

mod arguments;
mod bench;
mod commands;
mod directory;
mod encoding;
mod export;
mod failure;
mod input;
mod kafka;
mod likelihood;
mod lines;
mod output;
mod progress;
mod report;
mod result;
mod settings_file;
mod shipped;
mod shrinking;
mod source;
mod story;
mod sweep;
mod table;
mod worker;

use std::process::ExitCode;

use sim::Verdict;

use arguments::Command;
use failure::Failure;
use settings_file::SettingsFile;

/// What a command came to: an exit status that is a contract.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Status {
    /// As expected.
    Good = 0,
    /// An expectation failed.
    Failed = 1,
    /// Bad usage or input.
    BadInput = 2,
    /// A run itself broke.
    Broken = 3,
    /// `confirm` alone: the simulated and the real run did not share something that may decide the result.
    NotComparable = 4,
}

impl From<Verdict> for Status {
    fn from(verdict: Verdict) -> Status {
        match verdict {
            Verdict::Pass => Status::Good,
            Verdict::Fail => Status::Failed,
            Verdict::Error => Status::Broken,
        }
    }
}

/// Runs the program.
pub fn main() -> ExitCode {
    let arguments = match arguments::parse() {
        Ok(arguments) => arguments,
        // The message quotes arguments and files, so it is escaped like all other output.
        Err(error) if error.use_stderr() => {
            tell!("{}", error.to_string().trim_end());
            return ExitCode::from(Status::BadInput as u8);
        }
        Err(help) => help.exit(),
    };
    match dispatch(arguments.command) {
        Ok(status) => ExitCode::from(status as u8),
        Err(failure) => {
            // A reader that has gone away (`odradek show ... | head`) is no error. Commands whose status tells of more than that
            // write through `output`.
            if !failure.is_broken_pipe() {
                tell!("{failure}");
            }
            ExitCode::from(failure.status() as u8)
        }
    }
}

/// The files of settings that a command takes.
fn settings_files(command: &Command) -> &[SettingsFile] {
    match command {
        Command::Run(run) => &run.changes.properties,
        Command::Plan(plan) => &plan.changes.properties,
        Command::Sweep(sweep) => &sweep.changes.properties,
        Command::Check(check) => &check.changes.properties,
        Command::Confirm(confirm) => &confirm.changes.properties,
        Command::Serve(serve) if serve.scenario.is_some() => &serve.properties,
        _ => &[],
    }
}

fn dispatch(command: Command) -> Result<Status, Failure> {
    settings_files(&command).iter().for_each(SettingsFile::tell);
    match command {
        Command::Run(run) => commands::run::run(&run),
        Command::Plan(plan) => commands::plan::plan(&plan),
        Command::Replay(replay) => commands::replay::replay(&replay),
        Command::Sweep(sweep) => commands::sweep::sweep(&sweep),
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
        Command::Fault(fault) => commands::control::fault(&fault),
        Command::State(control) => commands::control::state(&control),
        Command::Verdict(control) => commands::control::verdict(&control),
        Command::Scenarios => commands::scenarios::scenarios(),
        Command::New(new) => commands::new::new(&new),
        Command::Explain(explain) => commands::explain::explain(&explain),
        Command::Flaws(flaws) if flaws.bench => commands::bench::bench(&flaws),
        Command::Flaws(_) => commands::flaws::flaws(),
        Command::Diff(diff) => commands::diff::diff(&diff),
        Command::Completions(completions) => commands::completions::completions(&completions),
        Command::Worker => worker::serve(),
    }
}
