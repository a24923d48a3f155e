//! Defines the commands and their arguments. The doc comments are the `--help` text, and `short_help` has that of `-h`.

mod assess;
pub mod command_line;
mod help;
mod new;
mod original;
mod real;
mod short_help;
mod stored;
mod sweep;
mod test;
mod values;
mod vary;

use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand};

pub use self::assess::{Assess, FailOn};
pub use self::original::{Install, Release};
pub use help::{command, parse};
pub use new::New;
pub use real::{Confirm, Control, Fault, FaultKind, Serve, Verdict};
pub use stored::{Diff, Export, Format, Redact, Report, Show, View};
pub use sweep::{Accept, Merge, Sweep};
pub use test::Test;
use values::{duration, seed, seeds};
pub use vary::Vary;

use crate::deployment_files::kafka::SettingsFile;

/// A run that takes more wall time than this is reported as hung.
pub const RUN_TIMEOUT: Duration = Duration::from_secs(900);
/// The default of `--timeout` for `sweep` and `test`.
pub const LONG_TIMEOUT: Duration = Duration::from_secs(300);
/// The default of `--timeout` for `shrink` and `likelihood`.
pub const SHORT_TIMEOUT: Duration = Duration::from_secs(120);

/// See what faults do to your messages, on a simulated Kafka, RabbitMQ or ActiveMQ.
#[derive(Parser)]
#[command(name = "odradek", version, about, max_term_width = 100)]
pub struct Arguments {
    /// The command.
    #[command(subcommand)]
    pub command: Command,
}

/// The commands.
#[derive(Subcommand)]
pub enum Command {
    /// Show what faults do to the cluster that your configuration files describe.
    Assess(Assess),
    /// Run a scenario with one seed and print the result.
    Run(Run),
    /// Run all scenarios and compare each run with its snapshot.
    #[command(
        after_help = "Exit status: 1 if a run fails or a snapshot is new or changed, 2 if a scenario is invalid."
    )]
    Test(Test),
    /// Check a scenario for errors and print its timeline, without running it.
    Plan(Plan),
    /// Run many seeds, or with --crash-points try each fault at each step of your service.
    Sweep(Sweep),
    /// Combine the results of several sweeps or shards.
    Merge(Merge),
    /// Accept known findings of a crash-point test, so that only new findings fail.
    Accept(Accept),
    /// Remove the secrets from runs that release 0.5.0 or an earlier one stored.
    Redact(Redact),
    /// Reduce a failing run to the smallest one that fails the same way.
    Shrink(Shrink),
    /// Find the time at which a failure became likely.
    Likelihood(Likelihood),
    /// Repeat a stored run and compare the results.
    Replay(Replay),
    /// Check determinism: run each seed in two processes.
    Check(Check),
    /// Print events, the cluster's state, or the cause of a violation.
    Show(Show),
    /// Find the first difference between two traces.
    #[command(after_help = "Exit status: 0 if they are equal, 1 if not.")]
    Diff(Diff),
    /// Write one HTML file that explains and replays a run, a sweep or a table of crash points.
    Report(Report),
    /// Convert a trace for Perfetto, ShiViz, SVG or CSV.
    Export(Export),
    /// Open a scenario, a run, a table of crash points or a sweep in the desktop app.
    View(View),
    /// Start the cluster on real sockets, for any client of Kafka, AMQP, OpenWire or STOMP.
    Serve(Serve),
    /// Repeat a run on real Kafka, RabbitMQ or ActiveMQ and compare the results.
    #[command(after_help = "Exit status: 0 if they agree, 1 if they differ, 4 if they are not comparable.")]
    Confirm(Confirm),
    /// Install a release of Kafka, RabbitMQ or ActiveMQ for --original.
    Install(Install),
    /// List or remove the container images that runs have unpacked.
    Images(Images),
    /// Crash, pause or isolate nodes of a served cluster.
    Fault(Fault),
    /// Print the nodes, leaders and faults of a served cluster.
    State(Control),
    /// Check a served cluster for lost records and other violations.
    #[command(after_help = "Exit status: 1 if there is a violation, or records cannot be checked.")]
    Verdict(Verdict),
    /// List the scenarios in this folder and those built in.
    Scenarios(Scenarios),
    /// Write a new scenario. With --learn, run your service and write the checks too.
    New(New),
    /// Explain a key, a setting, an error or a word of the output.
    Explain(Explain),
    /// List the historical bugs that can be switched on.
    Flaws,
    /// Print a script for shell completion.
    Completions(Completions),
    /// Runs plans from standard input, one JSON object a line.
    #[command(hide = true)]
    Worker,
}

/// Settings that change a scenario from outside.
#[derive(Args, Clone, Default)]
pub struct Changes {
    /// Change a value of the scenario, as in topic.orders.partitions=6 (repeatable).
    #[arg(long = "set", value_name = "PATH=VALUE")]
    pub set: Vec<String>,
    /// Read the cluster's settings from server.properties or any other file that `assess` reads. For a topic or a client, write
    /// producer.orders=producer.properties (repeatable). --set overrides the file.
    #[arg(long, value_name = "[PATH=]FILE", value_parser = SettingsFile::read)]
    pub properties: Vec<SettingsFile>,
    /// Switch off the scenario's historical bugs, and apply the settings in its [control] table.
    #[arg(long)]
    pub without_flaws: bool,
    /// Run the original broker instead of the built-in one. Give the folder of a release, or a version from `odradek install`.
    #[arg(long, value_name = "DIR|VERSION", value_parser = Release::parse)]
    pub original: Option<Release>,
}

/// The choice among a scenario's variants.
#[derive(Args)]
pub struct Variants {
    /// Run only this variant; default: all for a sweep of seeds, and otherwise the scenario's default variant if it has one.
    #[arg(long)]
    pub variant: Option<String>,
    /// Run all variants, even if the scenario has a default one.
    #[arg(long, conflicts_with = "variant")]
    pub all_variants: bool,
}

/// `odradek run`
#[derive(Args)]
pub struct Run {
    /// Scenario or plan files, or folders of them; `-` reads standard input, and a name such as `mail` selects a built-in scenario.
    #[arg(required = true, value_name = "SCENARIO")]
    pub scenarios: Vec<PathBuf>,
    /// The seed; default: 1, or the seed in a plan file.
    #[arg(long, value_parser = seed)]
    pub seed: Option<u64>,
    #[command(flatten)]
    pub variants: Variants,
    /// Where to write the run, instead of runs/SCENARIO/SEED or runs/SCENARIO/VARIANT/SEED.
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// The part of the trace to keep.
    #[arg(long, value_enum, default_value_t = TraceMode::Full)]
    pub trace: TraceMode,
    /// Keep the same faults, but run concurrent tasks in a different order.
    #[arg(long, value_parser = seed, value_name = "N")]
    pub schedule_seed: Option<u64>,
    /// Repeat a run that `sweep --guided` found. Copy the value from the sweep's output.
    #[arg(long = "continue", value_name = "SEED@TIME", value_delimiter = ',')]
    pub continuations: Vec<scenario::Continuation>,
    #[command(flatten)]
    pub changes: Changes,
    /// Also print each change that the story counts, the tables, every check, the fingerprint, and more commands to try.
    #[arg(long, short)]
    pub verbose: bool,
    /// Exit with status 0 if no check failed, even if some checks could not be made.
    #[arg(long)]
    pub allow_incomplete: bool,
    /// Print one JSON object per run instead of text.
    #[arg(long)]
    pub json: bool,
}

/// The part of a trace that is kept.
#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum TraceMode {
    /// Nothing.
    None,
    /// The last 65,536 events.
    Ring,
    /// Everything.
    Full,
}

impl From<TraceMode> for trace::Mode {
    fn from(mode: TraceMode) -> trace::Mode {
        match mode {
            TraceMode::None => trace::Mode::None,
            TraceMode::Ring => trace::Mode::Ring,
            TraceMode::Full => trace::Mode::Full,
        }
    }
}

/// `odradek shrink`
#[derive(Args)]
pub struct Shrink {
    /// A run directory, a plan file, or a scenario. For a scenario, give the same options as to `run`.
    #[arg(value_name = "DIR|PLAN|SCENARIO")]
    pub what: PathBuf,
    /// Remove only faults and idle time, and save the result as the regression test scenarios/regressions/NAME.toml.
    #[arg(long, value_name = "NAME", require_equals = true)]
    pub save: Option<Option<String>>,
    /// The seed; default: 1, or the seed in a plan file.
    #[arg(long, value_parser = seed)]
    pub seed: Option<u64>,
    /// Use this variant of the scenario.
    #[arg(long)]
    pub variant: Option<String>,
    /// Repeat a run that `sweep --guided` found. Copy the value from the sweep's output.
    #[arg(long = "continue", value_name = "SEED@TIME", value_delimiter = ',')]
    pub continuations: Vec<scenario::Continuation>,
    #[command(flatten)]
    pub changes: Changes,
    /// The failure to look for, such as lost-write; default: the one in the stored run, or else the first violation.
    #[arg(long)]
    pub signature: Option<String>,
    /// How many task orders to try for each smaller run.
    #[arg(long, value_name = "K", default_value_t = 3)]
    pub schedules: u64,
    /// How many smaller runs to try at most; default: 2000, or 200 with your own services, or 30 on an original broker.
    #[arg(long, value_name = "N")]
    pub attempts: Option<usize>,
    /// Start your services afresh in every run, instead of resuming them from checkpoints.
    #[arg(long)]
    pub no_checkpoints: bool,
    /// The number of worker processes; default: one per core.
    #[arg(long, short, value_name = "N")]
    pub jobs: Option<usize>,
    /// Stop a run after this much real time and report it as hung; default: 120s, or longer on an original broker.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub timeout: Option<Duration>,
    /// Where to write the reduced run, instead of runs/shrunk/SCENARIO/SEED.
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
}

/// `odradek plan`
#[derive(Args)]
pub struct Plan {
    /// A scenario or plan file, or a folder of them; `-` reads standard input, and a name such as `mail` selects a built-in scenario.
    pub scenario: PathBuf,
    /// The seed; default: 1, or the seed in a plan file.
    #[arg(long, value_parser = seed)]
    pub seed: Option<u64>,
    /// Use this variant of the scenario.
    #[arg(long)]
    pub variant: Option<String>,
    #[command(flatten)]
    pub changes: Changes,
    /// Print the plan itself, as TOML that `run` accepts.
    #[arg(long)]
    pub toml: bool,
    /// Print the scenario's name and its variants as JSON.
    #[arg(long, conflicts_with = "toml")]
    pub json: bool,
}

/// `odradek replay`
#[derive(Args)]
pub struct Replay {
    /// A run directory, or a plan file.
    #[arg(value_name = "DIR|PLAN")]
    pub what: PathBuf,
    /// Supply a secret that is in no file and in no variable, as the run got it (repeatable).
    #[arg(long, value_name = "PATH=VALUE")]
    pub set: Vec<String>,
}

/// `odradek check`
#[derive(Args)]
pub struct Check {
    /// A scenario or plan file, or a folder of them; `-` reads standard input, and a name such as `mail` selects a built-in scenario.
    pub scenario: PathBuf,
    /// The seeds to run. 100, 0..100, 0..=99 and 0-99 all mean 0 to 99; default: 1..4, or the seed in a plan file.
    #[arg(long, value_name = "SEEDS", value_parser = seeds)]
    pub seeds: Option<Range<u64>>,
    #[command(flatten)]
    pub variants: Variants,
    #[command(flatten)]
    pub changes: Changes,
}

/// `odradek completions`
#[derive(Args)]
pub struct Completions {
    /// The shell.
    pub shell: clap_complete::Shell,
}

/// `odradek scenarios`
#[derive(Args)]
pub struct Scenarios {
    /// Also list the scenarios that test Odradek itself: historical bugs, searches and regression tests.
    #[arg(long)]
    pub all: bool,
    /// Print the full descriptions, instead of cutting them at the width of the screen.
    #[arg(long)]
    pub wide: bool,
    /// Print a line of JSON for each scenario.
    #[arg(long)]
    pub json: bool,
}

/// `odradek explain`
#[derive(Args)]
pub struct Explain {
    /// A word or a phrase, such as `fenced` or `longest wait`. Leave it out to list everything that can be explained.
    #[arg(value_name = "WORD")]
    pub words: Vec<String>,
}

/// `odradek likelihood`
#[derive(Args)]
pub struct Likelihood {
    /// A run directory, or a plan file.
    #[arg(value_name = "DIR|PLAN")]
    pub what: PathBuf,
    /// The failure to look for, such as lost-write; default: the one in the stored run, or else the first violation.
    #[arg(long)]
    pub signature: Option<String>,
    /// How many moments to test between the start of the faults and the failure. Half as many again are added to refine the result.
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u64).range(2..=1000))]
    pub points: u64,
    /// How many random runs to continue from each moment, both with and without the later faults.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=1000))]
    pub tails: u64,
    /// The number of worker processes; default: one per core.
    #[arg(long, short, value_name = "N")]
    pub jobs: Option<usize>,
    /// Stop a run after this much real time and report it as hung; default: 120s, or longer on an original broker.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub timeout: Option<Duration>,
    /// Print one JSON object instead of a plot.
    #[arg(long)]
    pub json: bool,
}

#[derive(Args)]
pub struct Images {
    /// The names or digests of the images; default: all.
    #[arg(value_name = "IMAGE")]
    pub names: Vec<String>,
    /// Remove the images from the cache. A later run unpacks them again.
    #[arg(long)]
    pub clean: bool,
}
