//! O13: once a partition has something of a newer producer epoch, a record or a marker, nothing older is appended to it. And no two producers
//! fence each other in turn, as those do that share a `transactional.id`.
//!
//! From: KIP-98, KAFKA-9144 (fencing forgotten with the producer's state), KAFKA-6119.
//! Legal: whatever comes after what showed the newer epoch is gone from the log: truncated, or deleted by retention (KIP-360).
//! Not checked: partitions that a producer's next epoch never reached.

use trace::{EventId, EventKind, Name};

use crate::finding::{Charge, Findings};
use crate::judge::{Moment, Oracle};
use crate::kafka::fold::{Held, appended};
use crate::sparse::Table;
use crate::traffic::Traffic;

#[derive(Default)]
pub(crate) struct ProducerFencing {
    /// By partition and producer id: the newest epoch, where it stands in the log, and the event.
    newest: Table<(usize, i64), (i16, i64, EventId)>,
    /// Who began a transaction last under each `transactional.id`, and before that someone else: the nodes, and the last one's event.
    turns: Table<Name, (Name, Option<Name>, EventId)>,
}

impl ProducerFencing {
    /// A new process may take over from an old one. If the old one comes back for it, both mean to be there.
    fn check_turns(&mut self, moment: &Moment, id: Name, findings: &mut Findings) {
        findings.fact();
        let (node, event) = (moment.event.node, moment.event.id);
        match self.turns.get(&id).copied() {
            Some((last, ..)) if last == node => {}
            Some((last, before, proof)) => {
                if before == Some(node) {
                    let summary = format!(
                        "{node} and {last} have the same transactional.id, `{id}`: each aborts what the other has begun"
                    );
                    findings.raise(Charge::at(moment.event, None, "shared-id", summary).proven_by([proof]));
                }
                self.turns.insert(id, (node, Some(last), event));
            }
            None => drop(self.turns.insert(id, (node, None, event))),
        }
    }
}

impl Oracle for ProducerFencing {
    fn looks_at(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Appended
    }

    fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        if let EventKind::TransactionBegan { id } = &moment.event.kind {
            self.check_turns(moment, *id, findings);
        }
        let EventKind::Appended { leading: true, partition, .. } = &moment.event.kind else { return };
        let (Some(place), Some(batch)) = (moment.place, appended(&moment.event.kind)) else { return };
        if batch.producer_id < 0 {
            return;
        }
        findings.fact();
        let key = (place, batch.producer_id);
        let known = self.newest.get(&key).copied().filter(|(epoch, offset, _)| {
            let log = moment.world.replica(place, moment.event.node).map(|replica| &replica.log);
            let held = log.map(|log| log.at(*offset));
            matches!(held, Some(Held::Batch(it)) if (it.producer_id, it.producer_epoch) == (batch.producer_id, *epoch))
        });
        match known {
            Some((epoch, _, event)) if batch.producer_epoch < epoch => {
                let summary = format!(
                    "{partition}: {} appended something of producer id {} in epoch {}, after epoch {epoch} had begun there",
                    moment.event.node, batch.producer_id, batch.producer_epoch
                );
                let charge = Charge::at(moment.event, Some(*partition), "older-epoch", summary);
                findings.raise(charge.proven_by([event]));
            }
            Some((epoch, ..)) if batch.producer_epoch == epoch => {}
            _ => drop(self.newest.insert(key, (batch.producer_epoch, batch.base, moment.event.id))),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    fn story() -> Story {
        Story::transactional("producer-fencing")
    }

    #[test]
    fn epochs_of_a_producer_only_grow_in_a_partition() {
        story().produce_as(1, 1, 9, 0, 0).produce_as(1, 1, 9, 1, 0).produce_as(1, 1, 9, 1, 1).quiet();
        story().produce_as(1, 1, 9, 1, 0).produce_as(1, 1, 9, 0, 5).fires(&["older-epoch"]);
        story().produce_as(1, 1, 9, 1, 0).produce_as(1, 1, 8, 0, 0).quiet();
    }

    #[test]
    fn two_producers_that_share_an_id_take_turns() {
        let began = |story: &mut Story, node: &str| {
            story.begins_as(node);
        };
        let mut story = story();
        ["shop-0", "shop-1", "shop-1"].into_iter().for_each(|node| began(&mut story, node));
        story.quiet();
        began(&mut story, "shop-0");
        story.fires(&["shared-id"]);
    }

    #[test]
    fn a_marker_of_a_newer_epoch_fences_too_and_one_that_is_gone_does_not() {
        story().produce_as(1, 1, 9, 0, 0).produce_as(1, 1, 9, 1, -1).produce_as(1, 1, 9, 0, 1).fires(&["older-epoch"]);
        let mut story = story();
        story.produce_as(1, 1, 9, 0, 0).replicate(1, 2).produce_as(1, 1, 9, 1, 0).crash(1).elect(2, &[2]);
        story.produce_as(2, 1, 9, 0, 1).quiet();
    }
}
