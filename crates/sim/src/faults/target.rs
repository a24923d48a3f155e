//! Resolves and describes the targets of a fault.

use scenario::{Direction, Fault, FaultKind};

use super::Injector;

impl Injector {
    /// Returns the target nodes, and those of the other side for a two-sided fault. For an admin operation, returns its
    /// description.
    pub(super) fn targets(&self, fault: &Fault) -> (Vec<String>, Option<Vec<String>>) {
        if let Some(description) = fault.kind.describe_action() {
            return (vec![description], None);
        }
        let (first, second) = fault.kind.selectors();
        let first = self.resolve(fault, first, &[]);
        if let FaultKind::Isolate { .. } = &fault.kind {
            let except = second.map(|except| self.resolve(fault, except, &first)).unwrap_or_default();
            let others = self.nodes_except(|name| first.contains(name) || except.contains(name));
            return (first, Some(others));
        }
        let second = second.map(|second| self.resolve(fault, second, &first));
        match &fault.kind {
            FaultKind::AddMember { .. } => (self.next_member(first).into_iter().collect(), None),
            FaultKind::RemoveMember { .. } => (self.last_member(first, fault.optional).into_iter().collect(), None),
            _ => (first, second),
        }
    }

    /// The reason to report when a fault has no target.
    pub(super) fn no_target_reason(kind: &FaultKind) -> &'static str {
        match kind {
            FaultKind::AddMember { .. } => "all its nodes run already",
            FaultKind::RemoveMember { .. } => "none of its nodes runs, or it is the last and stays",
            _ => "its selectors matched no node",
        }
    }

    /// All nodes of the world that do not match `is_excluded`.
    pub(super) fn nodes_except(&self, is_excluded: impl Fn(&String) -> bool) -> Vec<String> {
        let all = self.0.run.world.nodes().into_iter().map(|name| name.to_string());
        all.filter(|name| !is_excluded(name)).collect()
    }
}

/// Formats the targets as `broker-1` or `broker-1 -> broker-2, broker-3`.
pub(super) fn describe(kind: &FaultKind, first: &[String], second: Option<&[String]>) -> String {
    let first = first.join(", ");
    match (kind, second) {
        (
            FaultKind::Partition { direction, .. }
            | FaultKind::Flap { direction, .. }
            | FaultKind::LossyLink { direction, .. }
            | FaultKind::SlowLink { direction, .. },
            Some(second),
        ) => {
            let arrow = match direction {
                Direction::Outbound => "->",
                Direction::Inbound => "<-",
                Direction::Both => "<->",
            };
            format!("{first} {arrow} {}", second.join(", "))
        }
        (FaultKind::ResetConnections { .. } | FaultKind::Hold { .. }, Some(second)) => {
            format!("{first} -> {}", second.join(", "))
        }
        _ => first,
    }
}
