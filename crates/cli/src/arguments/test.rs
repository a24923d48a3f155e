//! Defines the arguments of `odradek test`.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use super::values::duration;

/// `odradek test`
#[derive(Args)]
pub struct Test {
    /// Scenario files, plan files or folders; default: the nearest folder scenarios/.
    #[arg(value_name = "PATH")]
    pub paths: Vec<PathBuf>,
    /// Run only the tests whose name contains this text.
    #[arg(long, value_name = "TEXT")]
    pub filter: Option<String>,
    /// Store every new or changed snapshot of a run that passes.
    #[arg(long)]
    pub accept: bool,
    /// Show each new or changed snapshot, and ask whether to store it.
    #[arg(long, conflicts_with_all = ["accept", "json"])]
    pub review: bool,
    /// The folder of snapshots, instead of snapshots/ beside scenarios/.
    #[arg(long, value_name = "DIR")]
    pub snapshots: Option<PathBuf>,
    /// The number of worker processes; default: one per core.
    #[arg(long, value_name = "N")]
    pub jobs: Option<usize>,
    /// Stop a run after this wall time and report it as hung.
    #[arg(long, value_name = "TIME", value_parser = duration, default_value = "300s")]
    pub timeout: Duration,
    /// Write a report as JUnit XML.
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Print one JSON object a test, and a summary at the end, instead of text.
    #[arg(long)]
    pub json: bool,
}
