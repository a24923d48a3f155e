//! Shrinks a failing run, saves its trace, and renders the message that the test fails with.

use std::path::Path;

use scenario::Plan;
use shrink::{Runner, Search, ShrinkTarget, Size};
use sim::Outcome;
use trace::{EventKind, Mode, Name};

use crate::{Cluster, files};

/// The maximum number of smaller plans to try.
const MAX_SHRINK_ATTEMPTS: usize = 300;

pub struct FailedRun {
    pub plan: Plan,
    pub signature: String,
}

impl Runner for Cluster {
    fn fails(&mut self, plan: &Plan, wanted: &str) -> bool {
        self.signature(plan).is_some_and(|signature| signature == wanted)
    }
}

/// Shrinks and saves the run. Returns its story, its cause, and the commands to repeat and view it.
pub fn render_failure(cluster: &Cluster, failed_run: FailedRun, out: &Path) -> String {
    let seed = failed_run.plan.seed;
    let smallest = shrink_plan(cluster, &failed_run);
    let name = std::thread::current().name().unwrap_or_default().to_owned();
    let rerun = format!("again: ODRADEK_SEED={seed} cargo test {name}");
    let outcome = match cluster.run_plan(&smallest, Mode::Full) {
        Ok(outcome) => outcome,
        Err(error) => return format!("seed {seed} fails with an error: {error}\n{rerun}"),
    };
    let explanation =
        describe_unconnected_services(cluster, &smallest, &outcome) + &explain_violation(&outcome).unwrap_or_default();
    let owner = format!("{name}\n{}\n", cluster.file().display());
    let folder = files::claim_folder(out, &format!("{}-{seed}", smallest.name), &owner);
    let view_hint = match folder.and_then(|folder| files::write_run(&folder, &smallest, &outcome)) {
        Ok(trace) => format!("look:  odradek view {}", trace.display()),
        Err(error) => format!("cannot write the trace under {}: {error}", out.display()),
    };
    format!(
        "seed {seed} fails: {}\n\nThe smallest run that fails the same way ({}, shrunk from {}):\n\n{}\n\n{explanation}\n{rerun}\n{view_hint}\n",
        state::one_line(&failed_run.signature),
        Size::of(&smallest),
        Size::of(&failed_run.plan),
        outcome.digest.render(true).trim_end(),
    )
}

fn shrink_plan(cluster: &Cluster, failed_run: &FailedRun) -> Plan {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let trial = ShrinkTarget { wanted: failed_run.signature.clone(), schedules: 1 };
    match Search::new(trial, vec![cluster.clone(); cores], MAX_SHRINK_ATTEMPTS) {
        Ok(mut search) => search.shrink(failed_run.plan.clone()),
        Err(_) => failed_run.plan.clone(),
    }
}

/// Lists the user's services that never connected, which usually explains any other failure.
fn describe_unconnected_services(cluster: &Cluster, plan: &Plan, outcome: &Outcome) -> String {
    let connected = |name: &str| {
        let is_service_node = |node: Name| node.as_str().strip_prefix(name).is_some_and(|rest| rest.starts_with('-'));
        outcome
            .events
            .iter()
            .any(|it| matches!(it.kind, EventKind::ConnectionOpened { .. }) && is_service_node(it.node))
    };
    let user_services = plan.clients().map(|(name, _)| name).filter(|name| cluster.has_user_service(name));
    user_services
        .filter(|name| !connected(name))
        .map(|name| format!("{name} never connected to the cluster.\n\n"))
        .collect()
}

/// Renders the chain of causes of the violation that has the run's signature.
fn explain_violation(outcome: &Outcome) -> Option<String> {
    let signature = outcome.record.signature()?;
    let matches_signature = |event: &&trace::Event| matches!(&event.kind, EventKind::Violation { signature: found, .. } if found.as_str() == signature);
    let violation = outcome.events.iter().find(matches_signature)?;
    Some(format!("Why:\n{}", state::explain_event(&outcome.events, violation.id)?))
}
