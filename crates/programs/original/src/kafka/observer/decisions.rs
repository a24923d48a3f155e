//! Completes the events of polls with the decisions that log lines, responses and markers have shown.

use plan::OFFSETS_TOPIC;
use sorted::{Map, Set};
use trace::{BrokerList, EventKind, Name, Partition, broker_name};

use super::observed::{NodeEvents, ObservedState};

#[derive(Default)]
struct Registration {
    /// Whether the broker's current process has been reported as unfenced, and not as fenced since.
    is_unfenced: bool,
    /// Whether that process has ever been reported as unfenced.
    has_joined: bool,
    /// Whether most other brokers listed the broker, when they last had a majority.
    is_listed: bool,
}

#[derive(Default)]
pub struct Decisions {
    is_kraft: bool,
    /// The last ISR of each partition.
    isrs: Map<Partition, BrokerList>,
    /// The leader epochs that a KRaft controller has logged as unclean.
    pub unclean_epochs: Set<(Partition, i32)>,
    registrations: Map<i32, Registration>,
    /// The generation of each classic group.
    pub generations: Map<Name, i32>,
    /// The commits in open transactions, by producer id.
    pub staged: Map<i64, Vec<EventKind>>,
    /// The number of commits so far. A poll that a commit has overtaken is stale.
    pub commit_count: u64,
}

impl Decisions {
    pub fn new(is_kraft: bool) -> Decisions {
        Decisions { is_kraft, ..Decisions::default() }
    }

    pub fn on_started(&mut self, broker: i32) {
        let registration = self.registrations.entry(broker).or_default();
        (registration.is_unfenced, registration.has_joined) = (false, false);
    }

    /// Fills in an event, and returns those that follow from it.
    pub fn complete(&mut self, kind: &mut EventKind, observed: &mut ObservedState) -> Vec<EventKind> {
        match kind {
            EventKind::PartitionCreated { partition, .. } => _ = self.isrs.remove(partition),
            EventKind::LeadershipDecided { partition, leader, leader_epoch, isr, unclean, .. } => {
                let before = self.isrs.insert(*partition, *isr);
                // With KRaft, an eligible leader replica is outside the ISR too (KIP-966).
                *unclean = match self.is_kraft {
                    true => self.unclean_epochs.remove(&(*partition, *leader_epoch)),
                    false => *leader > 0 && before.is_some_and(|before| !before.contains(*leader)),
                };
            }
            EventKind::GroupStateChanged { group, generation, .. } => {
                *generation = self.generations.get(group).copied().unwrap_or(0);
            }
            EventKind::OffsetCommitted { group, partition, offset, .. } => {
                self.commit_count += 1;
                observed.note_commit(*group, *partition, *offset);
            }
            EventKind::TransactionMarked { partition, producer_id, committed, .. }
                if partition.topic.as_str() == OFFSETS_TOPIC =>
            {
                return self.staged.remove(producer_id).filter(|_| *committed).unwrap_or_default();
            }
            _ => {}
        }
        Vec::new()
    }

    /// Reports the brokers that have been fenced or unfenced. A new process is unfenced once it lists itself. After that
    /// most of the others decide, since an isolated broker's metadata is stale.
    pub fn update_registrations(&mut self, observed: &ObservedState) -> NodeEvents {
        let mut events = Vec::new();
        for (broker, lists_itself, votes) in observed.broker_listings() {
            let known = self.registrations.entry(broker).or_default();
            let is_listed =
                votes.filter(|votes| self.is_kraft && *votes != 0).map_or(known.is_listed, |votes| votes > 0);
            if std::mem::replace(&mut known.is_listed, is_listed) && !is_listed {
                known.is_unfenced = false;
                events.push((broker_name(broker), EventKind::BrokerFenced { broker, broker_epoch: 0 }));
            }
            if lists_itself && !known.is_unfenced && (is_listed || !known.has_joined) {
                (known.is_unfenced, known.has_joined) = (true, true);
                events.push((broker_name(broker), EventKind::BrokerUnfenced { broker, broker_epoch: 0 }));
            }
        }
        events
    }
}

#[cfg(test)]
mod tests {
    use super::super::observed::tests::metadata_response;
    use super::*;

    /// Whether the elections of brokers 1, 2 and 3 are unclean, if each leaves only the leader in the ISR but the first.
    fn unclean_elections(mut decisions: Decisions) -> Vec<bool> {
        let mut observed = ObservedState::new(decisions.is_kraft);
        let responses =
            [metadata_response(1, 0, &[1, 2]), metadata_response(2, 1, &[2]), metadata_response(3, 2, &[3])];
        let mut flags = Vec::new();
        for response in responses {
            for (_, mut kind) in observed.on_cluster_metadata(1, response) {
                decisions.complete(&mut kind, &mut observed);
                if let EventKind::LeadershipDecided { unclean, .. } = kind {
                    flags.push(unclean);
                }
            }
        }
        flags
    }

    #[test]
    fn a_leader_from_outside_the_isr_is_unclean_but_with_kraft_only_if_the_controller_says_so() {
        assert_eq!(unclean_elections(Decisions::new(false)), [false, false, true]);
        assert_eq!(unclean_elections(Decisions::new(true)), [false; 3]);
        let unclean_epochs = [(Partition::new("orders", 0), 2)].into_iter().collect();
        assert_eq!(unclean_elections(Decisions { unclean_epochs, ..Decisions::new(true) }), [false, false, true]);
    }

    #[test]
    fn a_broker_is_fenced_when_most_others_stop_listing_it() {
        let (mut decisions, mut observed) = (Decisions::new(true), ObservedState::new(true));
        let mut poll = |broker, listed| {
            let mut response = metadata_response(1, 0, &[1]);
            response.brokers.truncate(listed);
            observed.on_cluster_metadata(broker, response);
            decisions.update_registrations(&observed).into_iter().map(|(_, kind)| kind).collect::<Vec<_>>()
        };
        // A new broker does not wait for the next polls of the others.
        assert_eq!([poll(1, 1).len(), poll(2, 2).len(), poll(3, 3).len()], [1, 1, 1]);
        assert_eq!([poll(1, 3).len(), poll(2, 3).len(), poll(1, 2).len()], [0; 3]);
        assert_eq!(poll(2, 2), [EventKind::BrokerFenced { broker: 3, broker_epoch: 0 }]);
        assert_eq!(poll(1, 3), []);
        assert_eq!(poll(2, 3), [EventKind::BrokerUnfenced { broker: 3, broker_epoch: 0 }]);
    }

    #[test]
    fn staged_offsets_are_committed_only_by_a_commit_marker() {
        let (mut decisions, mut observed) = (Decisions::new(true), ObservedState::new(true));
        for committed in [false, true] {
            decisions.staged.insert(7, vec![EventKind::RunEnded]);
            let partition = Partition::new(OFFSETS_TOPIC, 0);
            let mut marker =
                EventKind::TransactionMarked { partition, offset: 1, producer_id: 7, producer_epoch: 0, committed };
            assert_eq!(decisions.complete(&mut marker, &mut observed).len(), usize::from(committed));
            assert!(decisions.staged.is_empty());
        }
    }
}
