//! Part of client-contract: a topic that was created anew is not read from where its former self was left (KAFKA-12257).
//!
//! Legal: by who was not told of the new topic since. A Fetch below version 13 names its topic, so no broker can tell the two apart
//! (KIP-516); and a broker answers Metadata with what the controller's last UpdateMetadata said, which may be of the former topic. Also
//! legal: a consumer has compared its position with the new log, and the log holds it. Java's consumer reads on there; `unseen` reports
//! what it skipped.

use trace::{EventId, EventKind, Name, Partition};

use crate::finding::{Charge, Findings};
use crate::judge::Moment;
use crate::sparse::Table;

#[derive(Default)]
pub(super) struct Incarnations {
    /// When each broker last became leader or follower of a partition: the controller's news of it are next.
    roles: Table<(Name, Partition), EventId>,
    /// The last UpdateMetadata that each broker applied.
    updated: Table<Name, EventId>,
    /// Answers to Metadata on their way, and what their broker had applied last.
    answers: Table<EventId, EventId>,
    /// Who told each client last, and what that broker had applied last.
    informed: Table<Name, (Name, EventId)>,
    /// When each broker last compared its log with the position of each client (KIP-320).
    compared: Table<(Name, Name), EventId>,
    /// Who took which new topic for the former one: that is told once.
    mistaken: Table<(Name, Partition), EventId>,
}

impl Incarnations {
    pub fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        let event = moment.event;
        match &event.kind {
            EventKind::BecameLeader { partition, .. } | EventKind::BecameFollower { partition, .. } => {
                self.roles.insert((event.node, *partition), event.id);
            }
            EventKind::ControlApplied { api, .. } if api.as_str() == "UpdateMetadata" => {
                self.updated.insert(event.node, event.id);
            }
            EventKind::FrameSent(info) if info.response && info.api.as_str() == "Metadata" => {
                let updated = self.updated.get(&event.node).copied().unwrap_or_default();
                self.answers.insert(event.id, updated);
            }
            EventKind::FrameDelivered(info) if info.response && info.api.as_str() == "Metadata" => {
                if let Some(updated) = self.answers.swap_remove(&event.cause) {
                    self.informed.insert(event.node, (info.peer, updated));
                }
            }
            EventKind::FrameDelivered(info) if info.response && info.api.as_str() == "OffsetForLeaderEpoch" => {
                self.compared.insert((info.peer, event.node), event.id);
            }
            EventKind::Served { partition, base_offset, client, .. } => {
                self.check(moment, *partition, (*client, *base_offset), findings);
            }
            _ => {}
        }
    }

    fn knows(&self, client: Name, partition: Partition, recreated: EventId) -> bool {
        let Some((broker, updated)) = self.informed.get(&client) else { return false };
        self.roles.get(&(*broker, partition)).is_some_and(|role| *role > recreated && updated > role)
    }

    /// A fetch of the new topic from a position of the old one.
    fn check(&mut self, moment: &Moment, partition: Partition, (client, base): (Name, i64), findings: &mut Findings) {
        let Some(recreated) = moment.world.partition(partition).and_then(|fold| fold.recreated) else { return };
        let Some(position) = moment.records.position(client, partition) else { return };
        if !self.knows(client, partition, recreated) {
            return;
        }
        findings.fact();
        let is_compared = self.compared.get(&(moment.event.node, client)).is_some_and(|answer| *answer > recreated);
        let is_former = position.next > 0 && position.event < recreated && !is_compared;
        if is_former && self.mistaken.insert((client, partition), recreated) != Some(recreated) {
            let summary = format!(
                "{partition}: {client} reads from offset {base} of a topic that was created anew, where it stood in the former \
                 one at {}",
                position.next
            );
            let charge = Charge::at(moment.event, Some(partition), "old-incarnation", summary);
            findings.raise(charge.proven_by([position.event, recreated]));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    /// A consumer has read two records of a topic that is deleted and created anew.
    fn left() -> Story {
        let mut story = Story::of("client-contract");
        story.commit(1).commit(1).commit(1).initial("a", 0).polled(0, 0).polled(1, 1).recreate();
        story.commit(1).commit(1).commit(1);
        story
    }

    #[test]
    fn a_recreated_topic_is_not_read_from_where_the_old_one_was_left() {
        // topic-recreated-same-name, KAFKA-12257.
        left().hears_metadata(2).learns(2).serve(1, 2).fires(&["old-incarnation"]);
    }

    #[test]
    fn who_was_not_told_of_the_new_topic_takes_it_for_the_old_one() {
        left().serve(1, 2).quiet();
        // It asked a broker that had not been told itself.
        left().hears_metadata(1).learns(2).serve(1, 2).quiet();
    }

    #[test]
    fn a_position_that_the_new_log_has_as_well_may_be_read_on() {
        left().hears_metadata(2).learns(2).compares(1).serve(1, 2).quiet();
        left().hears_metadata(2).learns(2).compares(2).serve(1, 2).fires(&["old-incarnation"]);
    }

    #[test]
    fn a_recreated_topic_may_be_read_from_a_declared_position() {
        left().hears_metadata(2).learns(2).moves("a", "log-truncation", 2, 0).serve(1, 0).polled(0, 0).quiet();
    }
}
