//! Records the changes in the nodes' status as events, so that selectors and conditions work as in the simulation.
//!
//! [`crate::queue`] lists the checks that these events support.

use plan::{Plan, Queueing};
use sorted::Map;
use trace::{BrokerList, Detector, EventKind, Name, QueueType};

use super::status::{Member, Queue, Status};
use crate::queue::needs_depth;

/// Unless a condition needs the exact depth, a change is recorded from this fraction on. An event grows with the depth.
const DEPTH_RESOLUTION: usize = 32;

/// The state that the recorded events describe.
pub struct Observer {
    queueing: Queueing,
    brokers: u32,
    /// Whether a condition of the plan needs the depth of queues.
    needs_depth: bool,
    /// Whether events also describe depths, alarms, peers and the queues that programs declare.
    is_detailed: bool,
    previous: Map<Name, Status>,
    /// The definition and the metadata index of each existing queue.
    declared: Map<Name, (Queue, u64)>,
    /// The number of declarations and deletions, which stands for the index in the metadata log.
    index: u64,
}

impl Observer {
    /// An observer of the plan's queues, their leaders and their Raft members.
    pub fn new(plan: &Plan) -> Observer {
        Observer {
            queueing: plan.queueing().clone(),
            brokers: plan.machines().brokers,
            needs_depth: needs_depth(plan),
            is_detailed: false,
            previous: Map::new(),
            declared: Map::new(),
            index: 0,
        }
    }

    /// An observer of everything in a status.
    pub fn detailed(plan: &Plan) -> Observer {
        Observer { is_detailed: true, ..Observer::new(plan) }
    }

    /// The events of `node` that lead from its previous status to this one.
    pub fn on_status(&mut self, node: Name, mut status: Status) -> Vec<EventKind> {
        let mut before = self.previous.remove(&node).unwrap_or_default();
        if status.is_stopped {
            // A node that does not serve has no view of the metadata or of its peers.
            (status.queues, status.peers) = (before.queues.clone(), before.peers.clone());
        }
        self.add_mirrors(&mut status);
        let mut events = self.metadata_events(&before, &status);
        if before.process != status.process {
            // The `NodeStopped` of the earlier process has ended its roles.
            before = Status::default();
        }
        events.extend(
            status.metadata.into_iter().flat_map(|now| member_events(Name::new("khepri"), 0, before.metadata, now)),
        );
        for (queue, member) in &status.members {
            let Some((_, group)) = self.declared.get(queue) else { continue };
            events.extend(member_events(*queue, *group, before.members.get(queue).copied(), *member));
        }
        events.extend(self.leader_events(&before, &mut status));
        if self.is_detailed {
            events.extend(node_events(&before, &mut status));
        }
        self.previous.insert(node, status);
        events
    }

    /// Forgets the roles of a node's earlier process, whose id the next one may have too.
    pub fn on_started(&mut self, node: Name) {
        let queues = self.previous.remove(&node).unwrap_or_default().queues;
        self.previous.insert(node, Status { queues, ..Status::default() });
    }

    /// Whether the latest status of each broker counts all others as running.
    pub fn is_whole(&self) -> bool {
        let has_all = |it: &&Status| it.peers.values().filter(|it| **it).count() + 1 == self.brokers as usize;
        self.previous.values().filter(|it| it.nodes > 0).filter(has_all).count() == self.brokers as usize
    }

    /// A node names only the master of a mirrored queue, and the policy puts a mirror on every other node.
    fn add_mirrors(&self, status: &mut Status) {
        for planned in self.queueing.queues.iter().filter(|it| it.queue_type == plan::QueueType::Mirrored) {
            if let Some(queue) = status.queues.get_mut(&Name::new(&planned.name)) {
                (queue.queue_type, queue.brokers) = (QueueType::Mirrored, BrokerList::new(1..=self.brokers as i32));
            }
        }
    }

    /// Only a change in one node's view counts, because the view of a node that is cut off is out of date.
    fn metadata_events(&mut self, before: &Status, now: &Status) -> Vec<EventKind> {
        let mut events = Vec::new();
        for (&queue, old) in before.queues.iter().filter(|(queue, old)| now.queues.get(*queue) != Some(*old)) {
            if self.declared.get(&queue).is_some_and(|(known, _)| known == old) {
                self.declared.remove(&queue);
                self.index += 1;
                events.push(EventKind::QueueDeleted { queue, reason: Name::new("unknown"), index: self.index });
            }
        }
        for (&queue, &new) in now.queues.iter().filter(|(queue, new)| before.queues.get(*queue) != Some(*new)) {
            let is_observed = self.is_detailed || self.queueing.queue(queue.as_str()).is_some();
            if is_observed && self.declared.get(&queue).is_none_or(|(known, _)| *known != new) {
                self.index += 1;
                self.declared.insert(queue, (new, self.index));
                let Queue { queue_type, durable, brokers: members } = new;
                events.push(EventKind::QueueDeclared { queue, queue_type, durable, members, index: self.index });
            }
        }
        events
    }

    /// Leaves the recorded depths in `now`.
    fn leader_events(&self, before: &Status, now: &mut Status) -> Vec<EventKind> {
        let stopped = before.led.keys().filter(|queue| !now.led.contains_key(*queue));
        let mut events: Vec<EventKind> = stopped.map(|&queue| EventKind::QueueLeaderStopped { queue }).collect();
        for (&queue, depth) in now.led.iter_mut() {
            let [old_term, term] = [&before.members, &now.members].map(|it| it.get(&queue).map_or(0, |it| it.term));
            let recorded = before.led.get(&queue).copied();
            if recorded.is_none() || old_term != term {
                events.push(EventKind::QueueLeaderStarted { queue, term });
            }
            let tolerance = if self.needs_depth { 0 } else { *depth / DEPTH_RESOLUTION };
            match recorded {
                Some(recorded) if recorded.abs_diff(*depth) <= tolerance => *depth = recorded,
                // A node reports only the number of its messages, and this is the one event that sets a queue's depth.
                _ if self.needs_depth || self.is_detailed => {
                    events.push(EventKind::QueueRecovered { queue, entries: vec![(0, 0); *depth].into() });
                }
                _ => {}
            }
        }
        events
    }
}

/// The changes of a node's alarms, its peers and its pause. Adds the lost peers to `now`.
fn node_events(before: &Status, now: &mut Status) -> Vec<EventKind> {
    let mut events = Vec::new();
    if before.is_in_minority != now.is_in_minority {
        events.push(EventKind::MinorityPauseChanged { paused: now.is_in_minority });
    }
    for (from, to, active) in [(before, &*now, true), (&*now, before, false)] {
        let changed = to.alarms.iter().filter(|resource| !from.alarms.contains(resource));
        events.extend(changed.map(|&resource| EventKind::AlarmChanged { resource, active }));
    }
    for (&peer, &was_reachable) in &before.peers {
        let reachable = *now.peers.entry(peer).or_insert(false);
        if reachable != was_reachable {
            events.push(EventKind::PeerStatusChanged { peer, detector: Detector::NetTick, reachable });
        }
    }
    events
}

fn member_events(
    name: Name,
    group: u64,
    before: Option<Member>,
    Member { role, term, applied }: Member,
) -> Vec<EventKind> {
    let mut events = Vec::new();
    if before.is_none_or(|it| (it.role, it.term) != (role, term)) {
        events.push(EventKind::RaftRoleChanged { name, group, role, term, last_index: applied, last_term: term });
    }
    if before.is_none_or(|it| it.applied != applied) {
        events.push(EventKind::RaftApplied { name, group, index: applied, term, hash: 0 });
    }
    events
}

#[cfg(test)]
mod tests {
    use state::ClusterState;
    use trace::{Event, EventId, StopReason, broker_name};

    use super::*;
    use crate::testing::queue_plan;

    /// An observer, and the state that its events are folded into.
    struct Fold(Observer, ClusterState);

    impl Fold {
        fn new() -> Fold {
            let plan = queue_plan("", "[expect]\nnever = ['depth(mail) > 50']");
            let mut fold = Fold(Observer::detailed(&plan), ClusterState::default());
            (1..=3).for_each(|id| fold.apply(id, EventKind::NodeStarted { incarnation: 0 }));
            fold
        }

        fn apply(&mut self, broker: i32, kind: EventKind) {
            let (id, at) = (EventId(self.1.last.0 + 1), self.1.at + 1_000_000_000);
            self.1.apply(&Event { id, at, node: broker_name(broker), cause: EventId::ROOT, kind });
        }

        /// `lines` are separated by semicolons.
        fn report(&mut self, broker: i32, lines: &str) {
            let status = Status::parse(&lines.replace(';', "\n")).unwrap();
            self.0.on_status(broker_name(broker), status).into_iter().for_each(|kind| self.apply(broker, kind));
        }

        fn leader_and_depth(&self) -> Option<(Option<i32>, u64)> {
            self.1.queue("mail").map(|queue| (queue.leader.and_then(trace::broker_id), queue.depth()))
        }

        fn is_in_sync(&self) -> bool {
            self.1.is_queue_in_sync(self.1.queue("mail").unwrap(), self.1.at + 2_000_000_000)
        }
    }

    #[test]
    fn the_leader_of_the_highest_term_counts_while_a_cut_off_leader_still_reports() {
        let mut fold = Fold::new();
        fold.report(1, "queue mail 1,2,3 quorum true; member / leader 1 5; member mail leader 1 9; leader mail 4");
        assert_eq!((fold.leader_and_depth(), fold.1.metadata_leader()), (Some((Some(1), 4)), Some(broker_name(1))));
        fold.report(2, "queue mail 1,2,3 quorum true; member mail leader 2 20; leader mail 7");
        fold.report(1, "queue mail 1,2,3 quorum true; member mail leader 1 10; leader mail 5");
        assert_eq!(fold.leader_and_depth(), Some((Some(2), 7)));
    }

    #[test]
    fn a_restarted_member_is_in_sync_only_when_its_new_process_has_caught_up() {
        let mut fold = Fold::new();
        fold.report(1, "queue mail 1,2 quorum true; member mail leader 1 9; leader mail 0");
        fold.report(2, "process 1; queue mail 1,2 quorum true; member mail follower 1 9");
        assert!(fold.is_in_sync());
        fold.apply(2, EventKind::NodeStopped { reason: StopReason::Crash });
        fold.apply(2, EventKind::NodeStarted { incarnation: 1 });
        assert!(!fold.is_in_sync());
        fold.report(2, "process 2; queue mail 1,2 quorum true; member mail follower 1 9");
        assert!(fold.is_in_sync());
        fold.report(1, "queue mail 1,2 quorum true; member mail leader 1 30; leader mail 0");
        assert!(!fold.is_in_sync());
    }

    #[test]
    fn an_outdated_view_neither_restores_a_deleted_queue_nor_deletes_its_successor() {
        let mut fold = Fold::new();
        fold.report(1, "queue mail 1 classic true; leader mail 3");
        fold.report(2, "queue mail 1 classic true");
        fold.report(3, "queue mail 1 classic true");
        fold.report(2, "");
        fold.report(3, "queue mail 1 classic true");
        assert_eq!(fold.leader_and_depth(), None);
        fold.report(2, "queue mail 2 classic true; leader mail 1");
        fold.report(3, "");
        assert_eq!(fold.leader_and_depth(), Some((Some(2), 1)));
    }

    #[test]
    fn a_node_that_pauses_in_a_minority_stops_leading_and_deletes_no_queue() {
        let mut fold = Fold::new();
        fold.report(1, "peer 2; peer 3; alarm disk; queue mail 1 classic true; leader mail 3");
        fold.report(1, "peer 3; alarm disk; queue mail 1 classic true; leader mail 3");
        let view = |fold: &Fold| fold.1.queueing.brokers[&broker_name(1)].clone();
        assert_eq!((view(&fold).alarms.len(), view(&fold).unreachable.len()), (1, 1));
        fold.report(1, "stopped minority");
        assert!(view(&fold).is_paused_as_minority);
        assert_eq!(fold.leader_and_depth(), Some((None, 3)));
        fold.report(1, "peer 2; peer 3; queue mail 1 classic true; leader mail 3");
        assert_eq!((view(&fold), fold.leader_and_depth()), (Default::default(), Some((Some(1), 3))));
    }

    #[test]
    fn a_new_process_with_the_id_of_the_old_one_leads_again() {
        let mut fold = Fold::new();
        fold.report(1, "process 2; queue mail 1 classic true; leader mail 3");
        fold.apply(1, EventKind::NodeStopped { reason: StopReason::Crash });
        fold.0.on_started(broker_name(1));
        fold.report(1, "process 2; queue mail 1 classic true; leader mail 3");
        assert_eq!(fold.leader_and_depth(), Some((Some(1), 3)));
    }
}
