//! Checks the topics and queues that programs declare against the scenario.

use harness::context::RunContext;
use harness::judge::Judge;
use plan::Terms;
use processes::Failure;
use state::ClusterState;
use trace::{EventId, Name};

use crate::HasPrograms;

/// Whether the cluster has had this topic or queue at any time.
pub fn was_declared(state: &ClusterState, name: &str) -> bool {
    state.queueing.queues.get(&Name::new(name)).is_some_and(|queue| queue.queue_type.is_some())
        || state.partitions.keys().any(|partition| partition.topic.as_str() == name)
}

/// Fails the run if no program has declared a topic or queue that the scenario names and leaves to them.
pub(crate) fn check_undeclared(run: &RunContext, judge: &Judge, cause: EventId) {
    let plan = &run.plan;
    if plan.undeclared.is_empty() || plan.learning.is_some() {
        return;
    }
    judge.catch_up();
    let absent = plan.undeclared.iter().find(|name| !judge.view(|view| was_declared(view.state, name)));
    let Some((name, node)) = absent.zip(run.programs().all_nodes().into_iter().find(|it| it.owner.is_none())) else {
        return;
    };
    let kind = Terms::of(plan.system()).topic;
    let headline = format!(
        "the {kind} `{name}` never existed: the scenario has no [[{kind}]] of that name, and no program created it"
    );
    let detail = format!(". Correct the name, or add that [[{kind}]]");
    node.fail(run, cause, Failure::violation("undeclared", headline, &detail));
}

/// Ends the run if a declaration of a queue or exchange, which the broker has refused with `reply`, contradicts the scenario's.
pub fn on_conflict(run: &RunContext, node: Name, (kind, name): (&str, &str), reply: &str, cause: EventId) {
    let RunContext { world, plan, state, .. } = run;
    let is_declared = match kind {
        "queue" => plan.queueing().queue(name).is_some_and(|queue| queue.owner.is_none()),
        _ => plan.queueing().exchange(name).is_some(),
    };
    let Some(program) = run.programs().node(node).filter(|_| is_declared && !state.abort.initialized()) else {
        return;
    };
    let is_provisional = kind == "queue" && plan.queueing().queue(name).is_some_and(|it| it.is_provisional);
    if is_provisional && (plan.phases.programs_start.is_some() || world.now_ns() < plan.phases.chaos_starts().nanos()) {
        run.programs().conflicting_queue.replace(Some(name.to_owned()));
    }
    let remedy = match kind {
        _ if plan.definitions().has_entry(kind, name) => "Change the program, or that entry of the definitions file",
        "queue" => {
            "Remove that [[queue]], since flows and faults may name a queue that a program declares, or give it the \
             program's `type`, `durable` and `arguments`"
        }
        _ => "Give that [[exchange]], which is durable, the program's `type` and `alternate`, or remove it",
    };
    let headline = format!("{node} declares the {kind} `{name}` differently from the scenario: \"{reply}\"");
    program.fail(run, cause, Failure::violation("declaration-conflict", headline, &format!(". {remedy}")));
}
