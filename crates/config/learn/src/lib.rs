//! Derives a scenario's checks from runs without faults.
//!
//! [`learn`] has four stages. A run without inputs shows the problems and the duration of the start. Runs with unique and varied inputs show
//! where each arrives. Repeats with harmless changes show which values may vary. The derived checks are then tried on
//! a burst of inputs, and on changed copies of the effects.

mod checks;
mod commands;
mod compact;
mod counters;
mod destinations;
mod document;
mod files;
mod follow;
mod gaps;
mod ids;
pub mod layout;
mod links;
mod mutations;
mod names;
mod observe;
mod places;
mod plans;
mod queries;
mod replicas;
pub mod samples;
mod start;
mod stop;
mod stubs;
mod table_cost;
#[cfg(test)]
mod tests;
mod totals;
mod trial;
mod uncovered;
mod values;
mod varying;
mod way;

use std::collections::{BTreeMap, BTreeSet};

use flows::Unreached;
use flows::inventory::Inventory;
use plan::Plan;
use serde::{Deserialize, Serialize};

use self::checks::Observations;
pub use self::commands::{add_runtime_options, add_services};
pub use self::compact::compact;
use self::document::Document;
use self::observe::Repeated;
use self::samples::Sample;
use self::start::Start;
pub use self::stubs::{Stub, add_stubs, propose_stub};

/// The number of runs if none is repeated, and no value varies.
pub const USUAL_RUNS: usize = 5;
/// The number of times that checks are removed and the rest tried again.
const MAX_ROUNDS: usize = 3;
/// The number of times that a run is repeated with further topics or queues. A program may name only one before it exits.
const MAX_DECLARATIONS: usize = 8;
/// The seed of all runs, which so share the boots of their programs.
const SEED: u64 = 1;

/// Reads and runs scenarios. An error is a complete message.
pub trait Runner {
    /// The plan of a scenario's text.
    fn resolve(&mut self, text: &str, seed: u64) -> Result<Plan, String>;

    /// Runs a plan. `purpose` is shown as progress.
    fn run(&mut self, purpose: &str, plan: &Plan) -> Result<RunResult, String>;

    /// Gets the scenario with its inputs and without new checks, once an input has been followed. Learning can continue from that text.
    fn on_followed(&mut self, _text: String) {}
}

/// The parts of a run's report that learning needs.
#[derive(Default, Serialize, Deserialize)]
pub struct RunResult {
    /// Empty unless the plan has `learning`.
    pub inventory: Inventory,
    /// The reason for each check that did not hold, by the name of its flow, query, caller or oracle.
    pub failures: BTreeMap<String, String>,
    /// The names among those whose checks were made, and found a violation.
    pub violated: BTreeSet<String>,
    /// The signatures of the violations.
    pub signatures: BTreeSet<String>,
    /// The fields that differed from the `values` of each flow.
    pub differing_fields: BTreeMap<String, BTreeSet<String>>,
    /// The subscriptions without a message, and the declared outputs without a write.
    pub unreached: Vec<Unreached>,
    /// The warnings about programs, such as a refused connection.
    pub warnings: Vec<String>,
    /// The programs' lines with an error, which may explain a failure.
    pub errors: Vec<String>,
    /// All lines of the programs.
    pub output: String,
}

/// The parts of the scenario that the command line gives beside the sample.
#[derive(Clone, Default)]
pub struct Additions {
    /// The topics or queues to declare.
    pub destinations: Vec<String>,
    /// The names and templates of the headers of a sample message.
    pub headers: Vec<(String, String)>,
    /// The same for its properties.
    pub properties: Vec<(String, String)>,
}

impl Additions {
    fn check(&self, plan: &Plan) -> Result<(), String> {
        let has_properties = plan.system().keys_of("producer").any(|key| key.name == "properties");
        if !plan.has_cluster() && !self.destinations.is_empty() {
            Err("error: --writes needs a broker, and the scenario has none".into())
        } else if plan.has_cluster() && !has_properties && !self.properties.is_empty() {
            Err(format!(
                "error: --property: the records of {} have no properties\nhelp: use --header",
                plan.system().title()
            ))
        } else {
            Ok(())
        }
    }
}

/// The result of [`learn`].
#[derive(Default)]
pub struct Learned {
    /// The completed scenario.
    pub text: String,
    /// The simulated time after which all services had started, in seconds.
    pub start_seconds: u64,
    /// The changes to the scenario that are no checks, such as a declared topic.
    pub notes: Vec<String>,
    /// The way of each kind of input, as a line.
    pub ways: Vec<String>,
    /// The effects without a check that could hide a loss, each with the reason.
    pub undecided: Vec<String>,
    /// The other effects that no check covers.
    pub uncovered: Vec<String>,
    /// The places that no input has reached, each with the sample that would.
    pub unreached: Vec<String>,
    /// The violations of derived checks in runs without any fault. Those checks are in the scenario.
    pub findings: Vec<String>,
    /// The inputs that were not followed, the places that were not read, and the other failures without a fault.
    pub warnings: Vec<String>,
}

/// Completes a scenario. Without a sample, its own callers and producers give the inputs.
///
/// # Errors
/// If a service does not start, no input can be followed, or no check holds.
pub fn learn(
    text: &str,
    sample: Option<&Sample>,
    additions: &Additions,
    runner: &mut dyn Runner,
) -> Result<Learned, String> {
    let mut document = Document::parse(text)?;
    let start = Start::measure(&mut document, sample, additions, runner)?;
    let notes = sample.map_or(&[][..], Sample::notes);
    document.notes.extend_from_slice(notes);
    let followed = follow::follow_inputs(&document, sample, &start, runner)
        .map_err(|error| notes.iter().fold(error, |error, note| format!("{error}\nnote: {note}")))?;
    runner.on_followed(followed.document.text());
    let plan = &followed.plan;
    let inventory = &followed.run.inventory;

    let mut ways = start.ways(plan, inventory);
    let repeated = Repeated::run(&followed, &ways, &start, runner)?;
    let later = start.ways(plan, repeated.later());
    ways.iter_mut().for_each(|way| way.confirm(&later));
    let exclusions = way::exclusions(plan, &ways, inventory);
    let settings = observe::settings(plan, exclusions.keys().cloned());
    let observed = Observations {
        before: &start.inventory,
        ways: &ways,
        later: &later,
        aborted: &counters::move_apart(plan, &ways, runner)?,
        varying: &repeated.find_varying(&followed, &ways, &settings, runner)?,
        replicas: &replicas::find(&ways[0], inventory, repeated.later()),
        exclusions: &exclusions,
    };
    let learned = trial::try_checks(&followed, &observed, sample.is_some(), runner)?;
    Ok(Learned { start_seconds: start.seconds, ..learned })
}

/// Each text on lines of its own, below the line before it.
fn indented(texts: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    texts.into_iter().map(|text| format!("\n  {}", text.as_ref().replace('\n', "\n    "))).collect()
}
