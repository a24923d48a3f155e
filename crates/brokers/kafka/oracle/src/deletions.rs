//! Tracks topic deletions. ZooKeeper keeps a znode under `/admin/delete_topics` until the topic is completely gone. In
//! KRaft a deletion takes effect immediately.

use trace::{Event, EventId, EventKind, Name, Partition, ZnodeChange};

use crate::sparse::Table;

#[derive(Clone, Copy, Default)]
struct Deletion {
    /// The zxid of the last change to the znode. A later ZooKeeper leader reports old changes again.
    zxid: u64,
    in_progress: bool,
    /// The event that completed the last deletion.
    completed: Option<EventId>,
    /// Whether the deletion was complete before the brokers knew of it (KRaft).
    immediate: bool,
}

/// Deletions by topic. A topic counts as deleted as soon as the deletion is stored. The fault that requests it is too
/// early, since it may fail. The removal of the first replica is too late, since groups drop the topic's offsets before
/// that.
#[derive(Default)]
pub(crate) struct Deletions {
    topics: Table<Name, Deletion>,
    /// The first event that reported the deletion of each topic id (KRaft).
    topic_ids: Table<u64, EventId>,
    /// The zxid that last created each partition's znode, for topics that were deleted before.
    created_partitions: Table<Partition, u64>,
}

impl Deletions {
    pub fn observe(&mut self, event: &Event) {
        let immediate = Deletion { completed: Some(event.id), immediate: true, ..Deletion::default() };
        match event.kind {
            EventKind::TopicIdDeleted { topic, topic_id } if !self.topic_ids.contains_key(&topic_id) => {
                self.topic_ids.insert(topic_id, event.id);
                self.topics.insert(topic, immediate);
            }
            // Older traces and those of real clusters have no topic ids.
            EventKind::TopicDeleted { topic } if self.topic_ids.is_empty() => _ = self.topics.insert(topic, immediate),
            _ => {}
        }
        let EventKind::ZnodeChanged { path, change, zxid, .. } = &event.kind else { return };
        if *change == ZnodeChange::Created
            && !self.topics.is_empty()
            && let Some(partition) = partition_at(path.as_str())
        {
            let known = self.created_partitions.entry(partition).or_default();
            *known = (*known).max(*zxid);
        }
        let Some(topic) = path.as_str().strip_prefix("/admin/delete_topics/") else { return };
        let deletion = self.topics.entry(Name::new(topic)).or_default();
        if *zxid > deletion.zxid {
            let is_complete = *change == ZnodeChange::Deleted;
            let completed = if is_complete { Some(event.id) } else { deletion.completed };
            *deletion = Deletion { zxid: *zxid, in_progress: !is_complete, completed, immediate: false };
        }
    }

    /// Whether no topic was ever deleted, and none is being deleted.
    pub fn is_empty(&self) -> bool {
        self.topics.is_empty()
    }

    /// Whether the topic was deleted once, or is being deleted.
    pub fn contains(&self, topic: Name) -> bool {
        self.topics.contains_key(&topic)
    }

    /// Whether the topic is being deleted.
    pub fn is_in_progress(&self, topic: Name) -> bool {
        self.topics.get(&topic).is_some_and(|deletion| deletion.in_progress)
    }

    /// Whether brokers may still have the deleted topic when it is recreated. KRaft does not wait for them.
    pub fn is_immediate(&self, topic: Name) -> bool {
        self.topics.get(&topic).is_some_and(|deletion| deletion.immediate)
    }

    /// Whether ZooKeeper has stored the partition since its topic was last deleted.
    pub fn is_stored_again(&self, partition: Partition) -> bool {
        let deleted = self.topics.get(&partition.topic).map(|deletion| &deletion.zxid);
        self.created_partitions.get(&partition) > deleted
    }

    /// The event that deleted the topic with this id.
    pub fn of_topic_id(&self, topic_id: u64) -> Option<EventId> {
        self.topic_ids.get(&topic_id).copied()
    }

    /// The event that completed the topic's last deletion.
    pub fn completed(&self, topic: Name) -> Option<EventId> {
        self.topics.get(&topic).and_then(|deletion| deletion.completed)
    }
}

/// The partition whose znode has this path.
fn partition_at(path: &str) -> Option<Partition> {
    let (topic, index) = path.strip_prefix("/brokers/topics/")?.split_once("/partitions/")?;
    Some(Partition::new(topic, index.parse().ok()?))
}
