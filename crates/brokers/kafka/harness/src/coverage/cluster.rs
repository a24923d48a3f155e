//! Abstracts the states of brokers, and of the controller quorum or the ZooKeeper ensemble.

use harness::coverage::{Members, Process, Processes, Reached, Subject, bucket, hash};
use sorted::{Map, Set};
use trace::{Event, EventKind, Name, QuorumRole, ZabRole, broker_id, broker_name};

/// The brokers, and the nodes that store the metadata.
pub struct Cluster {
    /// Brokers that are voters too. Other brokers only follow the quorum.
    combined: Set<Name>,
    voters: Members,
    /// The nodes that act as the controller. All but one are deposed and do not know it.
    controllers: Set<Name>,
    brokers: Map<Name, BrokerState>,
}

#[derive(Default)]
struct BrokerState {
    /// The ZooKeeper session of the last registration.
    session: u64,
    /// Whether the controller counts the broker as alive.
    is_unfenced: bool,
    /// Whether the current process has registered. If not, an earlier process may still count as alive.
    has_registered: bool,
    has_unclean_logs: bool,
}

impl Cluster {
    pub fn new(combined: Set<Name>) -> Cluster {
        Cluster { combined, voters: Members::default(), controllers: Set::new(), brokers: Map::new() }
    }

    pub fn on_process_change(&mut self, node: Name, processes: &Processes, reached: &mut Reached) {
        if processes.get(node) == Process::Down {
            self.voters.stop(node);
            self.controllers.remove(&node);
            if let Some(broker) = self.brokers.get_mut(&node) {
                (broker.has_registered, broker.has_unclean_logs) = (false, false);
            }
        }
        if self.voters.contains(node) || self.brokers.contains_key(&node) {
            self.record_quorum(processes, reached);
            self.record_broker(node, processes, reached);
        }
    }

    pub fn observe(&mut self, event: &Event, processes: &Processes, reached: &mut Reached) {
        let mut node = event.node;
        match event.kind {
            EventKind::QuorumRoleChanged { role, epoch }
                if broker_id(node).is_none() || self.combined.contains(&node) =>
            {
                self.voters.set(node, role, epoch.max(0) as u64);
            }
            EventKind::ZabRoleChanged { role, epoch } => self.voters.set(node, raft_role(role), epoch.into()),
            EventKind::ControllerElected { .. } => drop(self.controllers.insert(node)),
            EventKind::ControllerResigned { .. } => drop(self.controllers.remove(&node)),
            EventKind::BrokerRegistered { session, .. } => {
                let broker = self.brokers.entry(node).or_default();
                (broker.session, broker.has_registered) = (session, true);
                // With KRaft there is no session, and the controller unfences the broker later.
                broker.is_unfenced |= session != 0;
            }
            EventKind::BrokerFenced { broker, .. } | EventKind::BrokerUnfenced { broker, .. } => {
                node = broker_name(broker);
                self.brokers.entry(node).or_default().is_unfenced =
                    matches!(event.kind, EventKind::BrokerUnfenced { .. });
            }
            EventKind::SessionEnded { session, .. } => {
                let Some((name, broker)) = self.brokers.iter_mut().find(|(_, it)| it.session == session) else {
                    return;
                };
                (node, broker.is_unfenced) = (*name, false);
            }
            EventKind::LogLoaded { clean: false, log_end: 1.., .. } => {
                self.brokers.entry(node).or_default().has_unclean_logs = true;
            }
            _ => return,
        }
        self.record_quorum(processes, reached);
        self.record_broker(node, processes, reached);
    }

    fn record_quorum(&self, processes: &Processes, reached: &mut Reached) {
        reached
            .enter(Subject::Quorum, &[hash(&self.voters.abstract_state(processes)), bucket(self.controllers.len(), 2)]);
    }

    fn record_broker(&self, node: Name, processes: &Processes, reached: &mut Reached) {
        let Some(broker) = self.brokers.get(&node) else { return };
        let others_fenced = self.brokers.iter().filter(|(name, other)| **name != node && !other.is_unfenced).count();
        let state = [
            processes.get(node) as u64,
            broker.is_unfenced.into(),
            broker.has_registered.into(),
            broker.has_unclean_logs.into(),
            self.controllers.contains(&node).into(),
            bucket(others_fenced, 2),
        ];
        reached.enter(Subject::Broker(node), &state);
    }
}

fn raft_role(role: ZabRole) -> QuorumRole {
    match role {
        ZabRole::Looking => QuorumRole::Candidate,
        ZabRole::Following => QuorumRole::Follower,
        ZabRole::Leading => QuorumRole::Leader,
    }
}
