//! Defines the arguments. The doc comments are the `--help` text.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Parser, value_parser};
use plan::SEED_LIMIT;
use serde::{Deserialize, Serialize};

/// Measures how soon random faults find each flaw. Repeat the command to resume.
#[derive(Parser)]
#[command(name = "flaw-bench")]
pub struct Arguments {
    /// The flaws to measure; default: all that can be switched on.
    #[arg(value_name = "NAME")]
    pub names: Vec<String>,
    /// Compare search methods instead, and give each this much CPU time per flaw, such as 5m.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    #[arg(conflicts_with_all = ["seeds", "ranges", "attempts", "reasons"])]
    pub cpu: Option<Duration>,
    /// With --cpu, the searches to compare, separated by commas; default: all.
    #[arg(long, value_name = "SEARCH", value_enum, value_delimiter = ',', requires = "cpu")]
    pub search: Vec<SearchKind>,
    /// The seed at which each search begins.
    #[arg(long, value_name = "SEED", value_parser = value_parser!(u64).range(..SEED_LIMIT), default_value_t = 0)]
    pub first_seed: u64,
    /// The number of seeds to run with the scenarios in chaos/.
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..SEED_LIMIT), default_value_t = 1000)]
    pub seeds: u64,
    /// The number of disjoint seed ranges to search.
    #[arg(long, value_name = "N", default_value_t = 5)]
    pub ranges: usize,
    /// The number of worker processes; default: one per core.
    #[arg(long, short, value_name = "N")]
    pub jobs: Option<usize>,
    /// Stop a run after this much real time and report it as hung.
    #[arg(long, value_name = "TIME", value_parser = duration, default_value = "120s")]
    pub timeout: Duration,
    /// The largest number of smaller runs to try when shrinking a failure. 0 turns shrinking off.
    #[arg(long, value_name = "N", default_value_t = 400)]
    pub attempts: usize,
    /// The folder that holds chaos/*.toml, search/*.toml and flaws/NAME.toml.
    #[arg(long, value_name = "DIR", default_value = "scenarios")]
    pub scenarios: PathBuf,
    /// Where results are kept, so that the bench can resume.
    #[arg(long, value_name = "DIR", default_value = "runs/flaw-bench")]
    pub out: PathBuf,
    /// Write the table as a Markdown page.
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
    /// A file that explains the missed flaws for --markdown; default: benches/flaws/reasons.toml, if it exists.
    #[arg(long, value_name = "FILE")]
    pub reasons: Option<PathBuf>,
    /// Print one JSON object per flaw instead of a table.
    #[arg(long)]
    pub json: bool,
}

/// A search that the flaw bench measures.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum SearchKind {
    /// Run consecutive seeds of chaos/*.toml, or of SYSTEM/chaos.toml.
    Chaos,
    /// Run consecutive seeds of search/*.toml, which vary more settings.
    Wide,
    /// Run the guided search on search/*.toml.
    Guided,
}

impl SearchKind {
    /// The value on the command line.
    pub fn name(self) -> &'static str {
        match self {
            SearchKind::Chaos => "chaos",
            SearchKind::Wide => "wide",
            SearchKind::Guided => "guided",
        }
    }
}

fn duration(text: &str) -> Result<Duration, &'static str> {
    let time = plan::Duration::parse(text).map_err(|_| "expected a number with a unit, such as 300ms or 10m")?;
    Ok(Duration::from_nanos(time.nanos()))
}
