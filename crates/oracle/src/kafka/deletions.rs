//! Deletions of topics: the ensemble stores the wish for one until nothing is left of the topic; KRaft's log says it at once.

use trace::{Event, EventId, EventKind, Name, ZnodeChange};

use crate::sparse::Table;

#[derive(Clone, Copy, Default)]
struct Deletion {
    /// The transaction that changed the wish last: a later leader of the ensemble tells of old ones again.
    zxid: u64,
    under_way: bool,
    /// When one was fulfilled, last.
    done: Option<EventId>,
    /// Whether it was done before the brokers knew of it.
    at_once: bool,
}

/// By topic. A topic counts as deleted as soon as that is stored: not when a fault asks for it, which may fail, nor when its first
/// replica is gone, since groups forget its offsets before.
#[derive(Default)]
pub(crate) struct Deletions(Table<Name, Deletion>);

impl Deletions {
    pub fn observe(&mut self, event: &Event) {
        if let EventKind::TopicDeleted { topic } = &event.kind {
            self.0.insert(*topic, Deletion { done: Some(event.id), at_once: true, ..Deletion::default() });
        }
        let EventKind::ZnodeChanged { path, change, zxid, .. } = &event.kind else { return };
        let Some(topic) = path.as_str().strip_prefix("/admin/delete_topics/") else { return };
        let deletion = self.0.entry(Name::new(topic)).or_default();
        if *zxid > deletion.zxid {
            let is_done = *change == ZnodeChange::Deleted;
            let done = if is_done { Some(event.id) } else { deletion.done };
            *deletion = Deletion { zxid: *zxid, under_way: !is_done, done, at_once: false };
        }
    }

    /// Whether no topic was ever deleted, and none is being deleted.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the topic was deleted once, or is being deleted.
    pub fn concern(&self, topic: Name) -> bool {
        self.0.contains_key(&topic)
    }

    /// Whether the topic is being deleted.
    pub fn are_under_way(&self, topic: Name) -> bool {
        self.0.get(&topic).is_some_and(|deletion| deletion.under_way)
    }

    /// Whether brokers may still have the former topic when the next one of its name is created: KRaft does not wait for them.
    pub fn are_at_once(&self, topic: Name) -> bool {
        self.0.get(&topic).is_some_and(|deletion| deletion.at_once)
    }

    /// When nothing was left of the topic, last.
    pub fn done(&self, topic: Name) -> Option<EventId> {
        self.0.get(&topic).and_then(|deletion| deletion.done)
    }
}
