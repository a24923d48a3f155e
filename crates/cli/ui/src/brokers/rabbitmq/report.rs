//! Builds the timeline lanes of each queue's leader and of the metadata leader, and words RabbitMQ's report.

use sorted::Map;
use state::{ClusterState, QueueState};
use trace::{Event, EventKind, Name};

use crate::brokers::queue::report::{Layout, ServerLanes};
use crate::report::lanes::{Bar, Lane, LaneBuilder};

pub static LAYOUT: Layout = Layout {
    new_lanes: || Box::<LeaderLanes>::default(),
    timeline_subjects: "depths and leaders",
    outage_header: "longest without a confirm",
    first_repeated: "the first message that was requeued or whose publish failed",
};

#[derive(Default)]
struct LeaderLanes {
    queues: Map<Name, QueueLeader>,
    metadata: Option<LaneBuilder>,
}

#[derive(Default)]
struct QueueLeader {
    lane: LaneBuilder,
    has_had_leader: bool,
}

impl ServerLanes for LeaderLanes {
    fn observe(&mut self, event: &Event, state: &ClusterState) -> bool {
        match event.kind {
            EventKind::RaftRoleChanged { group: 0, .. } => self.update_metadata_leader(state),
            EventKind::NodeStopped { .. } => {
                self.update_metadata_leader(state);
                state.queueing.queues.keys().for_each(|queue| self.update_leader(*queue, state));
            }
            EventKind::QueueDeclared { queue, .. }
            | EventKind::QueueDeleted { queue, .. }
            | EventKind::QueueRecovered { queue, .. }
            | EventKind::QueueLeaderStarted { queue, .. }
            | EventKind::QueueLeaderStopped { queue } => self.update_leader(queue, state),
            _ => {}
        }
        false
    }

    fn alarm_label(&self, resource: Name) -> String {
        format!("{resource} alarm")
    }

    fn queue_type(&self, _: &ClusterState, _: Name, queue: &QueueState) -> String {
        queue.queue_type.map(|it| it.to_string()).unwrap_or_default()
    }

    fn finish_queue(&mut self, name: Name, end: u64) -> Option<Lane> {
        let leader = self.queues.remove(&name).unwrap_or_default();
        Some(Lane::of_bars(format!("{name} leader"), leader.lane.finish(end)))
    }

    fn finish_last(&mut self, end: u64) -> Option<Lane> {
        Some(Lane::of_bars("metadata leader".into(), self.metadata.take()?.finish(end)))
    }
}

impl LeaderLanes {
    fn update_leader(&mut self, name: Name, state: &ClusterState) {
        let Some(queue) = state.queueing.queues.get(&name) else { return };
        let builder = self.queues.entry(name).or_default();
        builder.has_had_leader = !queue.deleted && (builder.has_had_leader || queue.leader.is_some());
        // A deposed Raft leader cannot commit anything, so only queues without terms have a split brain.
        let bar = if queue.serving.len() > 1 && queue.term == 0 {
            let nodes = queue.serving.iter().map(|node| node.as_str()).collect::<Vec<_>>().join(", ");
            Bar::down(&format!("split brain: {nodes}"), format!("{nodes} all serve {name}"))
        } else {
            leader_bar(name.as_str(), queue.leader, queue.term)
        };
        builder.lane.transition(state.at, builder.has_had_leader.then_some(bar));
    }

    fn update_metadata_leader(&mut self, state: &ClusterState) {
        let Some(group) = state.queueing.raft.get(&0).filter(|group| group.term > 0) else { return };
        let bar = leader_bar("the metadata store", group.leader(), group.term);
        self.metadata.get_or_insert_default().transition(state.at, Some(bar));
    }
}

fn leader_bar(subject: &str, leader: Option<Name>, term: u64) -> Bar {
    let Some(leader) = leader else { return Bar::vacant("leader", format!("{subject} has no leader")) };
    let term = if term == 0 { String::new() } else { format!(" (term {term})") };
    Bar::of_broker(leader, &term, format!("{leader} leads {subject}{term}"))
}
