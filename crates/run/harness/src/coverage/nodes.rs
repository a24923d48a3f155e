//! Abstracts the processes of nodes, and their roles in a group that elects a leader.

use sorted::Map;
use trace::{Event, EventKind, Name, QuorumRole};

use super::reached::bucket;

/// The state of a node's process.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Process {
    /// The process has stopped, or has never started.
    Down,
    /// The process is frozen.
    Paused,
    /// The process runs.
    Running,
}

/// The processes of all nodes.
#[derive(Default)]
pub struct Processes(Map<Name, Process>);

impl Processes {
    /// Applies an event, and returns whether it started, stopped, paused or resumed a process.
    pub(crate) fn observe(&mut self, event: &Event) -> bool {
        let process = match event.kind {
            EventKind::NodeStarted { .. } | EventKind::NodeResumed => Process::Running,
            EventKind::NodePaused => Process::Paused,
            EventKind::NodeStopped { .. } => Process::Down,
            _ => return false,
        };
        self.0.insert(event.node, process);
        true
    }

    /// The state of the node's process.
    pub fn get(&self, node: Name) -> Process {
        self.0.get(&node).copied().unwrap_or(Process::Down)
    }

    /// The state of the node that has a role such as leader, or 0 if none has it.
    pub fn of_holder(&self, node: Option<Name>) -> u64 {
        node.map_or(0, |node| 1 + self.get(node) as u64)
    }
}

/// The role and the epoch of each member of a Raft group or an ensemble.
#[derive(Default)]
pub struct Members(Map<Name, (QuorumRole, u64)>);

impl Members {
    /// Sets a member's role and epoch.
    pub fn set(&mut self, node: Name, role: QuorumRole, epoch: u64) {
        self.0.insert(node, (role, epoch));
    }

    /// Takes the role from a member whose process has stopped.
    pub fn stop(&mut self, node: Name) {
        self.0.get_mut(&node).into_iter().for_each(|(role, _)| *role = QuorumRole::Unattached);
    }

    /// Whether the node has ever had a role.
    pub fn contains(&self, node: Name) -> bool {
        self.0.contains_key(&node)
    }

    /// Counts leaders and members that stand for election, and compares the running members with a majority and their
    /// epochs with the highest.
    pub fn abstract_state(&self, processes: &Processes) -> [u64; 5] {
        let count = |role| self.0.values().filter(|member| member.0 == role).count();
        let running = || self.0.iter().filter(|(node, _)| processes.get(**node) == Process::Running);
        let highest = self.0.values().map(|(_, epoch)| *epoch).max().unwrap_or(0);
        let has_majority = running().count() * 2 > self.0.len();
        [
            bucket(count(QuorumRole::Leader), 2),
            bucket(count(QuorumRole::Candidate), 2),
            bucket(count(QuorumRole::Prospective), 1),
            u64::from(has_majority) + u64::from(running().count() == self.0.len()),
            running().map(|(_, (_, epoch))| (highest - epoch).min(2)).max().unwrap_or(0),
        ]
    }
}
