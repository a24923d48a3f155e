//! Plain words for a node's condition, and for the nodes that belong to the runner and not to the scenario.

use state::ClusterState;
use trace::{EventKind, Name, StopReason};

use crate::model::{Model, Severity, service_of};

/// A node's condition in a word or two. The severity is `Trace` for a node that is not meant to run.
pub(crate) fn condition(model: &Model, state: &ClusterState, node: Name) -> (String, Severity) {
    let (text, severity) = match state.nodes.get(&node) {
        None => ("not started", Severity::Trace),
        Some(process) if process.paused => ("paused", Severity::Warning),
        Some(process) if process.up => match active_fault(state, node) {
            Some(kind) if kind.as_str() == "isolate" => ("cut off", Severity::Error),
            Some(kind) => return (describe_fault(kind), Severity::Warning),
            None => ("up", Severity::Normal),
        },
        Some(process) if process.stopped == Some(StopReason::Exit) || has_ended(model, state, node) => {
            ("ended", Severity::Trace)
        }
        Some(_) => ("down", Severity::Error),
    };
    (text.to_owned(), severity)
}

/// Whether the runner has stopped the node for the final read, which it does to a producer by killing it.
pub(crate) fn has_ended(model: &Model, state: &ClusterState, node: Name) -> bool {
    let stop = state.nodes.get(&node).filter(|process| !process.up).and_then(|process| model.index_of(process.event));
    stop.is_some_and(|stop| is_final_stop(model, stop))
}

/// Whether the event with this index stops a client in the last phase.
pub(crate) fn is_final_stop(model: &Model, index: usize) -> bool {
    let event = &model.events()[index];
    let is_orderly = matches!(event.kind, EventKind::NodeStopped { reason: StopReason::Crash | StopReason::Exit });
    is_orderly && service_of(event.node).is_some() && model.groups().stopped.is_some_and(|stopped| stopped < index)
}

/// The kind of the latest active fault that targets a running node.
fn active_fault(state: &ClusterState, node: Name) -> Option<Name> {
    let began = state.obstacle_of_node(node)?.event;
    state.faults.values().find(|fault| fault.event == began).map(|fault| fault.kind)
}

/// The job of a node of the runner. `None` for the nodes of the cluster and of services.
pub(crate) fn runner_job(model: &Model, node: Name) -> Option<&'static str> {
    let is_operator = trace::NodeName::of(node).is_operator();
    match node.as_str() {
        "setup" => Some(model.texts().setup_job),
        "auditor" => Some("final read"),
        _ => is_operator.then_some("applies a fault"),
    }
}

/// A node's name as the subject of an event. A node of the runner is named for its job.
pub(crate) fn label(model: &Model, node: Name) -> &'static str {
    match node.as_str() {
        "setup" => model.texts().setup_label,
        "auditor" => "final read",
        name => name,
    }
}

/// Names a fault on a node. The kind `partition` alone would read as one of a topic.
fn describe_fault(kind: impl std::fmt::Display) -> String {
    match kind.to_string() {
        kind if kind == plan::FaultType::Partition.name() => "fault: link cut".to_owned(),
        kind => format!("fault: {kind}"),
    }
}
