//! Checks that a connected majority has a controller, and derives which brokers that controller can and cannot reach.

use judge::RecoverySpec;
use sorted::Map;
use trace::{Event, EventId, EventKind, Name, QuorumRole, ZabRole};

use super::health::{Condition, TimedHealth, latest};
use super::{Goal, Kind, Recovery};

/// The largest number of voters among which a connected majority is searched.
const MAX_VOTERS: usize = 9;

/// The number of elections without a cause that show an unstable quorum. A single one may follow from a late response.
const NEEDLESS_ELECTIONS: usize = 3;

/// A broker's relation to a working controller.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Standing {
    /// The broker works and reaches the controller. From this time on it must be registered and have the metadata.
    Connected(u64),
    /// The broker is down, paused or cut off. By this time its session must have ended.
    Absent(u64),
}

/// A working controller, and the brokers whose relation to it is certain.
pub(super) struct ControlView {
    /// The event of the controller's election.
    pub elected: EventId,
    /// The time since which the controller and its quorum are unchanged.
    pub since: u64,
    /// By broker id.
    pub brokers: Map<i32, Standing>,
}

#[derive(Clone, Copy)]
struct Controller {
    node: Name,
    event: EventId,
    at: u64,
}

/// A node's part in the ensemble or in the metadata quorum.
#[derive(Clone, Copy, Default)]
struct Member {
    is_leader: bool,
    is_follower: bool,
    epoch: i32,
    /// The time of the last change of role, and its event.
    changed: (u64, EventId),
    /// The end of the committed metadata that the node knows (KRaft).
    committed: i64,
}

/// The roles that voters and brokers have reported.
#[derive(Default)]
pub(super) struct Control {
    controller: Option<Controller>,
    controller_epoch: i32,
    /// The times of the last elections, oldest first.
    elections: [u64; NEEDLESS_ELECTIONS],
    members: Map<Name, Member>,
}

impl Control {
    pub fn observe(&mut self, event: &Event) {
        let (node, changed) = (event.node, (event.at, event.id));
        let is_controller = self.controller.is_some_and(|it| it.node == node);
        match event.kind {
            EventKind::ControllerElected { epoch } if epoch >= self.controller_epoch => {
                self.controller = Some(Controller { node, event: event.id, at: event.at });
                self.controller_epoch = epoch;
                self.elections[0] = event.at;
                self.elections.rotate_left(1);
            }
            EventKind::ControllerResigned { .. } if is_controller => self.controller = None,
            EventKind::NodeStopped { .. } => {
                self.members.remove(&node);
                self.controller.take_if(|_| is_controller);
            }
            EventKind::ZabRoleChanged { role, .. } => {
                let (is_leader, is_follower) = (role == ZabRole::Leading, role == ZabRole::Following);
                self.members.insert(node, Member { is_leader, is_follower, changed, ..Member::default() });
            }
            EventKind::QuorumRoleChanged { role, epoch } => {
                let member = self.members.entry(node).or_default();
                *member = Member { is_leader: role == QuorumRole::Leader, epoch, changed, ..*member };
            }
            EventKind::MetadataCommitted { to, .. } | EventKind::MetadataSnapshotLoaded { to } => {
                self.members.entry(node).or_default().committed = to;
            }
            _ => {}
        }
    }

    fn member(&self, node: Name) -> Member {
        self.members.get(&node).copied().unwrap_or_default()
    }

    /// A recovery of the voters, whose evidence is their last change of role.
    fn election(&self, kind: Kind, since: u64, spec: &RecoverySpec) -> Recovery {
        let evidence = spec.voters.iter().map(|voter| self.member(*voter).changed.1).max().unwrap_or_default();
        Recovery::new(kind, since).taking(spec.election_ns).with_evidence(evidence)
    }

    /// The view of KRaft's active controller, if one works. Adds the recoveries that are pending.
    pub fn check_kraft(
        &self,
        health: &TimedHealth,
        spec: &RecoverySpec,
        fetch_round: Option<u64>,
        out: &mut Vec<Recovery>,
    ) -> Option<ControlView> {
        let unchanged = voters_certain_since(health, spec);
        // Pre-votes keep a leader that a majority follows in office (KIP-996).
        if let Some(since) = unchanged.filter(|since| self.elections[0] > since + spec.election_ns) {
            out.push(self.election(Kind::UnstableController, since, spec).taking(0));
        }
        let working = self.controller.and_then(|it| Some((it, it.at.max(quorum_since(it.node, health, spec)?))));
        let Some((controller, since)) = working else {
            if let Some(since) = unchanged.filter(|_| find_majority(health, spec).is_some()) {
                out.push(self.election(Kind::NoController, since, spec));
            }
            return None;
        };
        // Brokers follow a deposed leader until it resigns, which a stalled disk or a slow clock delays.
        let may_mislead = |voter: &Name| self.member(*voter).is_leader && health.voter(*voter) == Condition::Degraded;
        if spec.voters.iter().any(may_mislead) {
            return None;
        }
        let standing = |node: Name| match standing(node, &[controller.node], since, health, spec)? {
            // The leader refuses a fetch from a later epoch, which a broker may have learned from a cut-off candidate.
            Standing::Connected(_) if self.member(node).epoch > self.controller_epoch => None,
            standing => Some(standing),
        };
        let committed = self.member(controller.node).committed;
        for node in spec.voters.iter().chain(spec.brokers.iter().filter(|it| !spec.voters.contains(it))).copied() {
            let known = self.member(node).committed;
            if let Some(Standing::Connected(ready)) = standing(node).filter(|_| known < committed)
                && !health.has_failed_directory(node)
            {
                let recovery = Recovery::new(Kind::StaleMetadata, ready).of_node(node);
                let takes = fetch_round.map(|round| round.saturating_mul(committed.abs_diff(known)));
                let goal = takes.map(|takes| Goal { offset: committed, takes });
                out.push(recovery.with_progress(known, goal).with_evidence(controller.event));
            }
        }
        Some(ControlView { elected: controller.event, since, brokers: by_id(spec, standing) })
    }

    /// The view of the controller of a cluster with ZooKeeper, if one works. Adds the recoveries that are pending.
    pub fn check_zookeeper(
        &self,
        health: &TimedHealth,
        spec: &RecoverySpec,
        out: &mut Vec<Recovery>,
    ) -> Option<ControlView> {
        let unchanged = voters_certain_since(health, spec)?;
        let majority = find_majority(health, spec).filter(|majority| is_cut_off_from_rest(majority, health, spec))?;
        let members = || majority.iter().map(|voter| self.member(*voter));
        let followers = members().filter(|member| member.is_follower).count();
        if !members().any(|member| member.is_leader) || followers + 1 < majority.len() {
            out.push(self.election(Kind::NoQuorum, unchanged, spec));
            return None;
        }
        // A new leader of the ensemble restarts every session's timeout.
        let since = members().map(|member| member.changed.0).fold(unchanged, u64::max);
        let standing = |broker| standing(broker, &majority, since, health, spec);
        let working = self.controller.and_then(|controller| match standing(controller.node)? {
            Standing::Connected(ready) => Some((controller, ready.max(controller.at))),
            Standing::Absent(_) => None,
        });
        let Some((controller, since)) = working else {
            // Any broker with a session may hold `/controller` without having reported it.
            let brokers = by_id(spec, standing);
            if brokers.len() == spec.brokers.len() && brokers.values().any(|it| matches!(it, Standing::Connected(_))) {
                let times = brokers.values().map(|(Standing::Connected(at) | Standing::Absent(at))| *at);
                let evidence = self.controller.map_or(EventId::ROOT, |it| it.event);
                out.push(Recovery::new(Kind::NoController, times.fold(0, u64::max)).with_evidence(evidence));
            }
            return None;
        };
        let standing = |broker| match standing(broker)? {
            Standing::Connected(ready) => {
                let linked = health.link(broker, controller.node).working_since()?;
                Some(Standing::Connected(ready.max(since).max(linked + spec.control_retry_ns)))
            }
            Standing::Absent(expired) => Some(Standing::Absent(expired.max(since))),
        };
        Some(ControlView { elected: controller.event, since, brokers: by_id(spec, standing) })
    }
}

fn by_id(spec: &RecoverySpec, standing: impl Fn(Name) -> Option<Standing>) -> Map<i32, Standing> {
    spec.brokers.iter().filter_map(|broker| trace::broker_id(*broker).zip(standing(*broker))).collect()
}

/// The standing of a node whose heartbeats go to one of `peers`, which have worked `since`.
fn standing(node: Name, peers: &[Name], since: u64, health: &TimedHealth, spec: &RecoverySpec) -> Option<Standing> {
    let links = || peers.iter().map(|peer| health.link(node, *peer));
    // A degraded link may deliver a heartbeat long after its sender has died.
    let since = latest(links().map(Condition::certain_since))?.max(since);
    match health.node(node) {
        Condition::Failed(failed) => Some(Standing::Absent(since.max(failed) + spec.session_ns)),
        // If only the responses are cut, heartbeats arrive until the broker gives up on its connection.
        _ if links().all(|link| matches!(link, Condition::Failed(_))) => {
            Some(Standing::Absent(since + 2 * spec.session_ns))
        }
        Condition::Working(started) if links().all(|link| link.working_since().is_some()) => {
            Some(Standing::Connected(since.max(started) + spec.registration_ns))
        }
        _ => None,
    }
}

/// The time since which `leader` and a majority of voters work and are connected to it.
fn quorum_since(leader: Name, health: &TimedHealth, spec: &RecoverySpec) -> Option<u64> {
    health.voter(leader).working_since()?;
    let since =
        |voter: &Name| latest([health.voter(*voter), health.link(*voter, leader)].map(Condition::working_since));
    let times: Vec<u64> = spec.voters.iter().filter_map(since).collect();
    times.iter().copied().max().filter(|_| times.len() * 2 > spec.voters.len())
}

/// The time of the last change of a voter or of a link between voters; `None` if one is degraded.
fn voters_certain_since(health: &TimedHealth, spec: &RecoverySpec) -> Option<u64> {
    let links = spec.voters.iter().flat_map(|a| spec.voters.iter().map(|b| health.link(*a, *b)));
    latest(spec.voters.iter().map(|voter| health.voter(*voter)).chain(links).map(Condition::certain_since))
}

/// The largest majority of working voters that all reach each other.
fn find_majority(health: &TimedHealth, spec: &RecoverySpec) -> Option<Vec<Name>> {
    let is_working = |voter: &Name| health.voter(*voter).working_since().is_some();
    let working: Vec<Name> = spec.voters.iter().copied().filter(is_working).take(MAX_VOTERS).collect();
    // Each set of voters is a bit mask over `working`.
    let select = |set: u32| working.iter().enumerate().filter(move |(index, _)| set & (1 << index) != 0);
    let all = (1 << working.len()) - 1;
    let peers_of = |voter: &Name| -> u32 {
        let peers = select(all).filter(|(_, peer)| health.link(*voter, **peer).working_since().is_some());
        peers.map(|(index, _)| 1 << index).sum()
    };
    let peers: Vec<u32> = working.iter().map(peers_of).collect();
    let majorities = (0..=all).filter(|set| set.count_ones() as usize * 2 > spec.voters.len());
    let connected = majorities.filter(|set| select(*set).all(|(index, _)| peers[index] & set == *set));
    connected.max_by_key(|set| set.count_ones()).map(|set| select(set).map(|(_, voter)| *voter).collect())
}

/// Whether no other running member reaches the majority. ZooKeeper's election may choose a leader that only some
/// members reach, again and again.
fn is_cut_off_from_rest(majority: &[Name], health: &TimedHealth, spec: &RecoverySpec) -> bool {
    let is_failed = |condition| matches!(condition, Condition::Failed(_));
    let mut rest = spec.voters.iter().filter(|voter| !majority.contains(voter));
    rest.all(|voter| is_failed(health.voter(*voter)) || majority.iter().all(|it| is_failed(health.link(*voter, *it))))
}
