//! Tells a deleted topic from a recreated one of the same name by its topic id. A KRaft broker whose metadata is stale
//! may create a replica of a topic that is already deleted.

use trace::{Event, EventId, EventKind, Name};

use crate::sparse::Table;

/// The ids of deleted topics, and of the topics that brokers have.
#[derive(Default)]
pub(super) struct TopicIds {
    /// The id under which a broker last created a replica, by broker and topic name.
    applied: Table<(Name, Name), u64>,
    /// The event that deleted each topic id.
    deleted: Table<u64, EventId>,
}

impl TopicIds {
    pub fn observe(&mut self, event: &Event) {
        match event.kind {
            EventKind::TopicIdApplied { topic, topic_id } => _ = self.applied.insert((event.node, topic), topic_id),
            EventKind::TopicIdDeleted { topic_id, .. } => _ = self.deleted.insert(topic_id, event.id),
            _ => {}
        }
    }

    /// The event that deleted the topic of which `broker` last created a replica.
    pub fn deletion(&self, broker: Name, topic: Name) -> Option<EventId> {
        if self.deleted.is_empty() {
            return None;
        }
        self.deleted.get(self.applied.get(&(broker, topic))?).copied()
    }
}
