//! Plain words for a node's condition, and for the nodes that belong to the runner and not to the scenario.

use state::ClusterState;
use trace::{Name, StopReason};

use crate::model::{Model, Severity};

/// A node's condition in a word or two. The severity is `Trace` for a node that is not meant to run.
pub(crate) fn condition(state: &ClusterState, node: Name) -> (String, Severity) {
    let (text, severity) = match state.nodes.get(&node) {
        None => ("not started", Severity::Trace),
        Some(process) if process.paused => ("paused", Severity::Warning),
        Some(process) if process.up => match active_fault(state, node) {
            Some(kind) if kind.as_str() == "isolate" => ("cut off", Severity::Error),
            Some(kind) => return (describe_fault(kind), Severity::Warning),
            None => ("up", Severity::Normal),
        },
        Some(process) if process.stopped == Some(StopReason::Exit) => ("ended", Severity::Trace),
        Some(_) => ("down", Severity::Error),
    };
    (text.to_owned(), severity)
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
