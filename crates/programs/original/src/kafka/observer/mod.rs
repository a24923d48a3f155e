//! Polls Kafka's processes and records changes as events, so that conditions, selectors and oracles work as on the
//! built-in brokers. [`super::observable`] lists the checks that these events support.
//!
//! In simulated time, `monitor` adds the events that the processes' log lines, files and responses to clients show.

mod connections;
mod decisions;
mod groups;
mod lines;
mod log_files;
pub(super) mod monitor;
mod observed;
mod replicas;
mod responses;
pub(super) mod simulated;
mod transactions;

use std::cell::RefCell;

use plan::Plan;
use sorted::Map;
use trace::{GroupType, Name};
use wire::kafka::messages::describe_quorum_request::{PartitionData, TopicData};
use wire::kafka::messages::{DescribeQuorumRequest, OffsetFetchRequest};
use wire::kafka::{GroupId, Response};

pub use self::observed::{NodeEvents, ObservedState};
use super::connection::{CONSUMER_REPLICA_ID, Requests, text, topic_name};
use super::groups::group_types;

/// Records the events that a response adds to the observed state, or drops the response.
pub type Record<'a> = &'a dyn Fn(&dyn Fn(&mut ObservedState) -> NodeEvents);

/// The requests that observe a cluster. Each poll returns `None` if its connection has failed.
pub struct Observer {
    groups: RefCell<Map<Name, GroupType>>,
    /// The state that has been reported so far.
    pub observed: RefCell<ObservedState>,
}

impl Observer {
    /// Creates the observer of the plan's cluster.
    pub fn new(plan: &Plan) -> Observer {
        Observer {
            groups: group_types(plan).into(),
            observed: ObservedState::new(plan.quorum().controllers > 0).into(),
        }
    }

    /// Lists the offsets at `timestamp` of the partitions that broker `id` leads.
    pub async fn poll_offsets(
        &self,
        connection: &mut impl Requests,
        id: i32,
        timestamp: i64,
        record: Record<'_>,
    ) -> Option<()> {
        let led = self.observed.borrow().led_by(id);
        if !led.is_empty() {
            let response = connection.list_offsets(CONSUMER_REPLICA_ID, &led, timestamp).await?;
            record(&|observed| observed.on_offsets(id, timestamp, &response));
        }
        Some(())
    }

    /// The groups that broker `id` coordinates.
    fn groups_of(&self, id: i32) -> Vec<(Name, GroupType)> {
        let groups = self.groups.borrow();
        let groups = groups.iter().map(|(group, group_type)| (*group, *group_type));
        groups.filter(|(group, _)| self.observed.borrow().coordinator(*group) == Some(id)).collect()
    }

    /// Describes the groups that broker `id` coordinates.
    pub async fn poll_groups(&self, connection: &mut impl Requests, id: i32, record: Record<'_>) -> Option<()> {
        for (group, group_type) in self.groups_of(id) {
            if let Some(description) = groups::describe(connection, group, group_type).await? {
                record(&|observed| observed.on_group(id, group, description));
            }
        }
        Some(())
    }

    /// Fetches the committed offsets of the groups that broker `id` coordinates.
    pub async fn poll_commits(&self, connection: &mut impl Requests, id: i32, record: Record<'_>) -> Option<()> {
        self.fetch_commits(connection, id, false, record).await
    }

    /// With `is_stable`, the offsets that an open transaction may change are left out (KIP-447).
    async fn fetch_commits(
        &self,
        connection: &mut impl Requests,
        id: i32,
        is_stable: bool,
        record: Record<'_>,
    ) -> Option<()> {
        for (group, _) in self.groups_of(id).into_iter().filter(|(_, group_type)| *group_type != GroupType::Share) {
            let request = OffsetFetchRequest::default().with_group_id(GroupId(text(group.as_str()))).with_topics(None);
            let (version, request) = (if is_stable { 7 } else { 5 }, request.with_require_stable(is_stable));
            let Response::OffsetFetch(response) = connection.call(version, request).await? else { return None };
            record(&|observed| observed.on_commits(id, group, &response));
        }
        Some(())
    }

    /// Asks a KRaft controller whether it leads. Only the leader responds to DescribeQuorum without an error.
    pub async fn poll_quorum(&self, connection: &mut impl Requests, node: Name, record: Record<'_>) -> Option<()> {
        let log = TopicData::default().with_topic_name(topic_name("__cluster_metadata"));
        let request =
            DescribeQuorumRequest::default().with_topics(vec![log.with_partitions(vec![PartitionData::default()])]);
        let Response::DescribeQuorum(response) = connection.call(0, request).await? else { return None };
        let log = response.topics.first()?.partitions.first()?;
        if log.error_code == 0 {
            record(&|observed| observed.on_quorum_leader(node, log.leader_epoch));
        }
        Some(())
    }
}
