//! Part of `client-contract`: checks that a recreated topic is not read from a position in the deleted one
//! (KAFKA-12257).
//!
//! Legal:
//! - The client has not received metadata of the new topic. A Fetch below version 13 identifies the topic by name, so
//!   the broker cannot distinguish the two (KIP-516). A broker's Metadata response reflects the last UpdateMetadata,
//!   which may be of the deleted topic.
//! - The consumer has validated its position against the new log, and the log contains it. The Java consumer then
//!   continues there, and `unseen` reports the skipped records.

use judge::{Findings, ViolationDraft};
use trace::{EventId, EventKind, Name, Partition};

use crate::judge::EventContext;
use crate::sparse::Table;

#[derive(Default)]
pub(super) struct RecreatedTopics {
    /// The event at which each broker last became leader or follower of a partition. The matching UpdateMetadata
    /// follows it.
    roles: Table<(Name, Partition), EventId>,
    /// The last UpdateMetadata that each broker applied.
    updated: Table<Name, EventId>,
    /// Metadata responses in flight, each with the last UpdateMetadata that its broker had applied.
    responses: Table<EventId, EventId>,
    /// The broker of each client's last Metadata response, and the last UpdateMetadata that it had applied.
    last_metadata: Table<Name, (Name, EventId)>,
    /// The last OffsetForLeaderEpoch response, by broker and client (KIP-320).
    validated: Table<(Name, Name), EventId>,
    /// The recreation for which a client and partition were already reported, so that each is reported once.
    reported: Table<(Name, Partition), EventId>,
}

impl RecreatedTopics {
    pub fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let event = ctx.event;
        match &event.kind {
            EventKind::BecameLeader { partition, .. } | EventKind::BecameFollower { partition, .. } => {
                self.roles.insert((event.node, *partition), event.id);
            }
            EventKind::ControlApplied { api, .. } if api.as_str() == "UpdateMetadata" => {
                self.updated.insert(event.node, event.id);
            }
            EventKind::FrameSent(info) if info.response && info.api.as_str() == "Metadata" => {
                let updated = self.updated.get(&event.node).copied().unwrap_or_default();
                self.responses.insert(event.id, updated);
            }
            EventKind::FrameDelivered(info) if info.response && info.api.as_str() == "Metadata" => {
                if let Some(updated) = self.responses.swap_remove(&event.cause) {
                    self.last_metadata.insert(event.node, (info.peer, updated));
                }
            }
            EventKind::FrameDelivered(info) if info.response && info.api.as_str() == "OffsetForLeaderEpoch" => {
                self.validated.insert((info.peer, event.node), event.id);
            }
            EventKind::Served { partition, base_offset, client, .. } => {
                self.check(ctx, *partition, (*client, *base_offset), findings);
            }
            _ => {}
        }
    }

    fn has_new_metadata(&self, client: Name, partition: Partition, recreated: EventId) -> bool {
        let Some((broker, updated)) = self.last_metadata.get(&client) else { return false };
        self.roles.get(&(*broker, partition)).is_some_and(|role| *role > recreated && updated > role)
    }

    /// Checks that a fetch from a recreated topic does not use a position in the deleted one.
    fn check(
        &mut self,
        ctx: &EventContext,
        partition: Partition,
        (client, base): (Name, i64),
        findings: &mut Findings,
    ) {
        let Some(recreated) = ctx.world.partition(partition).and_then(|fold| fold.recreated) else { return };
        let Some(position) = ctx.records.position(client, partition) else { return };
        if !self.has_new_metadata(client, partition, recreated) {
            return;
        }
        findings.count_check();
        let is_validated = self.validated.get(&(ctx.event.node, client)).is_some_and(|response| *response > recreated);
        let predates_deletion = position.next > 0 && position.event < recreated && !is_validated;
        if predates_deletion && self.reported.insert((client, partition), recreated) != Some(recreated) {
            let summary = format!(
                "{partition}: {client} reads from offset {base} of a topic that was created anew, where it stood in the former \
                 one at {}",
                position.next
            );
            let draft = ViolationDraft::at(ctx.event, Some(partition), "old-incarnation", summary);
            findings.raise(draft.with_evidence([position.event, recreated]));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    /// A consumer has read two records of a topic that is then deleted and recreated.
    fn recreated_after_two_polls() -> TestRun {
        let mut run = TestRun::new("client-contract");
        run.commit(1).commit(1).commit(1).start_by_reset("a", 0).polled(0, 0).polled(1, 1).recreate();
        run.commit(1).commit(1).commit(1);
        run
    }

    #[test]
    fn fetch_from_a_position_in_the_deleted_topic_is_reported() {
        // topic-recreated-same-name, KAFKA-12257.
        recreated_after_two_polls()
            .apply_update_metadata(2)
            .metadata_response(2)
            .serve(1, 2)
            .assert_violations(&["old-incarnation"]);
    }

    #[test]
    fn client_without_the_new_metadata_may_keep_its_position() {
        recreated_after_two_polls().serve(1, 2).assert_passes();
        // The consumer's metadata came from a broker that did not know of the new topic either.
        recreated_after_two_polls().apply_update_metadata(1).metadata_response(2).serve(1, 2).assert_passes();
    }

    #[test]
    fn position_validated_by_the_serving_broker_may_be_kept() {
        recreated_after_two_polls()
            .apply_update_metadata(2)
            .metadata_response(2)
            .epoch_end_response(1)
            .serve(1, 2)
            .assert_passes();
        recreated_after_two_polls()
            .apply_update_metadata(2)
            .metadata_response(2)
            .epoch_end_response(2)
            .serve(1, 2)
            .assert_violations(&["old-incarnation"]);
    }

    #[test]
    fn a_recreated_topic_may_be_read_from_a_declared_position() {
        recreated_after_two_polls()
            .apply_update_metadata(2)
            .metadata_response(2)
            .reset_position("a", "log-truncation", 2, 0)
            .serve(1, 0)
            .polled(0, 0)
            .assert_passes();
    }
}
