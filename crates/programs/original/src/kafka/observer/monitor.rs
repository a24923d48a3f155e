//! Combines the sources of events in simulated time: polls, log lines, segment files and the responses to clients.

use std::cell::{RefCell, RefMut};
use std::rc::Rc;

use harness::context::RunContext;
use host::Host;
use judge::ScannedReplica;
use plan::Plan;
use program_harness::original::folder_of;
use sorted::Set;
use trace::{EventId, EventKind, GroupState, GroupType, Name, broker_id, broker_name};
use wire::kafka::messages::MetadataResponse;

use super::connections::ClientConnections;
use super::decisions::Decisions;
use super::groups::GroupDescription;
use super::lines::{self, Line};
use super::replicas::Replicas;
use super::{NodeEvents, Observer};
use crate::kafka::properties::Role;

/// The observed state of one run's cluster.
pub struct Monitor {
    pub(super) observer: Observer,
    pub(super) decisions: RefCell<Decisions>,
    nodes: Set<Name>,
    /// By broker id, from 1.
    replicas: Vec<RefCell<Replicas>>,
    /// The lines of the current step, each with its node.
    lines: RefCell<Vec<(Name, Line)>>,
}

impl Monitor {
    pub fn new(plan: &Plan) -> Monitor {
        Monitor {
            observer: Observer::new(plan),
            decisions: Decisions::new(plan.quorum().controllers > 0).into(),
            nodes: Role::all(plan).into_iter().map(|role| Name::new(&role.name())).collect(),
            replicas: (1..=plan.machines().brokers as i32).map(|id| Replicas::new(id).into()).collect(),
            lines: RefCell::default(),
        }
    }

    pub(super) fn is_cluster_node(&self, node: Name) -> bool {
        self.nodes.contains(&node)
    }

    pub(super) fn replicas(&self, broker: i32) -> RefMut<'_, Replicas> {
        self.replicas[broker as usize - 1].borrow_mut()
    }

    /// Begins to follow a new process. Returns the observer of a broker's clients.
    pub fn on_started(self: Rc<Self>, run: &RunContext, host: &Host) -> Option<Box<dyn steps::Observer>> {
        let (broker, folder) = (broker_id(host.name())?, folder_of(run, host.name())?);
        let directories = broker::log_dirs("data", run.plan.machines().log_dirs() as usize);
        self.replicas(broker).on_started(directories.iter().map(|name| folder.join(name)).collect());
        self.decisions.borrow_mut().on_started(broker);
        Some(Box::new(ClientConnections::new(self, run, host, broker)))
    }

    pub fn on_line(&self, host: &Host, line: &str) {
        self.lines.borrow_mut().extend(lines::parse(line).map(|line| (host.name(), line)));
    }

    /// Records the lines of a step, and its changes to the files with the `modified` inode numbers.
    pub fn on_step(&self, run: &RunContext, host: &Host, modified: &[u64], cause: EventId) {
        let (lines, node) = (self.lines.take(), host.name());
        if lines.is_empty() && modified.is_empty() {
            return;
        }
        let (mut events, mut roles, mut log_starts) = (Vec::new(), Vec::new(), Vec::new());
        for (_, line) in lines.into_iter().filter(|(of, _)| *of == node) {
            match line {
                Line::Role(partition, role) => roles.push((partition, role)),
                Line::LogStart(partition, offset) => log_starts.push((partition, offset)),
                Line::UncleanElection(partition, epoch) => {
                    self.decisions.borrow_mut().unclean_epochs.insert((partition, epoch));
                }
                Line::ControllerElected(epoch) => events.push((node, EventKind::ControllerElected { epoch })),
                Line::SessionExpired(session) => {
                    events.push((node, EventKind::SessionEnded { session, expired: true, zxid: 0 }));
                }
            }
        }
        if let Some(mut replicas) = broker_id(node).map(|broker| self.replicas(broker)) {
            events.extend(replicas.on_step(modified, &roles, &mut self.observer.observed.borrow_mut()));
            for (partition, to) in log_starts {
                if replicas.loaded(partition).and_then(|replica| replica.log.move_start(to)).is_some() {
                    events.push((node, EventKind::LogStartMoved { partition, to }));
                }
            }
        }
        self.emit(run, host, cause, events);
    }

    /// Handles a broker's Metadata response for all topics.
    pub(super) fn on_metadata(&self, broker: i32, response: MetadataResponse) -> NodeEvents {
        let observed = &mut *self.observer.observed.borrow_mut();
        let mut events = observed.on_cluster_metadata(broker, response);
        // The registrations and the controller's own log line replace these.
        events.retain(|(_, kind)| {
            !matches!(kind, EventKind::BrokerUnfenced { .. } | EventKind::ControllerElected { .. })
        });
        let registrations = self.decisions.borrow_mut().update_registrations(observed);
        [registrations, events, self.replicas(broker).on_metadata(observed)].concat()
    }

    /// Handles the JoinGroup response to a group's leader. That of a static leader's new process repeats a generation.
    pub(super) fn on_generation(&self, broker: i32, group: Name, generation: i32, members: u32) -> Option<EventKind> {
        self.observer.groups.borrow_mut().entry(group).or_insert(GroupType::Classic);
        if self.decisions.borrow_mut().generations.insert(group, generation) == Some(generation) {
            return None;
        }
        let state = GroupState::CompletingRebalance;
        self.observer.observed.borrow_mut().on_group(broker, group, GroupDescription { state, members });
        Some(EventKind::GroupStateChanged { group, state, generation, members })
    }

    /// Keeps an `OffsetCommitted` event until the marker of the producer's transaction.
    pub(super) fn stage(&self, producer_id: i64, commit: EventKind) {
        self.decisions.borrow_mut().staged.entry(producer_id).or_default().push(commit);
    }

    /// Records events, and returns the last or `cause`. Those about another node become events of the world.
    pub(super) fn emit(&self, run: &RunContext, host: &Host, cause: EventId, events: NodeEvents) -> EventId {
        let mut last = cause;
        for (node, mut kind) in events {
            let effects = self.decisions.borrow_mut().complete(&mut kind, &mut self.observer.observed.borrow_mut());
            last = if node == host.name() { host.emit(cause, kind) } else { run.world.emit(cause, kind) };
            self.emit(run, host, last, effects.into_iter().map(|kind| (node, kind)).collect());
        }
        last
    }

    /// Scans the logs of the running brokers.
    pub fn scan_disks(&self, run: &RunContext) -> Vec<ScannedReplica> {
        let running = (1..=self.replicas.len() as i32).filter(|id| run.world.is_up(broker_name(*id)));
        running.flat_map(|id| self.replicas(id).scan().collect::<Vec<_>>()).collect()
    }
}
