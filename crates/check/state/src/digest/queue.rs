//! Collects a queue broker's changes during one chapter of the digest, and renders them as lines.

use sorted::{Map, Set};
use strings::counted;
use trace::{
    DeadLetter, Detector, Event, EventKind, Name, PublishFailure, QueueType, RemovalReason, StopReason, broker_id,
};

use crate::describe::queue::removal_label;
use crate::digest::changes::{Granularity, Unused, render_occurrences, render_timeline};
use crate::digest::summary::{self, Counted};
use crate::digest::timeline::{Step, Timeline};
use crate::fold::ClusterState;
use crate::lists::MAX_LISTED;
use crate::story::Statement;

/// The changes to leaders, connections, messages and clients since the chapter began.
#[derive(Default)]
pub(crate) struct QueueChanges {
    pub unused: Unused,
    metadata: Leadership,
    queues: Map<Name, Leadership>,
    /// The pairs of brokers of which one declared the other down, the lower name first.
    disconnected: Vec<(u64, (Name, Name))>,
    suspected: Vec<(u64, Name)>,
    /// The time of the first occurrence, and the number of occurrences.
    incidents: Map<Incident, (u64, u64)>,
}

#[derive(Default)]
struct Leadership {
    leader: Timeline<Option<Name>>,
    is_classic: bool,
    /// The number of times that a broker became the leader.
    elections: u32,
}

/// An occurrence that gets one line in a chapter, however often it repeats.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Incident {
    MinorityPause { broker: Name, paused: bool },
    Alarm { broker: Name, resource: Name, cleared: bool },
    Deleted { queue: Name, reason: Name },
    Declared { queue: Name },
    SplitBrain { queue: Name },
    Unsynchronised { queue: Name, broker: Name },
    Removed { queue: Name, reason: RemovalReason, is_dead_letter: bool },
    DeadLetterRefused { target: Name, reason: Name },
    PublishFailed { client: Name, reason: PublishFailure },
    Cancelled { client: Name, queue: Name },
    Closed { client: Name, code: u16, closes_connection: bool },
    Failed { queue: Name },
    Redelivered { queue: Name },
}

impl QueueChanges {
    /// Records an event that `state` already reflects.
    #[inline(never)]
    pub fn observe(&mut self, event: &Event, state: &ClusterState) {
        match event.kind {
            EventKind::NodeStopped { .. } if broker_id(event.node).is_some() => {
                self.metadata.set(event.at, state.metadata_leader());
                state.queueing.queues.keys().for_each(|queue| self.update_leader(*queue, event.at, state));
            }
            EventKind::RaftRoleChanged { group: 0, .. } => self.metadata.set(event.at, state.metadata_leader()),
            EventKind::QueueDeclared { queue, .. }
            | EventKind::QueueLeaderStarted { queue, .. }
            | EventKind::QueueLeaderStopped { queue, .. } => {
                self.metadata.set(event.at, state.metadata_leader());
                self.update_leader(queue, event.at, state);
            }
            // A killed process resets its connections, which the line about the process already implies.
            EventKind::PeerStatusChanged { peer, detector, reachable: false } if is_silent(peer, state) => {
                match detector {
                    Detector::Raft => self.suspected.push((event.at, peer)),
                    Detector::NetTick => {
                        self.disconnected.push((event.at, (peer.min(event.node), peer.max(event.node))))
                    }
                }
            }
            _ => {}
        }
        if let Some(incident) = Incident::of(event, state) {
            self.incidents.entry(incident).or_insert((event.at, 0)).1 += 1;
        }
    }

    fn update_leader(&mut self, name: Name, at: u64, state: &ClusterState) {
        let Some(queue) = state.queueing.queues.get(&name).filter(|queue| !queue.deleted) else { return };
        let leadership = self.queues.entry(name).or_default();
        leadership.is_classic = queue.queue_type == Some(QueueType::Classic);
        leadership.set(at, queue.leader);
    }

    /// Starts a new chapter from the current values.
    pub fn start_chapter(&mut self) {
        self.queues.values_mut().chain([&mut self.metadata]).for_each(|it| it.leader.start_chapter());
        self.disconnected.clear();
        self.suspected.clear();
        self.incidents.clear();
    }

    /// The chapter's lines with their times, ordered by kind of change.
    pub fn render(&self, granularity: Granularity) -> Vec<(u64, Statement)> {
        let is_timed = granularity == Granularity::Timed;
        let mut lines = Vec::new();
        if is_timed {
            lines.extend(render_occurrences(&self.suspected, granularity, |peers| {
                Statement::Change(format!("suspected by the Raft failure detector: {}", join(peers.iter().copied())))
            }));
        }
        lines.extend(render_occurrences(&self.disconnected, granularity, render_disconnections));
        lines.extend(self.metadata.render("metadata store", granularity));
        lines.extend(self.render_leaders(granularity));
        // The story has a close from `BrokerReasons`, with its reason.
        let is_shown =
            |it: &Incident| if is_timed { !matches!(it, Incident::Closed { .. }) } else { !it.depends_on_schedule() };
        let incidents = self.incidents.iter().filter(|(it, _)| is_shown(it));
        lines.extend(summary::of_incidents(incidents.map(|(it, seen)| (it.statement(), *seen)), is_timed));
        lines
    }

    fn shown_queues(&self, granularity: Granularity) -> Vec<(&Name, &Leadership)> {
        self.queues.iter().filter(|(name, _)| self.unused.shows(granularity, **name)).collect()
    }

    /// Lists the changes of the queues' leaders, or counts them if there are many queues.
    fn render_leaders(&self, granularity: Granularity) -> Vec<(u64, Statement)> {
        let queues = self.shown_queues(granularity);
        let lines = queues.iter().flat_map(|(name, queue)| queue.render(name.as_str(), granularity)).collect();
        if queues.len() <= MAX_LISTED {
            return lines;
        }
        let ends = |queue: &Leadership| match queue.leader.steps() {
            [first, .., last] => Some((first.value, last.value)),
            _ => None,
        };
        let changes: Vec<LeaderChange> = queues.iter().filter_map(|(_, queue)| ends(queue)).collect();
        Vec::from_iter(summary::count(&changes, &LEADER_CHANGES).and_then(|text| summary::of_period(text, lines)))
    }

    /// The roles of a fault's target for the heading, such as ` (leads mail)`. The second string has the roles that only the story
    /// shows: those for unused queues, and those that the target won in an election, which depends on the schedule.
    pub fn roles(&self, target: Name) -> (String, String) {
        let label = |granularity: Granularity| {
            let has_role = |it: &Leadership, is_used: bool| {
                let is_in_digest = is_used && !it.was_elected();
                *it.leader.current() == Some(target) && is_in_digest == (granularity == Granularity::Net)
            };
            let mut roles: Vec<String> =
                has_role(&self.metadata, true).then(|| "metadata leader".into()).into_iter().collect();
            let shown = self.shown_queues(granularity);
            for (verb, is_classic) in [("leads", false), ("holds", true)] {
                let is_led = |name: Name, it: &Leadership| {
                    has_role(it, self.unused.shows(Granularity::Net, name)) && it.is_classic == is_classic
                };
                let led: Vec<Name> = shown.iter().filter(|(name, it)| is_led(**name, it)).map(|it| *it.0).collect();
                match led.len() {
                    0 => {}
                    count if shown.len() > MAX_LISTED => roles.push(format!("{verb} {}", counted(count, "queue"))),
                    _ => roles.push(format!("{verb} {}", join(led.into_iter()))),
                }
            }
            if roles.is_empty() { String::new() } else { format!(" ({})", roles.join(", ")) }
        };
        (label(Granularity::Net), label(Granularity::Timed))
    }
}

/// A queue's leader before its changes, and after them.
type LeaderChange = (Option<Name>, Option<Name>);

const LEADER_CHANGES: [Counted<LeaderChange>; 4] = [
    (|(old, new)| old.is_some() && new.is_some() && old != new, "leader moves", "leaders move"),
    (|(old, new)| old.is_some() && new.is_none(), "queue loses its leader", "queues lose their leader"),
    (|(old, new)| old.is_none() && new.is_some(), "queue gets a leader", "queues get a leader"),
    (|(old, new)| old.is_some() && old == new, "queue gets the same leader again", "queues get the same leader again"),
];

impl Leadership {
    fn set(&mut self, at: u64, leader: Option<Name>) {
        self.elections += u32::from(leader.is_some() && leader != *self.leader.current());
        self.leader.set(at, leader);
    }

    fn was_elected(&self) -> bool {
        self.elections > 1 && !self.is_classic
    }

    fn render(&self, subject: &str, granularity: Granularity) -> Vec<(u64, Statement)> {
        render_timeline(&self.leader, granularity, |history| self.describe(subject, history, granularity))
    }

    /// The digest does not name the winner of an election.
    fn describe(&self, subject: &str, history: &[Step<Option<Name>>], granularity: Granularity) -> Option<Statement> {
        let [first, .., last] = history else { return None };
        let text = match (first.value, last.value) {
            (None, None) => return None,
            (Some(broker), None) if self.is_classic => format!("is down with {broker}"),
            (_, Some(broker)) if self.is_classic => format!("is served by {broker}"),
            (old, new) if granularity == Granularity::Timed => {
                return Some(Statement::QueueLeader {
                    subject: subject.to_owned(),
                    old: old.map(|broker| broker.to_string()),
                    new: new.map(|broker| broker.to_string()),
                    repeats: String::new(),
                });
            }
            (Some(_), None) => "has no leader".into(),
            (None, Some(_)) => "has a leader".into(),
            (old, new) if old == new => "is led by the same broker again".into(),
            _ => "is led by another broker".into(),
        };
        Some(Statement::change_of(subject, text))
    }
}

impl Incident {
    fn of(event: &Event, state: &ClusterState) -> Option<Incident> {
        let node = event.node;
        // The state ignores a change that a new leader reports again.
        let changed = |queue: Name| state.queueing.queues.get(&queue).filter(|it| it.event == event.id);
        Some(match event.kind {
            EventKind::MinorityPauseChanged { paused } => Incident::MinorityPause { broker: node, paused },
            EventKind::AlarmChanged { resource, active } => {
                Incident::Alarm { broker: node, resource, cleared: !active }
            }
            EventKind::QueueDeleted { queue, reason, .. } => {
                changed(queue).map(|_| Incident::Deleted { queue, reason })?
            }
            EventKind::QueueDeclared { queue, .. } => changed(queue).map(|_| Incident::Declared { queue })?,
            EventKind::QueueLeaderStarted { queue, term: 0 } if changed(queue)?.serving.len() > 1 => {
                Incident::SplitBrain { queue }
            }
            EventKind::MirrorChanged { queue, missing: 1.., .. } => Incident::Unsynchronised { queue, broker: node },
            EventKind::MessageRemoved { queue, reason, dead_letter, .. } if reason != RemovalReason::Acked => {
                changed(queue).map(|_| Incident::Removed {
                    queue,
                    reason,
                    is_dead_letter: dead_letter != DeadLetter::No,
                })?
            }
            EventKind::MessageRefused { queue, reason, is_dead_letter: true, .. } => {
                Incident::DeadLetterRefused { target: queue, reason }
            }
            EventKind::PublishFailed { reason, .. } => Incident::PublishFailed { client: node, reason },
            EventKind::SubscriptionEnded { queue, reason } if reason.as_str() == "cancelled" => {
                Incident::Cancelled { client: node, queue }
            }
            EventKind::AmqpException { peer, code, closes_connection, .. } if broker_id(node).is_some() => {
                Incident::Closed { client: peer, code, closes_connection }
            }
            EventKind::MessageReceived { queue, redelivered: true, .. } => Incident::Redelivered { queue },
            EventKind::MessageProcessed { queue, succeeded: false, .. } => Incident::Failed { queue },
            _ => return None,
        })
    }

    /// Whether the incident needs a message in flight, or a client on one certain broker, at the instant of a fault.
    fn depends_on_schedule(self) -> bool {
        const CONNECTION_FORCED: u16 = 320;
        matches!(
            self,
            Incident::Redelivered { .. }
                | Incident::Failed { .. }
                | Incident::PublishFailed { reason: PublishFailure::ConnectionLost, .. }
                | Incident::Closed { code: CONNECTION_FORCED, .. }
        )
    }

    fn statement(self) -> Statement {
        match self {
            Incident::MinorityPause { broker, paused: true } => {
                Statement::Change(format!("{broker} paused itself: it is in a minority"))
            }
            Incident::MinorityPause { broker, paused: false } => {
                Statement::Change(format!("{broker} serves again: it is in a majority"))
            }
            Incident::Alarm { broker, resource, cleared: false } => {
                Statement::Change(format!("{broker} raised a {resource} alarm, which blocks publishers"))
            }
            Incident::Alarm { broker, resource, cleared: true } => {
                Statement::Change(format!("{broker} cleared its {resource} alarm"))
            }
            Incident::Deleted { queue, reason } => Statement::change_of(queue, format!("deleted: {reason}")),
            Incident::Declared { queue } => Statement::change_of(queue, "declared"),
            Incident::SplitBrain { queue } => {
                Statement::change_of(queue, "split brain: more than one broker serves it")
            }
            Incident::Unsynchronised { queue, broker } => {
                Statement::change_of(queue, format!("the mirror on {broker} lacks the older messages"))
            }
            Incident::Removed { queue, reason, is_dead_letter } => {
                let verb = if is_dead_letter { "dead-lettered" } else { "dropped" };
                Statement::change_of(queue, format!("messages {verb}: {}", removal_label(reason)))
            }
            Incident::DeadLetterRefused { target, reason } => {
                Statement::Change(format!("dead letters for \"{target}\" refused: {reason}"))
            }
            Incident::PublishFailed { client, reason } => {
                let outcome = match reason {
                    PublishFailure::Nacked => "nacked",
                    PublishFailure::Returned => "returned as unroutable",
                    PublishFailure::ConnectionLost => "left without a confirm by a lost connection",
                    PublishFailure::BufferFull => "refused by its full buffer",
                };
                Statement::change_of(client, format!("publishes {outcome}"))
            }
            Incident::Cancelled { client, queue } => {
                Statement::change_of(client, format!("consumer of {queue} cancelled by the broker"))
            }
            Incident::Closed { client, code, closes_connection } => {
                let subject = if closes_connection { "connection" } else { "channel" };
                Statement::change_of(client, format!("{subject} closed by the broker with {code}"))
            }
            Incident::Failed { queue } => Statement::change_of(queue, "a consumer failed on a message"),
            Incident::Redelivered { queue } => Statement::change_of(queue, "messages redelivered"),
        }
    }
}

/// Whether peers can notice the node's absence only by a timeout.
fn is_silent(node: Name, state: &ClusterState) -> bool {
    state.nodes.get(&node).is_some_and(|it| it.up || it.stopped == Some(StopReason::PowerLoss))
}

fn render_disconnections(pairs: &[(Name, Name)]) -> Statement {
    let firsts: Set<Name> = pairs.iter().map(|(first, _)| *first).collect();
    let links = |first: &Name| format!("{first} <-> {}", join(pairs.iter().filter(|it| it.0 == *first).map(|it| it.1)));
    let links: Vec<String> = firsts.iter().map(links).collect();
    Statement::Change(format!("declared down (net tick or reset): {}", links.join("; ")))
}

/// Joins the distinct names in sorted order.
fn join(names: impl Iterator<Item = Name>) -> String {
    names.map(Name::as_str).collect::<Set<_>>().into_iter().collect::<Vec<_>>().join(", ")
}
