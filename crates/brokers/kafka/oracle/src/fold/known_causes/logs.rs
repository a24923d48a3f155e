//! The causes in which a replica has the wrong log: `stray-log`, `new-disk-in-isr`, `reused-leader-epoch` and
//! `fetch-of-deleted-topic`. Only clusters with ZooKeeper have those, and all have `diverged-log`.

use std::ops::Range;

use plan::Effect;
use trace::{EventId, Partition, broker_id};

use super::Violation;
use crate::fold::{PartitionFold, World};

/// The end of a leadership that still lasts.
const UNBOUNDED: EventId = EventId(u64::MAX);

/// The times at which a broker led a partition with the wrong log. Their effects may be found only at the end of the run.
#[derive(Clone, Default, Debug)]
pub(crate) struct LogCauses {
    stray_leaders: Vec<(i32, Range<EventId>)>,
    /// The brokers that were elected with a new disk, each with the first such event.
    new_disk_elections: Vec<(i32, EventId)>,
}

impl PartitionFold {
    fn strays(&self) -> impl Iterator<Item = i32> {
        self.stray_logs.iter().chain(&self.late_replicas).copied()
    }

    /// Notes that `broker` begins to lead.
    pub(in crate::fold) fn note_leader(&mut self, broker: i32, event: EventId) {
        if self.strays().any(|stray| stray == broker) {
            self.causes.stray_leaders.push((broker, event..UNBOUNDED));
        }
        if self.new_disks_in_isr.contains(&broker) {
            self.new_disks_in_isr.retain(|it| *it != broker);
            self.causes.new_disk_elections.push((broker, event));
        }
    }

    /// Notes an append, which shows a stray replica that has led since before its topic was deleted.
    pub(in crate::fold) fn note_append_as_leader(&mut self, broker: i32, event: EventId) {
        let is_known = |(leader, events): &(i32, Range<EventId>)| *leader == broker && events.contains(&event);
        if self.strays().any(|stray| stray == broker) && !self.causes.stray_leaders.iter().any(is_known) {
            self.causes.stray_leaders.push((broker, event..UNBOUNDED));
        }
    }

    /// Notes that `broker` does not lead any more.
    pub(in crate::fold) fn note_resignation(&mut self, broker: Option<i32>, event: EventId) {
        for (_, events) in self.causes.stray_leaders.iter_mut().filter(|(leader, _)| Some(*leader) == broker) {
            events.end = events.end.min(event);
        }
    }

    /// Notes that the log of the replica on `broker` is gone.
    pub(in crate::fold) fn note_log_removal(&mut self, broker: Option<i32>, is_only_log: bool, event: EventId) {
        self.stray_logs.retain(|stray| Some(*stray) != broker || !is_only_log);
        self.late_replicas.retain(|stray| Some(*stray) != broker);
        self.note_resignation(broker, event);
    }
}

impl World {
    /// Whether the broker may still have the log of a deleted topic of this name, or has the replica only because of a
    /// late request.
    pub fn has_stray_log(&self, broker: trace::Name, partition: Partition) -> bool {
        self.partition(partition).is_some_and(|fold| fold.strays().any(|stray| Some(stray) == broker_id(broker)))
    }
}

impl Violation<'_> {
    pub(super) fn by_stray_log(&self) -> Option<String> {
        self.needed_partitions().filter(|_| !self.world.is_kraft).find_map(|fold| {
            let Some(broker) = self.responsible_stray(fold) else { return self.by_former_leader(fold) };
            Some(match fold.late_replicas.contains(&broker) {
                true => format!("broker {broker} has created a replica again that was deleted"),
                false => format!("broker {broker} kept the log of a deleted topic of this name"),
            })
        })
    }

    fn responsible_stray(&self, fold: &PartitionFold) -> Option<i32> {
        let mut leaders = fold.causes.stray_leaders.iter();
        let leader = leaders.find(|(_, events)| self.events().any(|event| events.contains(&event)));
        let reporter = fold.strays().find(|stray| Some(*stray) == broker_id(self.draft.reporter));
        let with_role = |stray: &i32| fold.replica(*stray).is_some_and(|replica| replica.role.epoch() >= 0);
        leader.map(|(broker, _)| *broker).or_else(|| match self.effect {
            Effect::Exit | Effect::Loss => reporter,
            Effect::History => None,
            Effect::IsrContents => fold.strays().find(|stray| fold.decided.is_some_and(|it| it.isr.contains(*stray))),
            // Another replica reports the difference between its log and a stray one that is in use.
            Effect::Logs if self.draft.kind.starts_with("diverged") => reporter.or(fold.strays().find(with_role)),
            Effect::Logs => reporter.or(fold.strays().find(|stray| Some(*stray) == self.broker())),
            _ => self.needed_replica(fold, &fold.strays().collect::<Vec<_>>()),
        })
    }

    /// A leader that missed its reassignment keeps the clients that it has.
    fn by_former_leader(&self, fold: &PartitionFold) -> Option<String> {
        let mut leaders = fold.replicas.iter().filter(|it| self.is_about_clients() && it.role.is_leader());
        let broker = leaders.find(|it| fold.was_moved_off(Some(it.broker)))?.broker;
        Some(format!("broker {broker} was unreachable when its replica was moved away, and still leads it"))
    }

    pub(super) fn by_new_disk(&self) -> Option<String> {
        let (fold, first_event) = (self.partition()?, self.events().min()?);
        let is_explained = |(_, elected): &&(i32, EventId)| {
            let next_term = fold.terms.iter().find(|term| term.event > *elected).map_or(UNBOUNDED, |term| term.event);
            let began_in_time = match self.effect {
                Effect::Loss => first_event <= *elected,
                _ => first_event < next_term,
            };
            began_in_time && *elected <= self.draft.event
        };
        let elected = fold.causes.new_disk_elections.iter().find(is_explained).map(|(broker, _)| *broker);
        // Oracles check an election before it is folded.
        let stored = fold.decided.map(|it| it.leader).filter(|leader| fold.new_disks_in_isr.contains(leader));
        Some(format!("broker {} stayed in the ISR while its disk was replaced", elected.or(stored)?))
    }

    /// Kafka's `ProducerAppendInfo.checkSequence` accepts any sequence number from an unknown producer, and
    /// `SubscriptionState.maybeCompleteValidation` never moves a position below the end of the epoch that the leader returns.
    pub(super) fn by_unclean_election(&self) -> Option<String> {
        let fold = self.partition()?;
        fold.unclean.filter(|election| *election <= self.draft.event)?;
        Some(format!("{} has had an unclean election", fold.partition))
    }

    /// The epochs show no divergence, so the follower does not truncate, and it cannot append a batch that begins below
    /// its log end offset.
    pub(super) fn by_reused_epoch(&self) -> Option<String> {
        self.needed_partitions().filter(|fold| fold.rewritten.is_some()).find_map(|fold| {
            let leader = fold.replica(fold.decided?.leader)?;
            let stuck = fold.replicas.iter().filter(|follower| {
                let (end, epoch) = (follower.log.end, follower.log.last().map(|batch| batch.epoch));
                leader
                    .log
                    .batches()
                    .iter()
                    .any(|it| it.base < end && end < it.end() && epoch.is_none_or(|own| own == it.epoch))
            });
            let broker = self.needed_replica(fold, &Vec::from_iter(stuck.map(|follower| follower.broker)))?;
            Some(format!(
                "the log of broker {broker} ends inside a batch that a restarted leader wrote in its old epoch"
            ))
        })
    }

    /// Before Kafka 3.1 a Fetch has no topic id, so one that is delayed across the recreation counts as replication
    /// (KIP-516).
    pub(super) fn by_fetch_of_deleted_topic(&self) -> Option<String> {
        let fold = self.partition()?;
        let decided = fold.decided.filter(|decided| decided.epoch == 0)?;
        let is_empty = |broker: i32| fold.replica(broker).is_none_or(|replica| replica.log.end == 0);
        let broker = fold.former_followers.iter().find(|it| decided.isr.contains(**it) && is_empty(**it))?;
        Some(format!("a Fetch of broker {broker} may have had an offset of the deleted topic of this name"))
    }
}
