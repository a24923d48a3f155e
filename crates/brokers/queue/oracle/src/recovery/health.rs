//! Adds to the shared [`Health`] the times from which nodes really reach each other, or are known to be silent.
//!
//! Two nodes are reachable, or silent, or neither. A node behind a slow or one-way link is neither, and proves nothing.

use judge::{ActiveFault, FaultEffect, Health, LinkStatus, NodeStatus, RecoveryTimeouts};
use sorted::Map;
use trace::{Event, EventKind, FaultTarget, Name, StopReason, broker_id};

use super::SECOND;

/// Erlang's `net_setuptime`, and the pause between two attempts to connect.
const NODE_CONNECT: u64 = 8 * SECOND;
/// The longest pause between two retransmissions of TCP.
const MAX_RTO: u64 = 120 * SECOND;
/// The time that the heartbeats in the history of Raft's failure detector span.
const DETECTOR_WINDOW: u64 = 100 * SECOND;
/// The time after which the failure detector watches a new connection.
const DETECTOR_START: u64 = 2 * SECOND;

#[derive(Clone, Copy, Default)]
struct Process {
    status: NodeStatus,
    /// The start of `status`. In the future while the effect of a fault lingers.
    since: u64,
    lingers_until: u64,
}

#[derive(Clone, Copy, Default)]
struct Link {
    status: LinkStatus,
    /// The start of `status`. In the future while TCP may still wait for its next retransmission.
    since: u64,
    /// The first loss of a frame from which the link had not recovered at `since`.
    first_loss: u64,
    lingers_until: u64,
    /// The value of [`TimedHealth::reachable_since`] after the last change.
    reachable_since: Option<u64>,
    has_been_interrupted: bool,
    /// The time of the last interruption, if the heartbeats before it were regular.
    regular_until: Option<u64>,
}

/// The real state of the nodes and of the links to the brokers and the store.
#[derive(Default)]
pub(crate) struct TimedHealth {
    health: Health,
    processes: Map<Name, Process>,
    links: Map<(Name, Name), Link>,
}

fn link_key(a: Name, b: Name) -> (Name, Name) {
    if a < b { (a, b) } else { (b, a) }
}

fn is_server(node: Name) -> bool {
    broker_id(node).is_some() || node.as_str() == plan::STORE_NODE
}

/// The time that a link needs to carry frames again, after it has lost them for `outage`.
fn recovery_time(outage: u64, (a, b): (Name, Name), timeouts: &RecoveryTimeouts) -> u64 {
    // TCP doubles its pauses, and Linux rounds a timer up by at most an eighth.
    let retransmission = (outage + SECOND).min(MAX_RTO) / 8 * 9;
    match broker_id(a).and(broker_id(b)) {
        Some(_) => retransmission.min(timeouts.net_tick + NODE_CONNECT),
        None => retransmission,
    }
}

/// Reads a `FaultBegan`. A link counts as cut only if no frame arrives in either direction, and any fault that does not
/// show in other events degrades its nodes or links.
fn active_fault(id: Name, kind: Name, target: FaultTarget, timeouts: &RecoveryTimeouts) -> ActiveFault {
    let fault = ActiveFault::new(kind, target);
    let effect = match fault.effect {
        FaultEffect::Reported => FaultEffect::Reported,
        _ if fault.is_isolation() => match timeouts.exceptions.get(&id) {
            None => FaultEffect::CutsLinks,
            Some(true) => FaultEffect::CutsLinksToBrokers,
            Some(false) => FaultEffect::DegradesLinks,
        },
        _ if fault.peers.is_none() => FaultEffect::DegradesNodes,
        FaultEffect::CutsLinks if !fault.is_one_way => FaultEffect::CutsLinks,
        _ => FaultEffect::DegradesLinks,
    };
    ActiveFault { effect, ..fault }
}

impl TimedHealth {
    pub fn observe(&mut self, event: &Event, timeouts: &RecoveryTimeouts) {
        let (node, now) = (event.node, event.at);
        match event.kind {
            EventKind::NodeStarted { .. } => {
                self.on_started(node, now, timeouts);
                self.health.observe(event);
            }
            EventKind::NodeStopped { .. } | EventKind::NodePaused | EventKind::NodeResumed => {
                self.processes.entry(node).or_default();
                self.health.observe(event);
            }
            EventKind::FaultBegan { fault, kind, target } => {
                self.health.begin(fault, active_fault(fault, kind, target, timeouts))
            }
            EventKind::FaultEnded { fault } => self.on_healed(fault, now, timeouts),
            _ => return,
        }
        let is_fault = matches!(event.kind, EventKind::FaultBegan { .. } | EventKind::FaultEnded { .. });
        self.update(|other| is_fault || other == node, now, timeouts);
    }

    fn on_started(&mut self, node: Name, now: u64, timeouts: &RecoveryTimeouts) {
        for peer in self.processes.keys().filter(|peer| **peer != node && (is_server(**peer) || is_server(node))) {
            self.links.entry(link_key(node, *peer)).or_default();
        }
        let process = self.processes.entry(node).or_insert(Process { since: now, ..Process::default() });
        // A machine without power has lost frames as a cut link does.
        if self.health.node(node) == NodeStatus::Stopped(StopReason::PowerLoss) {
            for (key, link) in self.links.iter_mut().filter(|((a, b), _)| *a == node || *b == node) {
                let has_recovered = link.status == LinkStatus::Working && link.since <= process.since;
                link.first_loss = if has_recovered { process.since } else { link.first_loss.min(process.since) };
                if link.status == LinkStatus::Working {
                    link.since = link.since.max(now + recovery_time(now - link.first_loss, *key, timeouts));
                }
            }
        }
    }

    fn on_healed(&mut self, id: Name, now: u64, timeouts: &RecoveryTimeouts) {
        let Some((fault, linger)) = self.health.end(id).zip(timeouts.lingers.get(&id)) else { return };
        for (_, process) in self.processes.iter_mut().filter(|(node, _)| fault.degrades(**node)) {
            process.lingers_until = process.lingers_until.max(now + linger);
        }
        for (_, link) in self.links.iter_mut().filter(|((a, b), _)| fault.link(*a, *b) != LinkStatus::Working) {
            link.lingers_until = link.lingers_until.max(now + linger);
        }
    }

    /// Updates the nodes that an event may have affected, and their links.
    fn update(&mut self, is_affected: impl Fn(Name) -> bool, now: u64, timeouts: &RecoveryTimeouts) {
        for (node, process) in self.processes.iter_mut().filter(|(node, _)| is_affected(**node)) {
            let status = self.health.node(*node);
            if std::mem::replace(&mut process.status, status) != status {
                process.since = if status == NodeStatus::Working { now.max(process.lingers_until) } else { now };
            }
        }
        for (&(a, b), link) in self.links.iter_mut().filter(|((a, b), _)| is_affected(*a) || is_affected(*b)) {
            let status = self.health.link(a, b);
            if link.status == LinkStatus::Working && status != LinkStatus::Working && link.since <= now {
                link.first_loss = now;
            }
            if std::mem::replace(&mut link.status, status) != status {
                let recovery = recovery_time(now - link.first_loss, (a, b), timeouts);
                link.since = if status == LinkStatus::Working { link.lingers_until.max(now + recovery) } else { now };
            }
            let reachable_since = reachable_since(link, [a, b].map(|node| self.processes.get(&node)));
            if let (Some(since), None) = (link.reachable_since, reachable_since) {
                let needed = if link.has_been_interrupted { DETECTOR_WINDOW } else { DETECTOR_START };
                (link.regular_until, link.has_been_interrupted) = ((since + needed <= now).then_some(now), true);
            }
            link.reachable_since = reachable_since;
        }
    }

    /// The time since which the node has run without a fault.
    pub fn healthy_since(&self, node: Name) -> Option<u64> {
        self.processes.get(&node).filter(|it| it.status == NodeStatus::Working).map(|it| it.since)
    }

    /// The time from which both nodes are healthy, and all frames between them arrive.
    pub fn reachable_since(&self, a: Name, b: Name) -> Option<u64> {
        if a == b { self.healthy_since(a) } else { self.links.get(&link_key(a, b))?.reachable_since }
    }

    /// The time from which a healthy `observer` gets no frame from `peer`.
    pub fn silent_since(&self, observer: Name, peer: Name) -> Option<u64> {
        let (link, process) = (self.links.get(&link_key(observer, peer))?, self.processes.get(&peer)?);
        let since = match (link.status, process.status) {
            (LinkStatus::Cut, _) => link.since,
            (LinkStatus::Working, NodeStatus::Paused | NodeStatus::Stopped(_)) => link.since.max(process.since),
            _ => return None,
        };
        Some(since.max(self.healthy_since(observer)?))
    }

    /// The time by which `observer` has closed its connections to a silent `peer`, if it tolerates a silence of `timeout`.
    pub fn disconnected_by(&self, observer: Name, peer: Name, timeout: u64) -> Option<u64> {
        let (since, process) = (self.silent_since(observer, peer)?, self.processes.get(&peer)?);
        // The kernel of a process that ends closes its connections.
        let is_closed = matches!(process.status, NodeStatus::Stopped(reason) if reason != StopReason::PowerLoss)
            && self.links[&link_key(observer, peer)].status == LinkStatus::Working
            && since == process.since;
        Some(if is_closed { since } else { since + timeout })
    }

    /// The time by which the Raft members of `observer` suspect a silent `peer`.
    ///
    /// The detector compares the silence with earlier gaps between heartbeats. After irregular ones only the net tick is certain.
    pub fn suspected_by(&self, observer: Name, peer: Name, timeouts: &RecoveryTimeouts) -> Option<u64> {
        let disconnected = self.disconnected_by(observer, peer, timeouts.net_tick)?;
        let regular_until = self.links[&link_key(observer, peer)].regular_until;
        let detected = regular_until.filter(|until| self.silent_since(observer, peer) == Some(*until));
        Some(detected.map_or(disconnected, |since| disconnected.min(since + timeouts.poll_interval + SECOND)))
    }

    /// Whether the node's kernel still acknowledges the frames of `observer`, although its process is paused.
    pub fn is_frozen_for(&self, observer: Name, peer: Name) -> bool {
        self.processes.get(&peer).is_some_and(|it| it.status == NodeStatus::Paused)
            && self.links.get(&link_key(observer, peer)).is_none_or(|link| link.status != LinkStatus::Cut)
    }
}

fn reachable_since(link: &Link, ends: [Option<&Process>; 2]) -> Option<u64> {
    let healthy_since = |end: Option<&Process>| end.filter(|it| it.status == NodeStatus::Working).map(|it| it.since);
    let since = healthy_since(ends[0])?.max(healthy_since(ends[1])?);
    (link.status == LinkStatus::Working).then_some(since.max(link.since))
}
