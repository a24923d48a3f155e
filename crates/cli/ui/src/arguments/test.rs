//! Defines the arguments of `odradek test`.

use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgAction, Args};

use super::values::duration;
use super::{Changes, Release};

/// `odradek test`
#[derive(Args, Clone)]
pub struct Test {
    /// Scenario files, plan files or folders; default: the nearest folder scenarios/.
    #[arg(value_name = "PATH")]
    pub paths: Vec<PathBuf>,
    /// Run only the tests whose name contains this text.
    #[arg(long, value_name = "TEXT")]
    pub filter: Option<String>,
    /// Try only the crash points that are most likely to fail, even if the scenario has `crash_points = true`.
    #[arg(long)]
    pub quick: bool,
    /// Store every new or changed snapshot of a run that passes.
    #[arg(long)]
    pub accept: bool,
    /// Show each new or changed snapshot, and ask whether to store it.
    #[arg(long, conflicts_with_all = ["accept", "json"])]
    pub review: bool,
    /// Report what got worse or better since your branch left this commit, or compared with the checkout in this folder.
    #[arg(long, value_name = "REF|DIR")]
    pub against: Option<String>,
    /// How many seeds to run for each changed test; default: 20, or 3 with your own services.
    #[arg(long, value_name = "N", requires = "against", help_heading = "With --against", value_parser = clap::value_parser!(u64).range(1..=100_000))]
    pub seeds: Option<u64>,
    /// Whether a test that is worse than in the base gives exit status 1.
    #[arg(long, requires = "against", help_heading = "With --against", value_name = "BOOL", action = ArgAction::Set, num_args = 0..=1, require_equals = true, default_value_t = true, default_missing_value = "true")]
    pub fail_if_worse: bool,
    /// The folder of snapshots, instead of snapshots/ beside scenarios/.
    #[arg(long, value_name = "DIR")]
    pub snapshots: Option<PathBuf>,
    /// Run the original broker, and keep separate snapshots for it. Give the folder of a release, or a version from `odradek install`.
    #[arg(long, value_name = "DIR|VERSION", value_parser = Release::parse)]
    pub original: Option<Release>,
    /// The number of worker processes; default: one per core.
    #[arg(long, short, value_name = "N")]
    pub jobs: Option<usize>,
    /// Stop a run after this much real time and report it as hung; default: 300s, or longer on an original broker.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub timeout: Option<Duration>,
    /// Write a report as JUnit XML.
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Exit with status 0 if no check failed, even if some checks could not be made.
    #[arg(long)]
    pub allow_incomplete: bool,
    /// Start your services afresh in every run, instead of resuming them from checkpoints.
    #[arg(long)]
    pub no_checkpoints: bool,
    /// Print one JSON object per test, and a summary at the end, instead of text.
    #[arg(long)]
    pub json: bool,
}

impl Test {
    /// The changes to every scenario.
    pub fn changes(&self) -> Changes {
        Changes { original: self.original.clone(), ..Changes::default() }
    }
}
