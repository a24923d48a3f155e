//! Holds a broker's share partitions and share sessions, like Kafka's `SharePartitionManager`.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use trace::EventId;
use wire::kafka::ErrorCode;

use super::leader::{Completion, ShareLeader};
use super::partition::Acknowledgement;
use super::sessions::{SessionKey, Sessions, TopicIdPartition};
use crate::coordinator::share_state::{Persister, SharePartitionKey};
use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;

/// A group's id and a partition.
type LeaderKey = (Rc<str>, TopicIdPartition);

/// The leader's side of all share groups. Does nothing until the first ShareFetch.
pub struct SharePartitionManager {
    pub partitions: Rc<Partitions>,
    persister: Rc<Persister>,
    pub sessions: RefCell<Sessions>,
    leaders: RefCell<BTreeMap<LeaderKey, Rc<ShareLeader>>>,
}

impl SharePartitionManager {
    pub fn new(partitions: Rc<Partitions>, persister: Rc<Persister>) -> Rc<SharePartitionManager> {
        Rc::new(SharePartitionManager {
            partitions,
            persister,
            sessions: RefCell::default(),
            leaders: RefCell::default(),
        })
    }

    fn led_replica(&self, (topic_id, index): TopicIdPartition) -> Result<Rc<Replica>, ErrorCode> {
        let topic = self.partitions.view.cache().topic_by_id(topic_id).ok_or(ErrorCode::UnknownTopicId)?.name;
        let replica = self.partitions.find_or_error(topic.as_str(), index)?;
        replica.leader_offsets(-1).map(|_| replica)
    }

    /// The share partition, unless it is missing or no longer usable. An unusable one is dropped.
    fn get(&self, group: &Rc<str>, partition: TopicIdPartition) -> Option<Rc<ShareLeader>> {
        let (mut leaders, key) = (self.leaders.borrow_mut(), (group.clone(), partition));
        if leaders.get(&key)?.check().is_err() {
            leaders.remove(&key)?.close();
        }
        leaders.get(&key).cloned()
    }

    /// The share partition, which starts to load if it is new.
    ///
    /// # Errors
    /// If this broker does not lead the partition.
    pub fn get_or_load(
        &self,
        group: &Rc<str>,
        partition: TopicIdPartition,
        cause: EventId,
    ) -> Result<Rc<ShareLeader>, ErrorCode> {
        if let Some(leader) = self.get(group, partition) {
            return Ok(leader);
        }
        let replica = self.led_replica(partition)?;
        let key = SharePartitionKey { group: group.to_string(), topic_id: partition.0, partition: partition.1 };
        let leader = ShareLeader::start(self.partitions.clone(), self.persister.clone(), key, replica, cause);
        self.leaders.borrow_mut().insert((group.clone(), partition), leader.clone());
        Ok(leader)
    }

    /// Applies a member's acknowledgements for one partition.
    pub fn acknowledge(
        &self,
        key: &SessionKey,
        partition: TopicIdPartition,
        acknowledgements: &[Acknowledgement],
        cause: EventId,
    ) -> Completion {
        match self.get(&key.group, partition) {
            Some(leader) => leader.acknowledge(&key.member, acknowledgements, cause),
            None => Completion::Done(self.led_replica(partition).and(Err(ErrorCode::UnknownTopicOrPartition))),
        }
    }

    /// Ends a session, and releases the member's records in the session's partitions. With the group's last session
    /// its share partitions are dropped, so that the next member sees offsets that were reset in between.
    pub fn close_session(self: &Rc<Self>, key: &SessionKey, cause: EventId) {
        let Some(session) = self.sessions.borrow_mut().remove(key) else { return };
        let leaders = session.partitions.iter().filter_map(|partition| self.get(&key.group, *partition));
        let releases: Vec<Completion> = leaders.map(|leader| leader.release_all(&key.member, cause)).collect();
        let (manager, group) = (self.clone(), key.group.clone());
        self.partitions.local.host.spawn("share session close", async move {
            for release in releases {
                // The locks of a failed release expire.
                let _ = release.wait(&mut { cause }).await;
            }
            if !manager.sessions.borrow().has_group(&group) {
                let mut leaders = manager.leaders.borrow_mut();
                leaders.extract_if(.., |(owner, _), _| *owner == group).for_each(|(_, leader)| leader.close());
            }
        });
    }

    /// Ends the sessions that a closed connection opened.
    pub fn on_connection_closed(self: &Rc<Self>, connection: u32, cause: EventId) {
        let keys = self.sessions.borrow().opened_by(connection);
        keys.iter().for_each(|key| self.close_session(key, cause));
    }
}
