//! Records the changes in the nodes' status as events, so that selectors and conditions work as in the simulation.
//!
//! [`crate::queue::observable`] lists the checks that these events support.

use std::sync::Arc;
use std::time::Duration;

use host::real::RealWorld;
use scenario::{Plan, Queueing};
use sorted::Map;
use trace::{BrokerList, EventId, EventKind, Name, QueueType};

use super::status::{Member, Status};
use crate::machines::Machines;
use crate::queue::observable::needs_depth;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Starts the task, which polls until the run ends.
pub fn start(world: &RealWorld, machines: &Arc<Machines>, plan: &Plan) {
    let brokers: Vec<Name> = plan.group("brokers").unwrap_or_default().iter().map(|name| Name::new(name)).collect();
    let (mut observer, machines, recorder) = (Observer::new(plan), machines.clone(), world.clone());
    world.spawn(async move {
        loop {
            // The nodes are registered after this task is spawned.
            tokio::time::sleep(POLL_INTERVAL).await;
            for &node in brokers.iter().filter(|node| recorder.is_up(**node)) {
                let events = Status::read(&machines, node.as_str()).map(|status| observer.on_status(node, status));
                events.into_iter().flatten().for_each(|kind| _ = recorder.emit_for(node, EventId::ROOT, kind));
            }
        }
    });
}

/// The state that the recorded events describe.
struct Observer {
    queueing: Queueing,
    /// Whether a condition of the plan needs the depth of queues.
    records_depth: bool,
    previous: Map<Name, Status>,
    /// The brokers and the metadata index of each existing queue.
    declared: Map<Name, (BrokerList, u64)>,
    /// The number of declarations and deletions, which stands for the index in the metadata log.
    index: u64,
}

impl Observer {
    fn new(plan: &Plan) -> Observer {
        Observer {
            queueing: plan.queueing.clone(),
            records_depth: needs_depth(plan),
            previous: Map::new(),
            declared: Map::new(),
            index: 0,
        }
    }

    /// The events of `node` that lead from its previous status to this one.
    fn on_status(&mut self, node: Name, status: Status) -> Vec<EventKind> {
        let mut before = self.previous.remove(&node).unwrap_or_default();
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
        events.extend(self.leader_events(&before, &status));
        self.previous.insert(node, status);
        events
    }

    /// Only a change in one node's view counts, because the view of a node that is cut off is out of date.
    fn metadata_events(&mut self, before: &Status, now: &Status) -> Vec<EventKind> {
        let mut events = Vec::new();
        for (&queue, brokers) in
            before.queues.iter().filter(|(queue, brokers)| now.queues.get(*queue) != Some(*brokers))
        {
            if self.declared.get(&queue).is_some_and(|(known, _)| known == brokers) {
                self.declared.remove(&queue);
                self.index += 1;
                events.push(EventKind::QueueDeleted { queue, reason: Name::new("unknown"), index: self.index });
            }
        }
        for (&queue, &members) in
            now.queues.iter().filter(|(queue, brokers)| before.queues.get(*queue) != Some(*brokers))
        {
            let Some(planned) = self.queueing.queue(queue.as_str()) else { continue };
            if self.declared.get(&queue).is_none_or(|(known, _)| *known != members) {
                self.index += 1;
                self.declared.insert(queue, (members, self.index));
                let queue_type = if planned.queue_type == scenario::QueueType::Quorum {
                    QueueType::Quorum
                } else {
                    QueueType::Classic
                };
                events.push(EventKind::QueueDeclared {
                    queue,
                    queue_type,
                    durable: planned.durable,
                    members,
                    index: self.index,
                });
            }
        }
        events
    }

    fn leader_events(&self, before: &Status, now: &Status) -> Vec<EventKind> {
        let stopped = before.led.keys().filter(|queue| !now.led.contains_key(*queue));
        let mut events: Vec<EventKind> = stopped.map(|&queue| EventKind::QueueLeaderStopped { queue }).collect();
        for (&queue, &depth) in &now.led {
            let term = |status: &Status| status.members.get(&queue).map_or(0, |member| member.term);
            if !before.led.contains_key(&queue) || term(before) != term(now) {
                events.push(EventKind::QueueLeaderStarted { queue, term: term(now) });
            }
            // A node reports only the number of its messages, and this is the one event that sets a queue's depth.
            if self.records_depth && before.led.get(&queue) != Some(&depth) {
                events.push(EventKind::QueueRecovered { queue, entries: vec![(0, 0); depth].into() });
            }
        }
        events
    }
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
    use trace::{Event, StopReason, broker_name};

    use super::*;
    use crate::testing::queue_plan;

    /// An observer, and the state that its events are folded into.
    struct Fold(Observer, ClusterState);

    impl Fold {
        fn new() -> Fold {
            let plan = queue_plan("", "[expect]\nnever = ['depth(mail) > 50']");
            let mut fold = Fold(Observer::new(&plan), ClusterState::default());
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
        fold.report(1, "queue mail 1,2,3; member / leader 1 5; member mail leader 1 9; leader mail 4");
        assert_eq!((fold.leader_and_depth(), fold.1.metadata_leader()), (Some((Some(1), 4)), Some(broker_name(1))));
        fold.report(2, "queue mail 1,2,3; member mail leader 2 20; leader mail 7");
        fold.report(1, "queue mail 1,2,3; member mail leader 1 10; leader mail 5");
        assert_eq!(fold.leader_and_depth(), Some((Some(2), 7)));
    }

    #[test]
    fn a_restarted_member_is_in_sync_only_when_its_new_process_has_caught_up() {
        let mut fold = Fold::new();
        fold.report(1, "queue mail 1,2; member mail leader 1 9; leader mail 0");
        fold.report(2, "process 1; queue mail 1,2; member mail follower 1 9");
        assert!(fold.is_in_sync());
        fold.apply(2, EventKind::NodeStopped { reason: StopReason::Crash });
        fold.apply(2, EventKind::NodeStarted { incarnation: 1 });
        assert!(!fold.is_in_sync());
        fold.report(2, "process 2; queue mail 1,2; member mail follower 1 9");
        assert!(fold.is_in_sync());
        fold.report(1, "queue mail 1,2; member mail leader 1 30; leader mail 0");
        assert!(!fold.is_in_sync());
    }

    #[test]
    fn an_outdated_view_neither_restores_a_deleted_queue_nor_deletes_its_successor() {
        let mut fold = Fold::new();
        fold.report(1, "queue mail 1; leader mail 3");
        fold.report(2, "queue mail 1");
        fold.report(3, "queue mail 1");
        fold.report(2, "");
        fold.report(3, "queue mail 1");
        assert_eq!(fold.leader_and_depth(), None);
        fold.report(2, "queue mail 2; leader mail 1");
        fold.report(3, "");
        assert_eq!(fold.leader_and_depth(), Some((Some(2), 1)));
    }
}
