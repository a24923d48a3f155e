//! Finds the reason why a queue is unavailable.

use trace::{BrokerList, EventId, Name, broker_name};

use super::{Diagnosis, Obstacle, rabbitmq};
use crate::fold::ClusterState;
use crate::fold::queue::PerBroker;

/// The diagnoses of one queue broker.
struct Diagnoses {
    queue: fn(&ClusterState, Name) -> Option<Diagnosis>,
    alarm: fn(&ClusterState) -> Option<Diagnosis>,
}

static DIAGNOSES: PerBroker<Diagnoses> = PerBroker {
    rabbitmq: Diagnoses { queue: rabbitmq::diagnose, alarm: rabbitmq::diagnose_alarm },
    activemq: Diagnoses { queue: |state, _| state.diagnose_primary(), alarm: ClusterState::diagnose_flow_control },
};

impl ClusterState {
    /// The most serious reason why a queue cannot confirm or deliver messages, or lacks a member.
    pub fn obstacle_of_queue(&self, name: Name) -> Option<Obstacle> {
        let broker = self.queueing.broker();
        let of_member = || {
            let members = self.queue(name.as_str()).filter(|_| broker.replicates_changes)?.members;
            let (event, reasons, _) = self.describe_members(members)?;
            Some(Diagnosis::new(event, format!("queue {name} lacks a member: {reasons}")))
        };
        self.diagnose_queue(name).or_else(|| self.diagnose_alarm()).or_else(of_member).map(Diagnosis::into_obstacle)
    }

    /// The reason why a queue serves neither publishers nor consumers.
    pub(crate) fn diagnose_queue(&self, name: Name) -> Option<Diagnosis> {
        (DIAGNOSES.of(&self.queueing).queue)(self, name)
    }

    /// The reason why the brokers block all publishers.
    pub(crate) fn diagnose_alarm(&self) -> Option<Diagnosis> {
        (DIAGNOSES.of(&self.queueing).alarm)(self)
    }

    /// Names the queue that has the most messages. `None` if all are empty.
    pub(crate) fn describe_longest_queue(&self) -> Option<String> {
        let queues = self.queueing.queues.iter().filter(|(_, queue)| queue.depth() > 0);
        let (name, queue) = queues.max_by_key(|(_, queue)| queue.depth())?;
        let messages = if queue.depth() == 1 { "1 message".to_owned() } else { format!("{} messages", queue.depth()) };
        let consumers = if queue.consumers.is_empty() { " and no consumer" } else { "" };
        Some(format!("{name} has {messages}{consumers}"))
    }

    /// The latest event, the description and the number of the problems of these brokers. `None` if they have none.
    pub(crate) fn describe_members(&self, members: BrokerList) -> Option<(EventId, String, usize)> {
        let problems: Vec<Obstacle> = members.iter().filter_map(|id| self.obstacle_of_node(broker_name(id))).collect();
        let reasons = problems.iter().map(|problem| problem.words.as_str()).collect::<Vec<_>>().join(", ");
        Some((problems.iter().map(|problem| problem.event).max()?, reasons, problems.len()))
    }
}
