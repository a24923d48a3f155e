//! Finds the acknowledged records that the log of a later leader lacks.
//!
//! An offset and a leader epoch identify a record (KIP-101), so logs and acknowledgements are kept as ranges. Retention and
//! compaction put no other record at an offset and do not move the log's end, so they are no loss.

use std::collections::{BTreeMap, VecDeque};

use state::ClusterState;
use trace::{Event, EventKind, Name, Partition};

use crate::control::api::Unchecked;
use crate::control::losses::{Loss, LossCheck, Losses, ORACLE};

/// The number of ranges that are kept of a log, and of the acknowledgements with one `acks`. A log that lacks an older range
/// also lacks the newer ones, so the limit can lower the count of a loss, and cannot hide it.
const MAX_RANGES: usize = 1024;

/// Consecutive offsets of one leader epoch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct EpochRange {
    epoch: i32,
    start: i64,
    end: i64,
}

/// The latest ranges, in the order of their arrival.
#[derive(Default)]
struct Ranges(VecDeque<EpochRange>);

impl Ranges {
    fn push(&mut self, range: EpochRange) {
        match self.0.back_mut() {
            Some(last) if (last.epoch, last.end) == (range.epoch, range.start) => last.end = range.end,
            _ => self.0.push_back(range),
        }
        if self.0.len() > MAX_RANGES {
            self.0.pop_front();
        }
    }

    fn epoch_at(&self, offset: i64) -> Option<i32> {
        self.0.iter().rfind(|range| (range.start..range.end).contains(&offset)).map(|range| range.epoch)
    }
}

/// One replica's log.
#[derive(Default)]
struct Log {
    ranges: Ranges,
    end: i64,
}

impl Log {
    fn set_end(&mut self, end: i64) {
        while self.ranges.0.pop_back_if(|range| range.start >= end).is_some() {}
        if let Some(last) = self.ranges.0.back_mut() {
            last.end = last.end.min(end);
        }
        self.end = end;
    }

    /// The offset from which the log lacks the records of `acked`; its end if the log lacks none.
    fn kept_end(&self, acked: EpochRange) -> i64 {
        let replaces = |it: &&EpochRange| it.epoch != acked.epoch && it.start < acked.end && acked.start < it.end;
        let replaced_from = self.ranges.0.iter().find(replaces).map_or(self.end, |range| range.start);
        replaced_from.clamp(acked.start, acked.end)
    }
}

#[derive(Default)]
struct PartitionHistory {
    logs: BTreeMap<Name, Log>,
    /// The acknowledged records that are not known to be lost, by the part of the signature that names their `acks`.
    acked: BTreeMap<&'static str, Ranges>,
    /// The highest epoch that a broker has led, and that broker.
    leader: Option<(i32, Name)>,
    /// Whether an unclean election has been decided since a leader's log was last checked.
    is_unclean: bool,
}

/// The check of a Kafka cluster.
#[derive(Default)]
pub(super) struct KafkaLosses {
    partitions: BTreeMap<Partition, PartitionHistory>,
}

impl LossCheck for KafkaLosses {
    fn observe(&mut self, event: &Event, cluster: &ClusterState, losses: &mut Losses) {
        match event.kind {
            EventKind::PartitionCreated { partition, .. } => _ = self.partitions.remove(&partition),
            EventKind::TopicDeleted { topic } => self.partitions.retain(|partition, _| partition.topic != topic),
            EventKind::ReplicaStopped { partition, deleted: true } if is_deleted(cluster, partition) => {
                self.partitions.remove(&partition);
            }
            EventKind::ReplicaStopped { partition, deleted: true } => _ = self.of(partition).logs.remove(&event.node),
            EventKind::LeadershipDecided { partition, unclean: true, .. } => self.of(partition).is_unclean = true,
            EventKind::LogLoaded { partition, log_end: end, .. } | EventKind::Truncated { partition, to: end, .. } => {
                self.log(partition, event.node).set_end(end);
            }
            EventKind::Appended { partition, base_offset: start, records, leader_epoch: epoch, .. } => {
                let log = self.log(partition, event.node);
                log.set_end(start);
                log.end = start + i64::from(records);
                log.ranges.push(EpochRange { epoch, start, end: log.end });
            }
            EventKind::BecameLeader { partition, leader_epoch, log_end, .. } => {
                self.log(partition, event.node).set_end(log_end);
                if !is_of_former_topic(cluster, partition, leader_epoch) {
                    self.of(partition).on_leader(partition, leader_epoch, event, losses);
                }
            }
            EventKind::ProduceAcked { partition, base_offset: start, records, leader_epoch: epoch, acks }
                if !is_of_former_topic(cluster, partition, epoch) =>
            {
                let range = EpochRange { epoch, start, end: start + i64::from(records) };
                let guarantee = if acks == -1 { "acked-all" } else { "acked-one" };
                self.of(partition).on_acked(partition, guarantee, range, event, losses);
            }
            _ => {}
        }
    }

    fn unreadable(&self, cluster: &ClusterState) -> Vec<Unchecked> {
        let is_up = |node: &Name| cluster.nodes.get(node).is_some_and(|state| state.up);
        let mut unreadable = Vec::new();
        for (partition, history) in &self.partitions {
            for (guarantee, acked) in &history.acked {
                let missing = |range: &EpochRange| {
                    let running = history.logs.iter().filter(|(node, _)| is_up(node));
                    range.end - running.map(|(_, log)| log.kept_end(*range)).max().unwrap_or(range.start)
                };
                let records = acked.0.iter().map(missing).sum::<i64>().unsigned_abs();
                if records > 0 {
                    let records = strings::counted(records, "acknowledged record");
                    let summary = format!("{partition}: no running broker has {records}");
                    unreadable.push(Unchecked { signature: format!("{ORACLE}/{guarantee}/unreadable"), summary });
                }
            }
        }
        unreadable
    }
}

impl KafkaLosses {
    fn of(&mut self, partition: Partition) -> &mut PartitionHistory {
        self.partitions.entry(partition).or_default()
    }

    fn log(&mut self, partition: Partition, broker: Name) -> &mut Log {
        self.of(partition).logs.entry(broker).or_default()
    }
}

fn is_deleted(cluster: &ClusterState, partition: Partition) -> bool {
    cluster.partitions.get(&partition).is_some_and(|state| state.deleted)
}

/// Whether a broker with stale metadata leads a topic that has been deleted, and perhaps created again.
fn is_of_former_topic(cluster: &ClusterState, partition: Partition, epoch: i32) -> bool {
    // No event has decided the leader of a partition from an earlier start with the same data.
    let decided = cluster.partitions.get(&partition).filter(|state| state.leader.is_some());
    is_deleted(cluster, partition) || decided.is_some_and(|state| state.leader_epoch < epoch)
}

impl PartitionHistory {
    /// Reports the acknowledged records that a new leader lacks.
    fn on_leader(&mut self, partition: Partition, epoch: i32, event: &Event, losses: &mut Losses) {
        let cause = match self.leader {
            Some((newest, _)) if epoch < newest => return,
            _ if self.is_unclean => "after-unclean-election",
            Some((_, former)) if former == event.node => "after-restart",
            _ => "after-election",
        };
        self.leader = Some((epoch, event.node));
        self.is_unclean = false;
        let log = &self.logs[&event.node];
        for (guarantee, acked) in &mut self.acked {
            let mut records = 0;
            acked.0.retain_mut(|range| {
                let kept_end = log.kept_end(*range);
                records += range.end.abs_diff(kept_end);
                range.end = kept_end;
                range.start < range.end
            });
            if records > 0 {
                let reason = format!("they were acknowledged, and {} leads epoch {epoch} without them", event.node);
                losses.add(event.at, loss(partition, guarantee, cause, records, reason));
            }
        }
    }

    /// Adds acknowledged records, or reports them if a later leader lacks them.
    fn on_acked(
        &mut self,
        partition: Partition,
        guarantee: &'static str,
        mut range: EpochRange,
        event: &Event,
        losses: &mut Losses,
    ) {
        losses.checks += 1;
        let successor = self.leader.filter(|(newest, _)| range.epoch < *newest);
        // A repeated batch of an idempotent producer is acknowledged in a later epoch than it was written in.
        if let Some(written) = self.logs.get(&event.node).and_then(|log| log.ranges.epoch_at(range.start)) {
            range.epoch = range.epoch.min(written);
        }
        if let Some((epoch, leader)) = successor
            && let Some(log) = self.logs.get(&leader)
            && log.kept_end(range) < range.end
        {
            let records = range.end.abs_diff(range.start);
            let reason = format!("{} acknowledged them while {leader} led epoch {epoch} without them", event.node);
            losses.add(event.at, loss(partition, guarantee, "by-deposed-leader", records, reason));
            return;
        }
        let acked = self.acked.entry(guarantee).or_default();
        let is_new = acked.0.back().is_none_or(|last| last.end <= range.start);
        if is_new || acked.epoch_at(range.start).is_none() {
            acked.push(range);
        }
    }
}

fn loss(partition: Partition, guarantee: &str, cause: &str, records: u64, reason: String) -> Loss {
    let signature = format!("{ORACLE}/{guarantee}/{cause}");
    Loss { signature, subject: partition.to_string(), records, reason, is_certain: true }
}

#[cfg(test)]
mod tests {
    use plan::System;

    use super::*;
    use crate::control::Allow;
    use crate::control::api::Verdict;
    use crate::control::losses::tests::Events;

    fn orders() -> Partition {
        Partition { topic: Name::new("orders"), index: 0 }
    }

    fn started() -> Events<KafkaLosses> {
        let mut events = Events::new(System::Kafka, KafkaLosses::default());
        events.lead(1, 0, 0);
        events
    }

    impl Events<KafkaLosses> {
        fn lead(&mut self, broker: i32, leader_epoch: i32, log_end: i64) -> &mut Self {
            let isr = trace::BrokerList::default();
            self.emit(
                broker,
                EventKind::BecameLeader { partition: orders(), leader_epoch, log_end, isr, partition_epoch: 0 },
            )
        }

        fn append(&mut self, broker: i32, leader_epoch: i32, base_offset: i64, records: u32) -> &mut Self {
            let appended = EventKind::Appended {
                partition: orders(),
                base_offset,
                producer_id: -1,
                records,
                leader_epoch,
                crc: 0,
                sequence: -1,
                producer_epoch: -1,
                leading: false,
            };
            self.emit(broker, appended)
        }

        fn produce(&mut self, broker: i32, leader_epoch: i32, base_offset: i64, records: u32) -> &mut Self {
            self.append(broker, leader_epoch, base_offset, records);
            self.emit(
                broker,
                EventKind::ProduceAcked { partition: orders(), base_offset, records, leader_epoch, acks: 1 },
            )
        }
    }

    #[test]
    fn records_that_only_a_crashed_leader_has_are_unchecked_until_its_successor_loses_them() {
        let mut events = started();
        events.produce(1, 0, 0, 2).append(2, 0, 0, 2).produce(1, 0, 2, 50);
        assert_eq!(events.findings(), [""; 0]);
        assert_eq!(events.crash(1).findings(), ["unchecked lost-write/acked-one/unreadable"]);
        assert_eq!(events.lead(2, 1, 2).lead(2, 2, 2).findings(), ["50 lost-write/acked-one/after-election"]);
    }

    #[test]
    fn records_that_a_deposed_leader_acknowledges_are_lost_although_its_successor_fills_their_offsets() {
        let mut events = started();
        events.lead(2, 1, 0).produce(2, 1, 0, 10).produce(1, 0, 0, 3).produce(1, 0, 3, 1);
        assert_eq!(events.findings(), ["4 lost-write/acked-one/by-deposed-leader"]);
    }

    #[test]
    fn records_in_whose_place_a_leader_has_a_longer_earlier_epoch_are_lost() {
        let mut events = started();
        events.append(1, 0, 0, 9).append(2, 0, 0, 2).lead(2, 1, 2).produce(2, 1, 2, 3).lead(1, 2, 9);
        assert_eq!(events.findings(), ["3 lost-write/acked-one/after-election"]);
    }

    #[test]
    fn retention_compaction_and_deletion_are_no_loss() {
        let mut events = started();
        events.produce(1, 0, 0, 10).lead(1, 1, 10).produce(1, 1, 10, 10).lead(1, 2, 20).produce(1, 2, 20, 10);
        // The new replica gets neither the first segments nor any record of epoch 1.
        assert_eq!(events.append(2, 0, 8, 1).append(2, 2, 29, 1).lead(2, 3, 30).findings(), [""; 0]);
        events.emit(1, EventKind::TopicDeleted { topic: orders().topic });
        assert_eq!(events.lead(3, 4, 0).findings(), [""; 0]);
    }

    #[test]
    fn a_long_history_keeps_few_ranges_and_its_loss_is_still_found() {
        let mut events = started();
        for batch in 0..5_000 {
            // A transaction's marker follows each batch.
            events.produce(1, 0, 2 * batch, 1).append(1, 0, 2 * batch + 1, 1);
        }
        let history = &events.check.partitions[&orders()];
        assert_eq!(
            (history.acked["acked-one"].0.len(), history.logs.values().map(|log| log.ranges.0.len()).sum()),
            (MAX_RANGES, 1)
        );
        assert_eq!(events.lead(2, 1, 0).findings(), ["1024 lost-write/acked-one/after-election"]);
    }

    fn any_loss(reason: u64) -> Loss {
        let signature = "lost-write/acked-one/after-election".to_owned();
        Loss { signature, subject: "orders/0".into(), records: 2, reason: reason.to_string(), is_certain: true }
    }

    fn report(losses: &Losses, entries: &[&str]) -> Result<Verdict, String> {
        let entries: Vec<String> = entries.iter().map(|entry| (*entry).to_owned()).collect();
        let mut verdict = Verdict::default();
        losses.report(System::Kafka, &Allow::default().with(System::Kafka, &entries)?, &mut verdict);
        Ok(verdict)
    }

    #[test]
    fn losses_beyond_the_limit_are_counted_and_not_kept() {
        let mut losses = Losses::default();
        (0..1000).for_each(|reason| losses.add(0, any_loss(reason)));
        assert_eq!(report(&losses, &[]).unwrap().violations.len(), 100);
        let allowed = report(&losses, &["lost-write/acked-one"]).unwrap();
        assert_eq!((allowed.violations.len(), allowed.allowed.values().sum::<u64>()), (0, 2000));
    }

    #[test]
    fn an_entry_covers_only_its_own_losses_and_an_unknown_one_is_refused() {
        let mut losses = Losses::default();
        losses.add(0, any_loss(0));
        assert_eq!(report(&losses, &["lost-write/acked-all"]).unwrap().violations.len(), 1);
        for entry in ["lost-write/acked-on", "lost-write/transient", "log-matching", ""] {
            assert!(report(&losses, &[entry]).is_err(), "{entry}");
        }
    }
}
