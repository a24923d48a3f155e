//! Tracks topic deletions. ZooKeeper keeps a znode under `/admin/delete_topics` until the topic is completely gone. In
//! KRaft a deletion takes effect immediately.

use trace::{Event, EventId, EventKind, Name, ZnodeChange};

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
pub(crate) struct Deletions(Table<Name, Deletion>);

impl Deletions {
    pub fn observe(&mut self, event: &Event) {
        if let EventKind::TopicDeleted { topic } = &event.kind {
            self.0.insert(*topic, Deletion { completed: Some(event.id), immediate: true, ..Deletion::default() });
        }
        let EventKind::ZnodeChanged { path, change, zxid, .. } = &event.kind else { return };
        let Some(topic) = path.as_str().strip_prefix("/admin/delete_topics/") else { return };
        let deletion = self.0.entry(Name::new(topic)).or_default();
        if *zxid > deletion.zxid {
            let is_complete = *change == ZnodeChange::Deleted;
            let completed = if is_complete { Some(event.id) } else { deletion.completed };
            *deletion = Deletion { zxid: *zxid, in_progress: !is_complete, completed, immediate: false };
        }
    }

    /// Whether no topic was ever deleted, and none is being deleted.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the topic was deleted once, or is being deleted.
    pub fn contains(&self, topic: Name) -> bool {
        self.0.contains_key(&topic)
    }

    /// Whether the topic is being deleted.
    pub fn is_in_progress(&self, topic: Name) -> bool {
        self.0.get(&topic).is_some_and(|deletion| deletion.in_progress)
    }

    /// Whether brokers may still have the deleted topic when it is recreated. KRaft does not wait for them.
    pub fn is_immediate(&self, topic: Name) -> bool {
        self.0.get(&topic).is_some_and(|deletion| deletion.immediate)
    }

    /// The event that completed the topic's last deletion.
    pub fn completed(&self, topic: Name) -> Option<EventId> {
        self.0.get(&topic).and_then(|deletion| deletion.completed)
    }
}
