//! Defines the commands and their arguments. The doc comments are the `--help` text.

mod assess;
pub mod command_line;
mod help;
mod original;
mod real;
mod sweep;
mod test;
mod values;

use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand};
use serde::{Deserialize, Serialize};

pub use self::assess::{Assess, FailOn};
pub use self::original::{Install, Release};
pub use help::{command, parse};
pub use real::{Confirm, Control, Fault, FaultKind, Serve};
pub use sweep::{Accept, Merge, Sweep};
pub use test::Test;
use values::{duration, seed, seeds, time};

use crate::deployment_files::kafka::SettingsFile;

/// A run that takes more wall time than this is reported as hung.
pub const RUN_TIMEOUT: Duration = Duration::from_secs(900);
/// The default of `--timeout` for `sweep` and `test`.
pub const LONG_TIMEOUT: Duration = Duration::from_secs(300);
/// The default of `--timeout` for `shrink` and `likelihood`.
pub const SHORT_TIMEOUT: Duration = Duration::from_secs(120);

/// Simulate Kafka, RabbitMQ or ActiveMQ under seeded faults, and see what happens to your messages.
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
    /// Show what failures do to the cluster that your configuration files describe.
    Assess(Assess),
    /// Run a scenario with one seed and print the result.
    Run(Run),
    /// Run all scenarios and compare each run with its snapshot.
    #[command(
        after_help = "Exit status: 1 if a run fails or a snapshot is new or changed, 2 if a scenario is invalid."
    )]
    Test(Test),
    /// Validate a scenario and print its timeline without running it.
    Plan(Plan),
    /// Run many seeds, or with --crash-points try each failure at each step of your service.
    Sweep(Sweep),
    /// Combine the results of several sweeps or shards.
    Merge(Merge),
    /// Accept findings of crash points, so that only new ones fail.
    Accept(Accept),
    /// Hide the secrets in the plans of stored runs, so that the runs can be shared.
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
    /// Write a run, a table of crash points or a sweep as an HTML page.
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
    /// Check the events of a served cluster for violations.
    #[command(after_help = "Exit status: 1 if there is a violation.")]
    Verdict(Control),
    /// List the scenarios in this folder and those built in.
    Scenarios(Scenarios),
    /// Write a commented scenario, and with --learn its checks.
    New(New),
    /// Explain a key, a setting, an error or a word of the output.
    Explain(Explain),
    /// List the historical bugs that can be switched on.
    Flaws(Flaws),
    /// Print a script for shell completion.
    Completions(Completions),
    /// Runs plans from standard input, one JSON object a line.
    #[command(hide = true)]
    Worker,
}

/// Settings that change a scenario from outside.
#[derive(Args, Clone, Default)]
pub struct Changes {
    /// Set a value by its path, such as topic.orders.partitions=6 (repeatable).
    #[arg(long = "set", value_name = "PATH=VALUE")]
    pub set: Vec<String>,
    /// Take the cluster's settings from a file that `assess` reads, such as server.properties, or those of a topic or a client, as in
    /// producer.orders=producer.properties (repeatable). --set overrides it.
    #[arg(long, value_name = "[PATH=]FILE", value_parser = SettingsFile::read)]
    pub properties: Vec<SettingsFile>,
    /// Switch the scenario's flaws off and apply its [control] settings.
    #[arg(long)]
    pub without_flaws: bool,
    /// Run the original broker in place of the built-in one: the folder of a release, or a version from `odradek install`.
    #[arg(long, value_name = "DIR|VERSION", value_parser = Release::parse)]
    pub original: Option<Release>,
}

/// The choice among a scenario's variants.
#[derive(Args)]
pub struct Variants {
    /// Run this variant alone; without it, the scenario's default variant runs, or else all of them.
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
    /// The seed; default: 1, or that of a plan.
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
    /// Use another task order with the same faults.
    #[arg(long, value_parser = seed, value_name = "N")]
    pub schedule_seed: Option<u64>,
    /// Change the seed's faults as a guided sweep did; the sweep prints the value.
    #[arg(long = "continue", value_name = "SEED@TIME", value_delimiter = ',')]
    pub continuations: Vec<scenario::Continuation>,
    #[command(flatten)]
    pub changes: Changes,
    /// Also print latency percentiles, each oracle's checks, the fingerprint and all further commands.
    #[arg(long, short)]
    pub verbose: bool,
    /// Exit with status 0 if no check failed, even if some were not made.
    #[arg(long)]
    pub allow_incomplete: bool,
    /// Print one JSON object a run instead of text.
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
    /// A run directory, a plan file, or a scenario with the options that `run` takes for it.
    #[arg(value_name = "DIR|PLAN|SCENARIO")]
    pub what: PathBuf,
    /// Remove only faults and idle time, and save the result as the regression test scenarios/regressions/NAME.toml.
    #[arg(long, value_name = "NAME", require_equals = true)]
    pub save: Option<Option<String>>,
    /// The seed; default: 1, or that of a plan.
    #[arg(long, value_parser = seed)]
    pub seed: Option<u64>,
    /// With the settings of this variant.
    #[arg(long)]
    pub variant: Option<String>,
    /// Change the seed's faults as a guided sweep did; the sweep prints the value.
    #[arg(long = "continue", value_name = "SEED@TIME", value_delimiter = ',')]
    pub continuations: Vec<scenario::Continuation>,
    #[command(flatten)]
    pub changes: Changes,
    /// The signature of the failure; default: as recorded, or the plan's first violation.
    #[arg(long)]
    pub signature: Option<String>,
    /// The number of schedule seeds to try for each candidate.
    #[arg(long, value_name = "K", default_value_t = 3)]
    pub schedules: u64,
    /// The maximum number of candidates; default: 2000, 200 for a run with programs, or 30 on an original.
    #[arg(long, value_name = "N")]
    pub attempts: Option<usize>,
    /// Start the programs in every run, instead of continuing from checkpoints.
    #[arg(long)]
    pub no_checkpoints: bool,
    /// The number of worker processes; default: one per core.
    #[arg(long, value_name = "N")]
    pub jobs: Option<usize>,
    /// Stop a run after this wall time and report it as hung; default: 120s, and more on an original.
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
    /// The seed; default: 1, or that of a plan.
    #[arg(long, value_parser = seed)]
    pub seed: Option<u64>,
    /// With the settings of this variant.
    #[arg(long)]
    pub variant: Option<String>,
    #[command(flatten)]
    pub changes: Changes,
    /// Print the plan itself, as TOML that `run` accepts.
    #[arg(long)]
    pub toml: bool,
}

/// `odradek replay`
#[derive(Args)]
pub struct Replay {
    /// A run directory, or a plan file.
    #[arg(value_name = "DIR|PLAN")]
    pub what: PathBuf,
    /// Give a secret that `odradek redact` has hidden, and that the scenario lacks (repeatable).
    #[arg(long, value_name = "PATH=VALUE")]
    pub set: Vec<String>,
}

/// `odradek check`
#[derive(Args)]
pub struct Check {
    /// A scenario or plan file, or a folder of them; `-` reads standard input, and a name such as `mail` selects a built-in scenario.
    pub scenario: PathBuf,
    /// The seeds: a count such as 100 (0 to 99), A..B without B, or A..=B or A-B with it; default: 1..4, or a plan's own.
    #[arg(long, value_name = "SEEDS", value_parser = seeds)]
    pub seeds: Option<Range<u64>>,
    #[command(flatten)]
    pub variants: Variants,
    #[command(flatten)]
    pub changes: Changes,
}

/// `odradek show`
#[derive(Args)]
#[command(group = clap::ArgGroup::new("moment").args(["at", "why"]).multiple(true))]
pub struct Show {
    /// A trace file or a run directory.
    pub trace: PathBuf,
    /// Print the cluster's state at this time, such as 12.5s, and no events; with --node, that node's part of it.
    #[arg(long, value_name = "T", value_parser = time)]
    pub at: Option<u64>,
    /// List events from this time on.
    #[arg(long, value_name = "T", value_parser = time)]
    pub from: Option<u64>,
    /// List events before this time.
    #[arg(long, value_name = "T", value_parser = time)]
    pub to: Option<u64>,
    /// List events of this node.
    #[arg(long)]
    pub node: Option<String>,
    /// List events of this kind, such as LeadershipDecided.
    #[arg(long)]
    pub kind: Option<String>,
    /// Follow the causes of an event id, violation:1 or mark:isr-shrunk back to the fault.
    #[arg(long, value_name = "EVENT|violation:N|mark:NAME")]
    pub why: Option<String>,
    /// Print the output of the run's programs and original brokers between the lines of the story; --from, --to and
    /// --node select a part.
    #[arg(long, conflicts_with_all = ["at", "kind", "why"])]
    pub output: bool,
    /// With --at: repeat the run up to there, and print the stacks of the program that --node names. With --why violation:N: print the
    /// lines of code of its steps.
    #[arg(long, requires = "moment", conflicts_with = "query")]
    pub stacks: bool,
    /// With --at: repeat the run up to there, and run this statement, or the scenario's query of this name, on the server that --node names.
    #[arg(long, value_name = "TEXT", requires = "at", conflicts_with = "why")]
    pub query: Option<String>,
}

/// `odradek diff`
#[derive(Args)]
pub struct Diff {
    /// A trace file, or a run directory.
    #[arg(value_name = "TRACE")]
    pub left: PathBuf,
    /// The second trace file or run directory.
    #[arg(value_name = "TRACE")]
    pub right: PathBuf,
    /// Print one JSON object instead of text.
    #[arg(long)]
    pub json: bool,
}

/// `odradek completions`
#[derive(Args)]
pub struct Completions {
    /// The shell.
    pub shell: clap_complete::Shell,
}

/// `odradek report`
#[derive(Args)]
pub struct Report {
    /// A run directory, or the folder of a sweep, such as runs/crash-points.
    #[arg(value_name = "DIR")]
    pub directory: PathBuf,
    /// Where to write it, instead of DIR/report.html.
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Also write the new findings of a sweep as SARIF, which code scanning shows at their lines.
    #[arg(long, value_name = "FILE")]
    pub sarif: Option<PathBuf>,
    /// Also print the new findings of a sweep as annotations of GitHub Actions.
    #[arg(long)]
    pub annotations: bool,
}

/// `odradek redact`
#[derive(Args)]
pub struct Redact {
    /// Run directories, or folders that have some, such as runs.
    #[arg(required = true, value_name = "DIR")]
    pub folders: Vec<PathBuf>,
}

/// `odradek export`
#[derive(Args)]
#[command(after_help = format!("ShiViz reads its log with the regular expression on the file's first line:\n  {}", export::shiviz::REGEX))]
pub struct Export {
    /// A trace file or a run directory.
    pub trace: PathBuf,
    /// The format.
    #[arg(long, value_enum)]
    pub format: Format,
    /// Only events from this time on, such as 12.5s.
    #[arg(long, value_name = "T", value_parser = time)]
    pub from: Option<u64>,
    /// Only events before this time.
    #[arg(long, value_name = "T", value_parser = time)]
    pub to: Option<u64>,
    /// Where to write it, instead of standard output.
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

/// A format of another tool.
#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    /// Chrome's trace JSON, for ui.perfetto.dev: nodes, partitions, faults, an arrow for each frame.
    Perfetto,
    /// A log with vector clocks, for ShiViz.
    Shiviz,
    /// A space-time diagram, for a narrow window.
    Svg,
    /// One event a line, for a spreadsheet.
    Csv,
}

/// `odradek view`
#[derive(Args)]
pub struct View {
    /// A trace file, a run directory, the folder of a sweep, or a scenario to run and play; without one, the app opens its gallery of scenarios.
    pub trace: Option<PathBuf>,
    /// Where to begin: violation:1, a time such as 12.5s, or event:N.
    #[arg(long, value_name = "PLACE")]
    pub at: Option<String>,
    /// The partition to show, such as orders/0; with queues, a queue or a message such as shop-0:17.
    #[arg(long, value_name = "TOPIC/PARTITION")]
    pub focus: Option<String>,
    /// Show this trace beside it, with the first difference between both.
    #[arg(long, value_name = "TRACE")]
    pub beside: Option<String>,
    /// The panels to begin with.
    #[arg(long, value_parser = ["watch", "investigate", "log", "output", "journey", "topics"])]
    pub layout: Option<String>,
}

/// `odradek scenarios`
#[derive(Args)]
pub struct Scenarios {
    /// Also list the historical bugs, and the search and regression plans, which test Odradek itself.
    #[arg(long)]
    pub all: bool,
}

/// `odradek new`
#[derive(Args)]
pub struct New {
    /// The scenario's name; scenarios/NAME.toml is written. With --learn, this may also be the path of a scenario to complete.
    pub name: String,
    /// With the topics of a cluster that exists, as `kafka-topics --describe` prints them, or in any file that `assess` reads; `-` reads standard input.
    #[arg(long, value_name = "FILE")]
    pub topics: Option<PathBuf>,
    /// The kind of broker: kafka, rabbitmq or activemq.
    #[arg(long, value_name = "NAME", default_value = "kafka", value_parser = system)]
    pub system: scenario::System,
    /// The command that starts your service in the current folder, such as "python billing.py". The scenario then tests it.
    /// With --from: SERVICE=COMMAND, for each service whose command is not known; an empty COMMAND leaves it out.
    #[arg(long, value_name = "COMMAND", conflicts_with = "topics")]
    pub command: Vec<String>,
    /// With the broker, databases and services of a compose file, or of the one in a folder. Several are merged.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["topics", "system", "reads"])]
    pub from: Vec<PathBuf>,
    /// With --from: an active profile of compose; repeat the option, or separate names with commas.
    #[arg(long, value_name = "NAME", requires = "from", value_delimiter = ',')]
    pub profile: Vec<String>,
    /// With --from: the value of a variable of compose (repeatable).
    #[arg(long, value_name = "NAME=VALUE", requires = "from", value_parser = assess::variable)]
    pub var: Vec<(String, String)>,
    /// With --from: the broker to simulate if the file has several: kafka, rabbitmq or activemq.
    #[arg(long, value_name = "NAME", requires = "from")]
    pub cluster: Option<String>,
    /// With --from: run the programs and databases of this machine, even if their images can be had.
    #[arg(long, requires = "from")]
    pub no_images: bool,
    /// A topic or queue that the service reads; repeat the option, or separate names with commas.
    #[arg(long, value_name = "NAME", requires = "command", value_delimiter = ',')]
    pub reads: Vec<String>,
    /// A topic or queue that the service writes, or with --learn any that must exist; repeat the option, or separate names with commas.
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub writes: Vec<String>,
    /// Add a stub for an HTTP API or a mail server that the service calls, such as https://api.example.com or smtp://mail (repeatable). VARIABLE passes the URL to the service.
    #[arg(long, value_name = "[VARIABLE=]URL", value_parser = learn::Stub::parse)]
    pub stub: Vec<learn::Stub>,
    /// The port on which the service takes HTTP requests. They are the input, in place of --reads.
    #[arg(long, value_name = "PORT", requires = "command", conflicts_with_all = ["reads", "from"], value_parser = clap::value_parser!(u16).range(1..))]
    pub port: Option<u16>,
    /// With --port: the path of the POST requests, such as /orders; default: /.
    #[arg(long, value_name = "PATH", requires = "port")]
    pub path: Option<String>,
    /// Let inputs share a few keys, and require that the outputs keep their order within each key.
    #[arg(long, requires = "reads", conflicts_with = "port")]
    pub ordered: bool,
    /// Run the application without faults, follow a few inputs, and write the checks. Without --from and --command, this completes the existing scenario.
    #[arg(long, conflicts_with_all = ["topics", "ordered"])]
    pub learn: bool,
    /// With --learn: the sample input, as a curl command, FILE.http#REQUEST or OPENAPI-FILE#OPERATION. If it is repeated, the last is the input, and the others set it up, as a login does.
    #[arg(long, value_name = "REQUEST", requires = "learn", conflicts_with_all = ["reads", "path"])]
    pub request: Vec<String>,
    /// With --learn: the sample input, as a message to a topic, a queue or EXCHANGE:ROUTING_KEY. The body may be @FILE.
    #[arg(long, value_name = "DESTINATION=BODY", requires = "learn", conflicts_with_all = ["request", "port", "reads"])]
    pub message: Option<String>,
    /// With --message: a header of the message, which in JMS is a string property (repeatable).
    #[arg(long, value_name = "NAME=VALUE", requires = "message", value_parser = assess::variable)]
    pub header: Vec<(String, String)>,
    /// With --message, on RabbitMQ or ActiveMQ: a property of the message, such as type, content_type or correlation_id (repeatable).
    #[arg(long, value_name = "NAME=VALUE", requires = "message", value_parser = assess::variable)]
    pub property: Vec<(String, String)>,
    /// With --message: send its JSON as plain Protobuf, with the first message of this .proto file or the named one.
    #[arg(long, value_name = "FILE[#MESSAGE]", requires = "message")]
    pub proto: Option<String>,
}

fn system(name: &str) -> Result<scenario::System, String> {
    let names: Vec<&str> = scenario::System::ALL.iter().map(|system| system.name()).collect();
    scenario::System::parse(name).ok_or_else(|| format!("expected one of: {}", names.join(", ")))
}

/// `odradek explain`
#[derive(Args)]
pub struct Explain {
    /// A word or a phrase, such as `fenced` or `longest wait`; without one, all are listed.
    #[arg(value_name = "WORD")]
    pub words: Vec<String>,
}

/// `odradek likelihood`
#[derive(Args)]
pub struct Likelihood {
    /// A run directory, or a plan file.
    #[arg(value_name = "DIR|PLAN")]
    pub what: PathBuf,
    /// The signature of the failure; default: as recorded, or the plan's first violation.
    #[arg(long)]
    pub signature: Option<String>,
    /// The number of times to sample between the start of chaos and the failure; half as many more refine the result.
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u64).range(2..=1000))]
    pub points: u64,
    /// The number of random continuations from each time, with the later faults and without.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=1000))]
    pub tails: u64,
    /// The number of worker processes; default: one per core.
    #[arg(long, value_name = "N")]
    pub jobs: Option<usize>,
    /// Stop a run after this wall time and report it as hung; default: 120s, and more on an original.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub timeout: Option<Duration>,
    /// Print one JSON object instead of a plot.
    #[arg(long)]
    pub json: bool,
}

/// `odradek flaws`
#[derive(Args)]
pub struct Flaws {
    /// With --bench, the flaws to measure; default: all that can be switched on.
    #[arg(value_name = "NAME", requires = "bench")]
    pub names: Vec<String>,
    /// Measure how soon random faults find each flaw. Repeat the command to resume.
    #[arg(long)]
    pub bench: bool,
    /// Compare general searches instead, with this CPU time for each flaw and search, such as 5m.
    #[arg(long, value_name = "TIME", value_parser = duration, requires = "bench")]
    #[arg(conflicts_with_all = ["seeds", "ranges", "attempts", "reasons"])]
    pub cpu: Option<Duration>,
    /// With --cpu, the searches to compare, separated by commas; default: all.
    #[arg(long, value_name = "SEARCH", value_enum, value_delimiter = ',', requires = "cpu")]
    pub search: Vec<SearchKind>,
    /// With --cpu, the seed at which each search begins.
    #[arg(long, value_name = "SEED", value_parser = seed, default_value_t = 0, requires = "cpu")]
    pub first_seed: u64,
    /// The seeds of the chaos set: a count such as 100 (0 to 99), A..B without B, or A..=B or A-B with it.
    #[arg(long, value_name = "SEEDS", value_parser = seeds, default_value = "0..1000")]
    pub seeds: Range<u64>,
    /// The number of disjoint seed ranges to search.
    #[arg(long, value_name = "N", default_value_t = 5)]
    pub ranges: usize,
    /// The number of worker processes; default: one per core.
    #[arg(long, value_name = "N")]
    pub jobs: Option<usize>,
    /// Stop a run after this wall time and report it as hung.
    #[arg(long, value_name = "TIME", value_parser = duration, default_value = "120s")]
    pub timeout: Duration,
    /// The maximum number of plans to shrink a detection; 0: do not shrink.
    #[arg(long, value_name = "N", default_value_t = 400)]
    pub attempts: usize,
    /// The folder that holds chaos/*.toml, search/*.toml and flaws/NAME.toml.
    #[arg(long, value_name = "DIR", default_value = "scenarios")]
    pub scenarios: PathBuf,
    /// Where results are kept, instead of runs/flaw-bench.
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Write the table as a Markdown page.
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
    /// Why a flaw is missed, for the page; default: docs/measurements/flaw-bench.toml if it is there.
    #[arg(long, value_name = "FILE")]
    pub reasons: Option<PathBuf>,
    /// Print one JSON object a flaw instead of a table.
    #[arg(long)]
    pub json: bool,
}

/// A search that the flaw bench measures.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum SearchKind {
    /// Seeds in order under the chaos set: chaos/*.toml, or SYSTEM/chaos.toml.
    Chaos,
    /// Seeds in order under the wider set, search/*.toml.
    Wide,
    /// The guided search over the wider set.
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

#[derive(Args)]
pub struct Images {
    /// The names or digests of the images; default: all.
    #[arg(value_name = "IMAGE")]
    pub names: Vec<String>,
    /// Remove the images from the cache. A later run unpacks them again.
    #[arg(long)]
    pub clean: bool,
}
