//! Lists the differences between two states, to show what an event changed.

mod activemq;
mod kafka;
mod queue;

use std::fmt::{Debug, Display};

use sorted::Map;

use crate::fold::{ClusterState, FaultState, NodeState};

/// One value that differs between two states.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Change {
    /// The owner of the value, such as `orders/0`, `orders/0 on broker-2` or `zk-1`.
    pub subject: String,
    /// The name of the value, such as `leader`, `ISR` or `high watermark`.
    pub field: &'static str,
    /// The old value, or `-` if there was none.
    pub before: String,
    /// The new value, or `-` if there is none.
    pub after: String,
}

/// Lists the differences between two states of one run, in a fixed order.
pub fn difference(before: &ClusterState, after: &ClusterState) -> Vec<Change> {
    let mut changes = Changes::default();
    let phase = |state: &ClusterState| state.phase.map(|(phase, _)| format!("{phase:?}").to_lowercase());
    changes.compare("run", "phase", phase(before), phase(after));
    kafka::compare_controller(&mut changes, before, after);
    changes.compare_counts("cluster", "violations", before.violations.len(), after.violations.len());
    changes.for_each_key(&before.nodes, &after.nodes, |name, out, old, new| {
        let process = |up: bool, paused: bool| match (up, paused) {
            (false, _) => "down",
            (true, true) => "paused",
            (true, false) => "up",
        };
        let process_label = |node: Option<&NodeState>| node.map(|node| process(node.up, node.paused));
        out.compare(name, "process", process_label(old), process_label(new));
        out.compare(name, "incarnation", old.map(|node| node.incarnation), new.map(|node| node.incarnation));
    });
    changes.for_each_key(&before.faults, &after.faults, |name, out, old, new| {
        let fault_label =
            |fault: Option<&FaultState>| fault.map(|fault| if fault.ended.is_some() { "healed" } else { "active" });
        out.compare(format!("fault {name}"), "state", fault_label(old), fault_label(new));
    });
    kafka::compare_state(&mut changes, before, after);
    queue::compare_state(&mut changes, before, after);
    changes.0
}

#[derive(Default)]
pub(crate) struct Changes(Vec<Change>);

impl Changes {
    pub fn compare<T: PartialEq + Display>(
        &mut self,
        subject: impl Display,
        field: &'static str,
        before: Option<T>,
        after: Option<T>,
    ) {
        if before != after {
            let text = |value: Option<T>| {
                let text = value.map(|value| value.to_string()).unwrap_or_default();
                if text.is_empty() { "-".to_owned() } else { text }
            };
            self.0.push(Change { subject: subject.to_string(), field, before: text(before), after: text(after) });
        }
    }

    pub fn compare_counts(&mut self, subject: &str, field: &'static str, before: usize, after: usize) {
        self.compare(subject, field, Some(before), Some(after));
    }

    /// Calls `visit` for every key of either map.
    pub fn for_each_key<K: Ord + Debug, V>(
        &mut self,
        before: &Map<K, V>,
        after: &Map<K, V>,
        mut visit: impl FnMut(&K, &mut Changes, Option<&V>, Option<&V>),
    ) {
        for key in before.keys().filter(|key| !after.contains_key(key)) {
            visit(key, self, before.get(key), None);
        }
        for (key, value) in after {
            visit(key, self, before.get(key), Some(value));
        }
    }
}
