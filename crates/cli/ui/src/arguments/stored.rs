//! Defines the arguments of the commands that read stored runs.

use std::path::PathBuf;

use clap::Args;

use super::values::time;

/// `odradek show`
#[derive(Args)]
#[command(group = clap::ArgGroup::new("moment").args(["at", "why"]).multiple(true))]
pub struct Show {
    /// A trace file or a run directory.
    pub trace: PathBuf,
    /// Print the cluster's state at this time, such as 12.5s, instead of events. With --node, print only that node's state.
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
    /// Explain violation:1 or wait:1 by further runs, or list the recorded causes of an event id or of mark:isr-shrunk.
    #[arg(long, value_name = "WHAT")]
    pub why: Option<String>,
    /// Print the logs of your services and of original brokers, merged with the main events. Narrow them down with --from,
    /// --to and --node.
    #[arg(long, conflicts_with_all = ["at", "kind", "why"])]
    pub output: bool,
    /// With --at: repeat the run up to that time, and print the stack traces of the service given with --node. With --why violation:N:
    /// print the line of code behind each step.
    #[arg(long, requires = "moment", conflicts_with = "query")]
    pub stacks: bool,
    /// With --at: repeat the run up to that time, and query the server given with --node. Give a statement, or the name of a query in the scenario.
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

/// `odradek report`
#[derive(Args)]
pub struct Report {
    /// A run directory, or the folder of a sweep, such as runs/crash-points.
    #[arg(value_name = "DIR")]
    pub directory: PathBuf,
    /// Where to write it, instead of DIR/report.html.
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Leave out the viewer and the traces, so that the page is small and has no script.
    #[arg(long)]
    pub text_only: bool,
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
    /// Run directories, or folders that contain them, such as runs.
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
    /// A space-time diagram. Choose a short period with --from and --to.
    Svg,
    /// One event per line, for a spreadsheet.
    Csv,
}

/// `odradek view`
#[derive(Args)]
pub struct View {
    /// A trace file, a run directory, the folder of a sweep, or a scenario to run and play. Leave it out to open the gallery of scenarios.
    pub trace: Option<PathBuf>,
    /// Where to begin: violation:1, a time such as 12.5s, or event:N.
    #[arg(long, value_name = "PLACE")]
    pub at: Option<String>,
    /// The partition to show, such as orders/0; with queues, a queue or a message such as shop-0:17.
    #[arg(long, value_name = "TOPIC/PARTITION")]
    pub focus: Option<String>,
    /// Show a second trace side by side, and mark the first difference.
    #[arg(long, value_name = "TRACE")]
    pub beside: Option<String>,
    /// The panels to begin with.
    #[arg(long, value_parser = ["watch", "investigate", "log", "output", "journey", "topics", "health", "events"])]
    pub layout: Option<String>,
}
