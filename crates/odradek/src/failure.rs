//! Shrinks a failing run, saves it, and renders the message that the test fails with.

use std::io;
use std::path::Path;

use plan::Plan;
use shrink::{Failure, Runner, Search, ShrinkTarget, Size};
use sim::Outcome;
use trace::{EventKind, Mode, Name, NodeName};

use crate::cluster::Run;
use crate::record_history::render_record_history;
use crate::{Cluster, console, files};

/// The maximum number of smaller plans to try.
const MAX_SHRINK_ATTEMPTS: usize = 150;

/// The subfolder of a saved run that holds the run before shrinking.
const ORIGINAL_FOLDER: &str = "original";

pub struct FailedRun {
    pub plan: Plan,
    pub signature: String,
}

/// Accepts a smaller plan only if it fails for the reason of the original run.
#[derive(Clone)]
struct SameFailure<'a> {
    cluster: &'a Cluster,
    /// The signatures of the original run's violations. A smaller run may have no others.
    signatures: Vec<String>,
    /// Whether the failure disappears with the original plan's faults. It must then disappear with those of a smaller
    /// plan too, or the reduction itself has caused it.
    needs_faults: bool,
}

impl Runner for SameFailure<'_> {
    fn failure(&mut self, plan: &Plan, wanted: &str) -> Option<Failure> {
        let run = self.cluster.run_plan(plan, Mode::None);
        let is_known = |outcome: &Outcome| outcome.signature().iter().all(|it| self.signatures.contains(it));
        let is_same = run.signature().as_deref() == Some(wanted)
            && run.outcome.as_ref().is_ok_and(is_known)
            && !(self.needs_faults && fails_without_faults(self.cluster, plan, wanted));
        let Outcome { record, story, .. } = run.outcome.ok()?;
        is_same.then_some(Failure { record, story })
    }
}

fn fails_without_faults(cluster: &Cluster, plan: &Plan, wanted: &str) -> bool {
    let mut plan = plan.clone();
    plan.faults.clear();
    cluster.run_plan(&plan, Mode::None).signature().as_deref() == Some(wanted)
}

/// Shrinks and saves the run. Returns its story, its cause, and the commands to repeat and view it.
pub fn render_failure(cluster: &Cluster, failed_run: &FailedRun, out: &Path) -> String {
    let (seed, test) = (failed_run.plan.seed, cluster.test_name());
    let again = format!("again: {}", console::repeat_command(seed, test));
    let describe_error = |error| format!("seed {seed} fails with an error: {error}\n{again}");
    let original = match cluster.run_plan(&failed_run.plan, Mode::Full).outcome {
        Ok(outcome) => outcome,
        Err(error) => return describe_error(error),
    };
    let headline = format!("seed {seed} fails: {}", state::one_line(&failed_run.signature));
    console::print_line(&format!("{test}: {headline}; shrinking"));
    let smallest = shrink_plan(cluster, failed_run, &original);
    let Run { outcome, observations } = cluster.run_plan(&smallest, Mode::Full);
    let outcome = match outcome {
        Ok(outcome) => outcome,
        Err(error) => return describe_error(error),
    };
    let warnings: String = observations.warnings.iter().map(|warning| format!("warning: {warning}\n\n")).collect();
    let unconnected = describe_unconnected_services(cluster, &outcome);
    let why = explain_violation(&outcome).unwrap_or_default();
    let saved = save(cluster, out, (&smallest, &outcome), (&failed_run.plan, &original))
        .unwrap_or_else(|error| format!("cannot write the trace under {}: {error}", out.display()));
    format!(
        "{headline}\n\nThe smallest run that fails the same way ({}, shrunk from {}):\n\n{}\n\n{warnings}{unconnected}{why}\n{again}\n{saved}\n",
        Size::of(&smallest),
        Size::of(&failed_run.plan),
        outcome.digest().render(true).trim_end(),
    )
}

/// Writes both runs, and returns the commands that show them.
fn save(cluster: &Cluster, out: &Path, shrunk: (&Plan, &Outcome), original: (&Plan, &Outcome)) -> io::Result<String> {
    let owner = format!("{}\n{}\n", cluster.test_name(), cluster.file().display());
    let folder = files::claim_folder(out, &format!("{}-{}", shrunk.0.name, shrunk.0.seed), &owner)?;
    let original_folder = files::claim_folder(&folder, ORIGINAL_FOLDER, &owner)?;
    let trace = files::write_run(&folder, shrunk.0, shrunk.1)?;
    let original_trace = files::write_run(&original_folder, original.0, original.1)?;
    let (trace, original_trace) = (trace.display(), original_trace.display());
    Ok(format!(
        "why:   odradek show {trace} --why violation:1\nlook:  odradek view {trace}\nbefore shrinking: odradek view {original_trace}"
    ))
}

fn shrink_plan(cluster: &Cluster, FailedRun { plan, signature }: &FailedRun, original: &Outcome) -> Plan {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let needs_faults = !plan.faults.is_empty() && !fails_without_faults(cluster, plan, signature);
    let runner = SameFailure { cluster, signatures: original.signature(), needs_faults };
    let target = ShrinkTarget { wanted: signature.clone(), schedules: 1 };
    match Search::new(target, vec![runner; cores], MAX_SHRINK_ATTEMPTS) {
        Ok(search) => search.with_user_services(cluster.service_names()).shrink(plan.clone()),
        Err(_) => plan.clone(),
    }
}

/// Lists the user's services that never connected, which usually explains any other failure.
fn describe_unconnected_services(cluster: &Cluster, outcome: &Outcome) -> String {
    let connected = |name: &str| {
        let is_service_node = |node: Name| NodeName::of(node).group() == name;
        outcome
            .events
            .iter()
            .any(|it| matches!(it.kind, EventKind::ConnectionOpened { .. }) && is_service_node(it.node))
    };
    let unconnected = cluster.service_names().into_iter().filter(|name| !connected(name));
    unconnected
        .map(|name| format!("{name} never connected to the cluster, whose address is `localhost:9092`.\n\n"))
        .collect()
}

/// Renders the chain of causes of the violation that has the run's signature.
fn explain_violation(outcome: &Outcome) -> Option<String> {
    let signature = outcome.record.signature()?;
    let matches_signature = |event: &&trace::Event| matches!(&event.kind, EventKind::Violation { signature: found, .. } if found.as_str() == signature);
    let violation = outcome.events.iter().find(matches_signature)?;
    let system = state::system_of(&outcome.events);
    let history = render_record_history(system, &outcome.events, violation.cause).unwrap_or_default();
    Some(format!(
        "{history}Why:\n{}",
        shorten(&state::explain_event(system, &outcome.events, violation.id)?, violation.id)
    ))
}

/// Leaves out the middle of a long chain. A service that sends one record after another has all of them in its chain.
fn shorten(chain: &str, event: trace::EventId) -> String {
    const HEAD: usize = 16;
    const TAIL: usize = 6;
    let lines: Vec<&str> = chain.lines().collect();
    if lines.len() <= HEAD + TAIL + 1 {
        return chain.to_owned();
    }
    let (head, tail) = (lines[..HEAD].join("\n"), lines[lines.len() - TAIL..].join("\n"));
    format!("{head}\n{:>8} {} more lines, which `--why {event}` prints\n{tail}\n", "...", lines.len() - HEAD - TAIL)
}
