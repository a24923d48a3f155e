//! Sorts the nodes into the map's columns, and describes each node's status, role and trouble.

use plan::FaultType;
use state::{ClusterState, NodeState};
use trace::{Name, NodeName, Phase, StopReason, broker_id};

use super::{Effect, Faults, Node, PartKind, Parts, Status, counted};
use crate::model::faults::ActiveFault;
use crate::model::wording::node::has_ended;
use crate::model::{Model, NodeRole, ProgramRole, service_of};

/// The nodes of each column, which do not depend on the instant.
pub(super) struct Roster {
    pub metadata: Vec<Name>,
    pub producers: Vec<Name>,
    pub brokers: Vec<Name>,
    pub consumers: Vec<Name>,
}

impl Roster {
    pub fn of(model: &Model, parts: &Parts) -> Roster {
        let traffic = model.traffic();
        let with_role = |roles: &[NodeRole]| -> Vec<Name> {
            model.outline().nodes.iter().filter(|it| roles.contains(&it.role)).map(|it| it.name).collect()
        };
        let mut clients = with_role(&[NodeRole::Client]);
        clients.retain(|name| !NodeName::of(*name).is_runner());
        // With a scenario on real sockets, the addresses are those of its own clients.
        if clients.is_empty() {
            clients.extend(traffic.outside.keys());
        }
        let writes = |name: Name| {
            let mut senders = traffic.calls.keys().chain(traffic.publishes.keys());
            traffic.writes.keys().any(|it| it.0 == name) || senders.any(|it| it.0 == name)
        };
        let reads =
            |name: Name| traffic.reads.keys().any(|it| it.0 == name) || traffic.calls.keys().any(|it| it.1 == name);
        let is_producer = |name: &Name| match (model.plan(), service_of(*name)) {
            _ if parts.contains_key(name) => !parts[name].is_backend(),
            (Some(plan), Some(service)) => plan.producers.iter().any(|it| it.name == service.as_str()),
            _ => writes(*name) && !reads(*name),
        };
        let (mut producers, mut consumers): (Vec<Name>, Vec<Name>) = clients.into_iter().partition(is_producer);
        producers.sort_by_key(|name| parts.get(name) != Some(&PartKind::Caller));
        consumers.sort_by_key(|name| parts.contains_key(name));
        let mut brokers = with_role(&[NodeRole::Broker]);
        brokers.sort_by_key(|broker| model.zone_of(*broker));
        Roster { metadata: with_role(&[NodeRole::ZooKeeper, NodeRole::Store]), producers, brokers, consumers }
    }

    pub fn all(&self) -> Vec<Name> {
        [&self.metadata[..], &self.producers, &self.brokers, &self.consumers].concat()
    }
}

/// Describes a node at `time` (ns).
pub(super) fn describe_node(model: &Model, state: &ClusterState, time: u64, faults: &Faults, name: Name) -> Node {
    let own_faults = || faults.active.iter().filter(|fault| fault.targets.contains(&name));
    let elapsed = |process: &NodeState| {
        let since = model.index_of(process.event).map_or(time, |index| model.at(index));
        time.saturating_sub(since) / 1_000_000_000
    };
    // A trace may lack the start of a node, and a client outside the trace has none.
    let runs_without_start = || match model.traffic().outside.get(&name) {
        Some(first) => model.index_of(state.last) >= Some(*first),
        None => model.header().dropped > 0,
    };
    let (status, trouble) = match state.nodes.get(&name) {
        Some(process) if process.paused => (Status::Paused, Some("paused".to_owned())),
        Some(process) if !process.up && process.stopped.is_some() => {
            match describe_stop(model, state, name, process, own_faults()) {
                Some(stop) => (Status::Down, Some(stop.to_owned())),
                None => (Status::Absent, None),
            }
        }
        None if !runs_without_start() => (Status::Absent, None),
        _ if faults.isolated.contains(&name) => (Status::Isolated, Some("cut off".to_owned())),
        _ => {
            (Status::Up, (model.layouts().node_trouble)(state, name).or_else(|| own_faults().find_map(describe_fault)))
        }
    };
    let duration = match (status, state.nodes.get(&name).map(elapsed)) {
        (Status::Paused, Some(seconds)) => Some(format!("for {seconds} s")),
        (Status::Down, Some(seconds @ 1..)) => Some(format!("{seconds} s ago")),
        _ => None,
    };
    let role = match model.traffic().outside_groups.get(&name) {
        Some(group) => super::kafka::group_role(state, *group),
        None => (model.layouts().node_role)(state, name),
    };
    let role = if matches!(status, Status::Down | Status::Absent) { None } else { role };
    Node { name, status, role, trouble, duration }
}

/// Describes the end of a process, unless it ended normally.
fn describe_stop<'a>(
    model: &Model,
    state: &ClusterState,
    name: Name,
    process: &NodeState,
    mut faults: impl Iterator<Item = &'a ActiveFault>,
) -> Option<&'static str> {
    let has_type = |fault: &ActiveFault, types: &[FaultType]| types.iter().any(|it| it.name() == fault.kind.as_str());
    match process.stopped? {
        _ if has_ended(model, state, name) => None,
        StopReason::Crash | StopReason::Panic => Some("crashed"),
        StopReason::PowerLoss => Some("lost power"),
        StopReason::Exit => match faults.find(|it| it.effect.is_none()) {
            Some(fault) if has_type(fault, &[FaultType::RemoveMember]) => None,
            Some(fault) if has_type(fault, &[FaultType::Shutdown, FaultType::RollingRestart]) => Some("shut down"),
            Some(_) => Some("exited"),
            // Brokers and programs are meant to run until the services are stopped.
            None => {
                let is_lasting = broker_id(name).is_some() || model.programs().role(name) == Some(ProgramRole::Program);
                (is_lasting && state.phase.is_some_and(|(phase, _)| phase != Phase::Verify)).then_some("exited")
            }
        },
    }
}

/// Describes a fault on a node that still runs.
fn describe_fault(fault: &ActiveFault) -> Option<String> {
    let text = match (fault.effect, FaultType::parse(fault.kind.as_str())?) {
        (Some(Effect::Blocked), _) => match fault.peers[..] {
            [] => return None,
            [peer] => return Some(format!("cut from {peer}")),
            _ => return Some(format!("cut from {}", counted(fault.peers.len(), "node"))),
        },
        (Some(Effect::Flapping), _) => "link flaps",
        (Some(Effect::Lossy), _) => "lossy link",
        (Some(Effect::Slow), _) => "slow link",
        (_, FaultType::SlowConsumer) => "slowed down",
        (_, FaultType::SlowDisk) => "slow disk",
        (_, FaultType::StallDisk) => "disk hangs",
        (_, FaultType::FullDisk) => "disk full",
        (_, FaultType::DiskError | FaultType::LogDirError) => "disk errors",
        (_, FaultType::BitRot) => "corrupt log",
        (_, FaultType::Clock) => "wrong clock",
        _ => return None,
    };
    Some(text.to_owned())
}
