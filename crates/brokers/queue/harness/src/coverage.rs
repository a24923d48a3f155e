//! Abstracts the states of a queue broker: its nodes, queues and Raft groups, and the lock of a shared store.

use harness::coverage::{AbstractStates, Members, Process, Processes, Reached, Subject, bucket};
use sorted::{Map, Set};
use trace::{Detector, Event, EventKind, Name, QueueType};

/// The part of a queue broker's state that its abstract states depend on.
#[derive(Default)]
pub struct QueueStates {
    queues: Map<Name, Queue>,
    raft_groups: Map<u64, Members>,
    brokers: Map<Name, Broker>,
    lock_holder: Option<Name>,
    /// The brokers that act as the primary.
    primaries: Set<Name>,
}

#[derive(Default)]
struct Queue {
    /// `None` while the queue does not exist.
    queue_type: Option<QueueType>,
    /// The nodes that act as the leader, the newest last.
    leaders: Vec<Name>,
    leader_starts: usize,
    /// The consumers, by broker and id.
    consumers: Set<(Name, u64)>,
    /// Whether the last recovery found messages.
    has_recovered: bool,
}

#[derive(Default)]
struct Broker {
    unreachable: Set<(Detector, Name)>,
    alarms: Set<Name>,
    is_in_minority_pause: bool,
}

impl AbstractStates for QueueStates {
    fn observe(&mut self, event: &Event, is_process_event: bool, processes: &Processes, reached: &mut Reached) {
        let node = event.node;
        if is_process_event {
            return self.on_process_change(node, processes, reached);
        }
        if let EventKind::RaftRoleChanged { group, role, term, .. } = event.kind {
            let members = self.raft_groups.entry(group).or_default();
            members.set(node, role, term);
            reached.enter(Subject::RaftGroup(group), &members.abstract_state(processes));
        } else if let Some(name) = self.apply_to_queue(event) {
            reached.enter(Subject::Queue(name), &self.queue(name).abstract_state(processes));
        } else if self.apply_to_broker(event) {
            reached.enter(Subject::Broker(node), &self.broker(node).abstract_state());
        } else if self.apply_to_lock(event) {
            self.record_lock(processes, reached);
        }
    }
}

impl QueueStates {
    fn on_process_change(&mut self, node: Name, processes: &Processes, reached: &mut Reached) {
        if processes.get(node) == Process::Down {
            self.brokers.remove(&node);
            self.primaries.remove(&node);
            self.raft_groups.values_mut().for_each(|members| members.stop(node));
            self.queues.values_mut().for_each(|queue| queue.stop_leader(node));
        }
        for (group, members) in self.raft_groups.iter() {
            reached.enter(Subject::RaftGroup(*group), &members.abstract_state(processes));
        }
        for (name, queue) in self.queues.iter() {
            reached.enter(Subject::Queue(*name), &queue.abstract_state(processes));
        }
        if self.lock_holder.is_some() {
            self.record_lock(processes, reached);
        }
    }

    /// Applies an event, and returns the queue that it changes.
    fn apply_to_queue(&mut self, event: &Event) -> Option<Name> {
        let node = event.node;
        let (name, change): (_, &dyn Fn(&mut Queue)) = match &event.kind {
            EventKind::QueueDeclared { queue, queue_type, .. } => (queue, &|it| it.queue_type = Some(*queue_type)),
            EventKind::QueueDeleted { queue, .. } => (queue, &|it| it.queue_type = None),
            EventKind::QueueLeaderStarted { queue, .. } => (queue, &|it| it.start_leader(node)),
            EventKind::QueueLeaderStopped { queue } => (queue, &|it| it.stop_leader(node)),
            EventKind::QueueRecovered { queue, entries } => (queue, &|it| it.has_recovered = !entries.is_empty()),
            EventKind::ConsumerAdded { queue, consumer, .. } => {
                (queue, &|it| _ = it.consumers.insert((node, *consumer)))
            }
            EventKind::ConsumerRemoved { queue, consumer } => {
                (queue, &|it| _ = it.consumers.remove(&(node, *consumer)))
            }
            _ => return None,
        };
        change(self.queue(*name));
        Some(*name)
    }

    /// Applies an event, and returns whether it changes its broker.
    fn apply_to_broker(&mut self, event: &Event) -> bool {
        match event.kind {
            EventKind::PeerStatusChanged { peer, detector, reachable } => {
                set_membership(&mut self.broker(event.node).unreachable, (detector, peer), !reachable);
            }
            EventKind::AlarmChanged { resource, active } => {
                set_membership(&mut self.broker(event.node).alarms, resource, active);
            }
            EventKind::MinorityPauseChanged { paused } => self.broker(event.node).is_in_minority_pause = paused,
            _ => return false,
        }
        true
    }

    /// Applies an event, and returns whether it changes the lock or the primaries.
    fn apply_to_lock(&mut self, event: &Event) -> bool {
        match event.kind {
            EventKind::StoreLockChanged { holder, held, .. } => self.lock_holder = held.then_some(holder),
            EventKind::PrimaryChanged { is_primary } => set_membership(&mut self.primaries, event.node, is_primary),
            _ => return false,
        }
        true
    }

    fn record_lock(&self, processes: &Processes, reached: &mut Reached) {
        let without_lock = self.primaries.iter().find(|node| self.lock_holder != Some(**node)).copied();
        let state =
            [processes.of_holder(self.lock_holder), bucket(self.primaries.len(), 2), processes.of_holder(without_lock)];
        reached.enter(Subject::Lock, &state);
    }

    fn queue(&mut self, name: Name) -> &mut Queue {
        self.queues.entry(name).or_default()
    }

    fn broker(&mut self, node: Name) -> &mut Broker {
        self.brokers.entry(node).or_default()
    }
}

impl Queue {
    fn start_leader(&mut self, node: Name) {
        self.leaders.retain(|leader| *leader != node);
        self.leaders.push(node);
        self.leader_starts += 1;
    }

    fn stop_leader(&mut self, node: Name) {
        self.leaders.retain(|leader| *leader != node);
        self.consumers.retain(|(broker, _)| *broker != node);
    }

    fn abstract_state(&self, processes: &Processes) -> [u64; 6] {
        [
            self.queue_type.map_or(0, |queue_type| 1 + queue_type as u64),
            processes.of_holder(self.leaders.last().copied()),
            bucket(self.leaders.len(), 2),
            bucket(self.leader_starts, 3),
            bucket(self.consumers.len(), 2),
            self.has_recovered.into(),
        ]
    }
}

impl Broker {
    fn abstract_state(&self) -> [u64; 4] {
        let unreachable = |detector| bucket(self.unreachable.iter().filter(|it| it.0 == detector).count(), 2);
        [
            unreachable(Detector::Raft),
            unreachable(Detector::NetTick),
            bucket(self.alarms.len(), 2),
            self.is_in_minority_pause.into(),
        ]
    }
}

fn set_membership<T: Ord>(set: &mut Set<T>, item: T, is_member: bool) {
    if is_member {
        set.insert(item);
    } else {
        set.remove(&item);
    }
}
