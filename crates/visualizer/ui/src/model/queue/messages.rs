//! Names messages, finds them, and builds their histories.

use queue_oracle::MessageHistory;
use trace::{Event, EventKind, message_id};

use super::message_in;
use crate::model::{Model, RecordId, text_of};

impl Model {
    /// The message that an event is about. For a violation, the message of its cause or of its evidence.
    pub fn message_at(&self, index: usize) -> Option<u64> {
        queue_oracle::message_of(self.events(), self.events().get(index)?)
    }

    /// The message with this number at this publisher.
    pub fn message_of(&self, record: RecordId) -> Option<u64> {
        self.message_at(self.records().sent(record)?)
    }

    /// The message with this name or numeric id, if the trace has it.
    pub fn find_message(&self, name: &str) -> Option<u64> {
        let ids = [Some(message_id(name.as_bytes())), name.parse().ok()];
        self.events().iter().filter_map(message_in).find(|id| ids.contains(&Some(*id)))
    }

    /// A message's name, such as `shop-0:17`; its id if the trace has no publisher.
    pub fn message_name(&self, message: u64) -> String {
        let published = self.queues().published(message).map(|index| &self.events()[index]);
        published.and_then(name_in).unwrap_or_else(|| message.to_string())
    }

    /// Builds a message's history by replaying the trace.
    pub fn message_history(&self, message: u64) -> MessageHistory {
        MessageHistory::of(self.plan(), self.events(), message)
    }

    /// Describes an event in one line, with a message's name in place of its id.
    pub fn describe(&self, event: &Event) -> String {
        match message_in(event) {
            Some(_) => state::describe_with_names(self.system(), &event.kind, &|id| self.message_name(id)),
            None => crate::model::wording::describe(self, event),
        }
    }
}

fn name_in(event: &Event) -> Option<String> {
    let EventKind::MessagePublished { sequence, .. } = event.kind else { return None };
    Some(format!("{}:{sequence}", event.node))
}

/// Whether a published message's name, body, exchange or routing key contains `word`, which must be lowercase.
pub fn matches_word(event: &Event, word: &str) -> bool {
    let EventKind::MessagePublished { exchange, routing_key, .. } = event.kind else { return false };
    let (name, body) = (name_in(event).unwrap_or_default(), text_of(event).map_or("", |text| &text.value));
    [name.as_str(), body, exchange.as_str(), routing_key.as_str()].iter().any(|text| text.to_lowercase().contains(word))
}
