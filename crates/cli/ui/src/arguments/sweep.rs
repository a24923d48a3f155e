//! The arguments of `odradek sweep`, `odradek merge` and `odradek accept`.

use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use results::crash_points::{Failure, InputCheck};

use super::values::{duration, seeds, shard};
use super::{Changes, Variants, Vary};

/// `odradek sweep`
#[derive(Args)]
#[command(group = clap::ArgGroup::new("work").multiple(true))]
pub struct Sweep {
    /// Scenario files, folders of them, or names of built-in scenarios.
    #[arg(required = true, value_name = "SCENARIO")]
    pub scenarios: Vec<PathBuf>,
    /// The seeds to run with each variant. 100, 0..100, 0..=99 and 0-99 all mean 0 to 99. Required without --crash-points or --guided.
    #[arg(long, value_name = "SEEDS", value_parser = seeds, required_unless_present_any = ["guided", "crash_points"], group = "work")]
    pub seeds: Option<Range<u64>>,
    /// Try each fault at each step of your services, instead of the scenario's faults. With --budget, also try a second fault during recovery.
    #[arg(long, conflicts_with_all = ["guided", "ledger"], group = "work", help_heading = "Crash points")]
    pub crash_points: bool,
    /// Try only the crash points that are most likely to fail, about twelve per service, and an outage of each peer.
    #[arg(long, requires = "crash_points", conflicts_with_all = ["shard", "failed"], help_heading = "Crash points")]
    pub quick: bool,
    /// Try only the steps of this service (repeatable).
    #[arg(long, value_name = "NAME", value_delimiter = ',', requires = "crash_points", help_heading = "Crash points")]
    pub service: Vec<String>,
    /// Try only the steps whose name contains this text (repeatable).
    #[arg(long, value_name = "TEXT", requires = "crash_points", help_heading = "Crash points")]
    pub step: Vec<String>,
    /// Try only this kind of fault (repeatable).
    #[arg(long, value_name = "NAME", value_delimiter = ',', ignore_case = true, value_parser = failure(), requires = "crash_points", help_heading = "Crash points")]
    pub failure: Vec<Failure>,
    /// Make only this check without faults, and try no crash point (repeatable).
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = input_check(), requires = "crash_points", conflicts_with_all = ["quick", "service", "step", "failure", "failed", "shard"], help_heading = "Crash points")]
    pub check: Vec<InputCheck>,
    /// Try only the crash points that failed in the previous sweep with this --out.
    #[arg(long, requires = "crash_points", conflicts_with_all = ["service", "step", "failure", "shard"], help_heading = "Crash points")]
    pub failed: bool,
    /// Spend half of the runs on adding faults to runs that reached a rare state. Needs --seeds or --budget.
    #[arg(long, help_heading = "Guided search")]
    pub guided: bool,
    /// The folder in which a guided sweep saves promising runs, so that the next sweep can continue from them.
    #[arg(long, value_name = "DIR", requires = "guided", help_heading = "Guided search")]
    pub corpus: Option<PathBuf>,
    #[command(flatten)]
    pub variants: Variants,
    /// Run each seed with each of these values, as in topic.orders.partitions=3,6,12, and compare them. Takes only the default variant, if
    /// the scenario has one.
    #[arg(long, value_name = "PATH=A,B,C", value_parser = Vary::parse, conflicts_with_all = ["guided", "crash_points"])]
    pub vary: Option<Vary>,
    /// The number of worker processes; default: one per core.
    #[arg(long, short, value_name = "N", help_heading = "Limits")]
    pub jobs: Option<usize>,
    /// Split the work into N parts, and run only part I. The first part is 0.
    #[arg(long, value_name = "I/N", value_parser = shard, requires = "work", help_heading = "Limits")]
    pub shard: Option<(usize, usize)>,
    /// Stop starting new runs after this time, such as 10m.
    #[arg(long, value_name = "TIME", value_parser = duration, help_heading = "Limits")]
    pub budget: Option<Duration>,
    /// Stop a run after this much real time and report it as hung; default: 300s, or longer on an original broker.
    #[arg(long, value_name = "TIME", value_parser = duration, help_heading = "Limits")]
    pub timeout: Option<Duration>,
    /// Stop after the first failure.
    #[arg(long, help_heading = "Limits")]
    pub fail_fast: bool,
    /// Write a report as JUnit XML.
    #[arg(long, value_name = "FILE", help_heading = "Results")]
    pub junit: Option<PathBuf>,
    /// The file that records when each failure was first and last seen.
    #[arg(long, value_name = "FILE", default_value = sweep::ledger::DEFAULT_PATH, help_heading = "Results")]
    pub ledger: PathBuf,
    /// Where results and failing runs go, instead of runs/sweep or runs/crash-points.
    #[arg(long, value_name = "DIR", help_heading = "Results")]
    pub out: Option<PathBuf>,
    #[command(flatten)]
    pub changes: Changes,
    /// Exit with status 0 if no check failed, even if some checks could not be made.
    #[arg(long, help_heading = "Results")]
    pub allow_incomplete: bool,
    /// Start your services afresh in every run, instead of resuming them from checkpoints.
    #[arg(long, help_heading = "Crash points")]
    pub no_checkpoints: bool,
    /// Also print the evidence for each finding, more figures, and more commands to try.
    #[arg(long, short, help_heading = "Results")]
    pub verbose: bool,
    /// Print one JSON object per run, and a summary at the end, instead of text.
    #[arg(long, help_heading = "Results")]
    pub json: bool,
}

/// `odradek merge`
#[derive(Args)]
pub struct Merge {
    /// Folders of sweeps, or their results.jsonl.
    #[arg(required = true, value_name = "DIR|FILE")]
    pub results: Vec<PathBuf>,
    /// Add the runs that guided sweeps saved to this folder, for use with `sweep --corpus`.
    #[arg(long, value_name = "DIR")]
    pub corpus: Option<PathBuf>,
    /// Write a report as JUnit XML.
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// The file that records when each failure was first and last seen.
    #[arg(long, value_name = "FILE", default_value = sweep::ledger::DEFAULT_PATH)]
    pub ledger: PathBuf,
    /// Exit with status 0 if no check failed, even if some checks could not be made.
    #[arg(long)]
    pub allow_incomplete: bool,
    /// Also print the evidence for each finding, more figures, and more commands to try.
    #[arg(long, short)]
    pub verbose: bool,
    /// Print the summary as one JSON object.
    #[arg(long)]
    pub json: bool,
}

/// `odradek accept`
#[derive(Args)]
pub struct Accept {
    /// The names of findings, as the table prints them.
    #[arg(value_name = "NAME", required_unless_present = "all")]
    pub names: Vec<String>,
    /// Accept all new findings.
    #[arg(long, conflicts_with = "names")]
    pub all: bool,
    /// Why you accept the findings, such as a link to a ticket.
    #[arg(long, value_name = "TEXT")]
    pub reason: String,
    /// The folder that `sweep --crash-points` wrote. Repeat the option for each shard.
    #[arg(long, value_name = "DIR", default_value = crash_points::store::FOLDER)]
    pub from: Vec<PathBuf>,
}

fn input_check() -> impl TypedValueParser<Value = InputCheck> {
    let by_name = |name: String| InputCheck::ALL.into_iter().find(|it| it.slug() == name).expect("a listed name");
    PossibleValuesParser::new(InputCheck::ALL.map(InputCheck::slug)).map(by_name)
}

fn failure() -> impl TypedValueParser<Value = Failure> {
    let mut all = Failure::ALL;
    all.sort();
    let by_name =
        move |name: String| all.into_iter().find(|it| it.slug().eq_ignore_ascii_case(&name)).expect("a listed name");
    // clap keeps the names for the life of the process.
    PossibleValuesParser::new(all.map(|it| &*it.slug().leak())).map(by_name)
}
