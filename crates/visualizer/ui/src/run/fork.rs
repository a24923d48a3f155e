//! Builds a fork: a job that reruns a trace's plan with an extra fault.

use std::path::Path;

use plan::{Fault, FaultType, Plan};
use trace::{Name, Phase};

use super::Job;
use super::folder::{RUNS_DIR, free_fork_folder};
use crate::layout::format_time;
use crate::model::Model;

/// The duration of a fault. Longer than ZooKeeper's default session of 18 s, so that a failover happens.
pub(super) const OUTAGE: &str = "25s";
/// The time after which a killed client starts again.
pub(super) const CLIENT_OUTAGE: &str = "10s";
/// A fault begins at a multiple of this time after the warm-up, so that a test reads well. In ns.
const TIME_STEP: u64 = 100_000_000;
/// The beginning of the id of every fault that a fork adds.
const ID_PREFIX: &str = "fork-";

/// A fault that the map's context menu offers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum QuickFault {
    /// Kill the node's process, and restart it later.
    Crash(Name),
    /// Pause the node's process.
    Pause(Name),
    /// Cut all links of the node.
    Isolate(Name),
    /// Cut the link between two nodes.
    Cut(Name, Name),
}

/// Writes a fault as in a scenario, without its id and its time. `keys` are the lines after that of the kind.
pub(super) fn write_fault(kind: FaultType, keys: &str) -> String {
    format!("kind = \"{}\"\n{keys}", kind.name())
}

impl QuickFault {
    /// Writes the fault as in a scenario, for a fork at the event `now`.
    ///
    /// # Errors
    /// If no fork is possible at that time, or the fault would hit nothing.
    pub(crate) fn to_toml(self, model: &Model, now: usize) -> Result<String, String> {
        let (plan, at) = (plan_of(model)?, fork_time(model, now)?);
        let (QuickFault::Crash(node) | QuickFault::Pause(node) | QuickFault::Isolate(node) | QuickFault::Cut(node, _)) =
            self;
        let other = if let QuickFault::Cut(_, other) = self { other } else { node };
        if let Some(unknown) = [node, other].iter().find(|node| !plan.nodes().contains(&node.to_string())) {
            return Err(format!("{unknown} is not a node of the scenario, so no fault can hit it."));
        }
        let state = model.state_at(model.index_at(at));
        let (is_up, is_paused) = state.nodes.get(&node).map_or((false, false), |node| (node.up, node.paused));
        let time = format_time(at);
        let (kind, keys) = match self {
            QuickFault::Crash(_) | QuickFault::Pause(_) if !is_up => {
                return Err(format!("{node} is not running at {time}. Choose another node or another time."));
            }
            QuickFault::Pause(_) if is_paused => return Err(format!("{node} is already paused at {time}.")),
            QuickFault::Crash(_) if is_client(plan, node.as_str()) => {
                (FaultType::KillClient, format!("node = \"{node}\"\ndown = \"{CLIENT_OUTAGE}\"\n"))
            }
            QuickFault::Crash(_) => (FaultType::Crash, format!("node = \"{node}\"\ndown = \"{OUTAGE}\"\n")),
            QuickFault::Pause(_) => (FaultType::Pause, format!("node = \"{node}\"\nfor = \"{OUTAGE}\"\n")),
            QuickFault::Isolate(_) => (FaultType::Isolate, format!("node = \"{node}\"\nfor = \"{OUTAGE}\"\n")),
            QuickFault::Cut(..) => {
                (FaultType::Partition, format!("from = \"{node}\"\nto = \"{other}\"\nfor = \"{OUTAGE}\"\n"))
            }
        };
        Ok(write_fault(kind, &keys))
    }
}

pub(super) fn is_client(plan: &Plan, node: &str) -> bool {
    plan.group("clients").is_some_and(|clients| clients.iter().any(|client| client == node))
}

pub(crate) fn plan_of(model: &Model) -> Result<&Plan, String> {
    // Only a simulated run has phases. A ring trace may have dropped their events.
    let has_warmup = model.history().phases.iter().any(|(_, phase)| *phase == Phase::Warmup);
    if !has_warmup && model.header().dropped == 0 {
        return Err("This is not a simulated run, so it cannot be repeated. To break a served cluster, use \
                    `odradek fault`."
            .into());
    }
    model.plan().ok_or_else(|| "This trace holds no plan that this version can run.".into())
}

/// The start of the chaos phase, in ns.
fn chaos_start(model: &Model, plan: &Plan) -> u64 {
    let chaos = model.history().phases.iter().find(|(_, phase)| *phase == Phase::Chaos);
    chaos.map_or(plan.phases.chaos_starts().nanos(), |(index, _)| model.at(*index))
}

/// The time (ns) at which the fault of a fork at the event `now` begins: the round time nearest to the event, or the end
/// of the warm-up.
///
/// # Errors
/// If the trace cannot be run again, or the chaos phase is over.
pub(crate) fn fork_time(model: &Model, now: usize) -> Result<u64, String> {
    let plan = plan_of(model)?;
    let start = chaos_start(model, plan);
    let after = model.at(now).saturating_sub(start).saturating_add(TIME_STEP / 2) / TIME_STEP * TIME_STEP;
    let (at, end) = (start.saturating_add(after), start.saturating_add(plan.phases.chaos.nanos()));
    if at >= end {
        let (start, end) = (format_time(start), format_time(end));
        return Err(format!(
            "No fault can begin after {end}: from then on the cluster must recover. Go to a time from {start} to {end}."
        ));
    }
    Ok(at)
}

/// The same as the `at` of a fault, which counts from the end of the warm-up.
pub(crate) fn fault_time(model: &Model, now: usize) -> Result<plan::Duration, String> {
    Ok(plan::Duration::from_nanos(fork_time(model, now)? - chaos_start(model, plan_of(model)?)))
}

/// Whether a fork at the time `now` has to wait for the end of the warm-up, at the time `at`. Both are in ns.
pub(crate) fn is_postponed(at: u64, now: u64) -> bool {
    at.saturating_sub(now) > TIME_STEP
}

/// Builds the job that reruns a trace's plan with an extra fault at the event `now`, or at the end of the warm-up if
/// that is later. `fault` is TOML as in a scenario.
///
/// # Errors
/// If the fault is invalid, `now` is after the chaos phase, or the trace has no plan that this build can run.
pub fn fork(model: &Model, now: usize, fault: &str) -> Result<Job, String> {
    fork_plan(plan_of(model)?, fault_time(model, now)?, fault)
}

/// Builds the job that runs a plan with an extra fault, which begins this long after the warm-up.
pub(crate) fn fork_plan(plan: &Plan, after: plan::Duration, fault: &str) -> Result<Job, String> {
    let at = plan.phases.chaos_starts().plus(after).nanos();
    let is_taken = |id: &str| plan.faults.iter().any(|fault| fault.id == id);
    let id = (1..).map(|n| format!("{ID_PREFIX}{n}")).find(|id| !is_taken(id)).unwrap_or_default();
    let text = format!("{}\n[[fault]]\nid = \"{id}\"\nat = \"{after}\"\n{fault}\n", plan.to_toml());
    let forked = scenario::parse_plan("the plan", &text)
        .map_err(|error| Vec::from_iter(error.diagnostics.iter().map(|it| it.message.as_str())).join("\n"))?;
    let added = forked.faults.iter().find(|fault| fault.id == id).map(describe).unwrap_or_default();
    Ok(job_for(plan, text, &format!("{added} at {}", format_time(at))))
}

/// The job that runs `text`, which is `plan` with a change.
pub(super) fn job_for(plan: &Plan, text: String, change: &str) -> Job {
    let out = free_fork_folder(Path::new(RUNS_DIR), plan.name.as_ref(), plan.seed.to_string().as_ref());
    let arguments = ["run", "-", "--json", "--out"].map(str::to_owned).into_iter().chain([out.display().to_string()]);
    Job {
        title: format!("{} again, with {change}", plan.name),
        arguments: arguments.collect(),
        input: Some(text),
        out: Some(out),
        ..Job::default()
    }
}

/// Describes the faults that forks have added to a plan, such as `crash broker-2`.
pub(crate) fn added_faults(plan: &Plan) -> Vec<String> {
    plan.faults.iter().filter(|fault| is_added_by_fork(&fault.id)).map(describe).collect()
}

pub(crate) fn is_added_by_fork(fault_id: &str) -> bool {
    fault_id.starts_with(ID_PREFIX)
}

fn describe(fault: &Fault) -> String {
    let target = fault.kind.describe_action().unwrap_or_else(|| match fault.kind.selectors() {
        (from, Some(to)) if fault.kind.fault_type() != plan::FaultType::Isolate => format!("{from} to {to}"),
        (node, _) => node.to_string(),
    });
    format!("{} {target}", fault.kind.name())
}

#[cfg(test)]
mod tests {
    use plan::Trigger;

    use super::*;

    const SECOND: u64 = 1_000_000_000;

    fn with_mail(test: impl FnOnce(&Model)) {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/mail/trace.jsonl.zst");
        test(&crate::model::load(&path).wait().unwrap().model);
    }

    fn inject(model: &Model, seconds: u64, fault: QuickFault) -> Result<Plan, String> {
        let now = model.index_at(seconds * SECOND);
        let job = fork(model, now, &fault.to_toml(model, now)?)?;
        Ok(scenario::parse_plan("plan", &job.input.unwrap()).unwrap())
    }

    #[test]
    fn a_quick_fault_adds_one_fault_of_the_right_kind_to_the_same_plan() {
        let (broker, client, zk) = (Name::new("broker-3"), Name::new("mail-service-1"), Name::new("zk-1"));
        with_mail(|model| {
            for (fault, added) in [
                (QuickFault::Crash(broker), "crash broker-3"),
                (QuickFault::Crash(client), "kill-client mail-service-1"),
                (QuickFault::Pause(zk), "pause zk-1"),
                (QuickFault::Isolate(client), "isolate mail-service-1"),
                (QuickFault::Cut(broker, zk), "partition broker-3 to zk-1"),
            ] {
                let mut plan = inject(model, 30, fault).unwrap();
                assert_eq!(added_faults(&plan), [added]);
                plan.faults.pop();
                assert_eq!(Some(&plan), model.plan());
            }
        });
    }

    #[test]
    fn a_fault_in_the_warmup_is_postponed_and_an_impossible_one_is_explained() {
        let crash = |node| QuickFault::Crash(Name::new(node));
        with_mail(|model| {
            let early = inject(model, 1, crash("broker-3")).unwrap();
            assert_eq!(early.faults.last().unwrap().trigger, Trigger::At(plan::Duration::ZERO));
            assert!(inject(model, 50, crash("broker-3")).unwrap_err().contains("from 10.000s to 45.000s"));
            assert!(inject(model, 15, crash("broker-2")).unwrap_err().contains("broker-2 is not running"));
            assert!(inject(model, 15, crash("auditor")).unwrap_err().contains("not a node of the scenario"));
        });
    }

    #[test]
    fn a_fault_begins_at_a_round_time() {
        with_mail(|model| {
            let plan = inject(model, 30, QuickFault::Crash(Name::new("broker-3"))).unwrap();
            assert_eq!(plan.faults.last().unwrap().trigger, Trigger::At(plan::Duration::from_secs(20)));
        });
    }
}
