//! Subscribes, assigns, seeks and closes. As in librdkafka, the partitions that are read are those that the application
//! assigns, which its rebalance callback does by default.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use ::client::OffsetReset;
use trace::Partition;

use super::RebalanceProtocol;
use super::commits::QueuedCommit;
use super::inner::{ConsumerEvent, ConsumerInner, Lifecycle, to_list};
use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use crate::simulated::topic_partition_list::{Offset, TopicPartitionList};

/// The time that a closing consumer waits for the response to LeaveGroup.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(5);

/// librdkafka's description and name for an error of the calls in this file.
fn error_texts(code: RDKafkaErrorCode) -> (&'static str, &'static str) {
    match code {
        RDKafkaErrorCode::UnknownGroup => ("Local: Unknown group", "_UNKNOWN_GROUP"),
        RDKafkaErrorCode::UnknownPartition => ("Local: Unknown partition", "_UNKNOWN_PARTITION"),
        RDKafkaErrorCode::State => ("Local: Erroneous state", "_STATE"),
        RDKafkaErrorCode::Conflict => ("Local: Conflicting use", "_CONFLICT"),
        _ => ("Local: Invalid argument or configuration", "_INVALID_ARG"),
    }
}

fn described(code: RDKafkaErrorCode) -> KafkaError {
    KafkaError::Subscription(error_texts(code).0.to_owned())
}

fn named(code: RDKafkaErrorCode) -> KafkaError {
    KafkaError::Subscription(error_texts(code).1.to_owned())
}

fn has_duplicates<T: Ord>(items: &[T]) -> bool {
    BTreeSet::from_iter(items).len() < items.len()
}

impl ConsumerInner {
    /// See [`Consumer::subscribe`](super::Consumer::subscribe).
    pub fn subscribe(&self, topics: &[&str]) -> KafkaResult<()> {
        if !self.has_group() {
            return Err(described(RDKafkaErrorCode::UnknownGroup));
        }
        let is_invalid = topics.is_empty() || topics.contains(&"") || has_duplicates(topics);
        if is_invalid || self.kafka.subscribe_matching(topics).is_err() {
            return Err(described(RDKafkaErrorCode::InvalidArgument));
        }
        self.subscribed.replace(topics.iter().map(|topic| (*topic).to_owned()).collect());
        Ok(())
    }

    /// See [`Consumer::unsubscribe`](super::Consumer::unsubscribe).
    pub fn unsubscribe(&self) {
        if !self.subscribed.take().is_empty() {
            self.kafka.begin_unsubscribe();
        }
    }

    /// See [`Consumer::assign`](super::Consumer::assign).
    pub fn assign(self: &Rc<Self>, list: &TopicPartitionList) -> KafkaResult<()> {
        self.check_assignment(list, RebalanceProtocol::Cooperative).map_err(described)?;
        self.remove_all();
        self.add(list);
        Ok(())
    }

    /// See [`Consumer::incremental_assign`](super::Consumer::incremental_assign).
    pub fn incremental_assign(&self, list: &TopicPartitionList) -> KafkaResult<()> {
        self.check_assignment(list, RebalanceProtocol::Eager).map_err(named)?;
        if list.partitions().into_iter().any(|partition| self.is_assigned(partition)) {
            return Err(named(RDKafkaErrorCode::Conflict));
        }
        self.add(list);
        Ok(())
    }

    /// See [`Consumer::incremental_unassign`](super::Consumer::incremental_unassign).
    pub fn incremental_unassign(self: &Rc<Self>, list: &TopicPartitionList) -> KafkaResult<()> {
        self.check_assignment(list, RebalanceProtocol::Eager).map_err(named)?;
        let partitions = list.partitions();
        if !partitions.iter().all(|partition| self.is_assigned(*partition)) {
            return Err(named(RDKafkaErrorCode::InvalidArgument));
        }
        self.remove(&partitions);
        Ok(())
    }

    fn check_assignment(&self, list: &TopicPartitionList, refused: RebalanceProtocol) -> Result<(), RDKafkaErrorCode> {
        if !self.has_group() {
            Err(RDKafkaErrorCode::UnknownGroup)
        } else if self.protocol() == refused && self.lifecycle.get() == Lifecycle::Open {
            Err(RDKafkaErrorCode::State)
        } else if has_duplicates(&list.partitions()) {
            Err(RDKafkaErrorCode::InvalidArgument)
        } else {
            Ok(())
        }
    }

    pub fn is_assigned(&self, partition: Partition) -> bool {
        self.offsets.borrow().get(partition).is_some()
    }

    fn add(&self, list: &TopicPartitionList) {
        let partitions = list.partitions();
        self.kafka.add_partitions(&partitions);
        for (partition, element) in partitions.into_iter().zip(list.elements()) {
            self.offsets.borrow_mut().assign(partition);
            self.move_to(partition, element.offset());
            if self.paused.borrow().contains(&partition) {
                self.kafka.pause(&[partition]);
            }
        }
    }

    fn remove(self: &Rc<Self>, partitions: &[Partition]) {
        let uncommitted = self.offsets.borrow_mut().unassign(partitions);
        self.auto_commit(uncommitted);
        self.kafka.remove_partitions(partitions);
        self.is_lost.set(false);
    }

    fn remove_all(self: &Rc<Self>) {
        let partitions = self.offsets.borrow().partitions();
        self.remove(&partitions);
    }

    /// Pauses or resumes partitions. A partition stays paused when it is revoked and assigned again.
    pub fn set_paused(&self, list: &TopicPartitionList, is_paused: bool) {
        let (partitions, mut paused) = (list.partitions(), self.paused.borrow_mut());
        if is_paused {
            paused.extend(&partitions);
            self.kafka.pause(&partitions);
        } else {
            paused.retain(|partition| !partitions.contains(partition));
            self.kafka.resume(&partitions);
        }
    }

    /// Seeks in a partition that is being fetched.
    pub fn seek(&self, partition: Partition, offset: Offset) -> Result<(), RDKafkaErrorCode> {
        self.offsets.borrow_mut().get_mut(partition)?.position = None;
        if self.kafka.is_initializing(partition) {
            return Err(RDKafkaErrorCode::State);
        }
        match offset {
            Offset::Stored => return Err(RDKafkaErrorCode::InvalidArgument),
            Offset::Invalid => self.kafka.seek_relative(partition, self.settings.offset_reset, 0),
            offset => self.move_to(partition, offset),
        }
        Ok(())
    }

    /// See [`Consumer::seek`](super::Consumer::seek).
    pub fn seek_and_report(&self, partition: Partition, offset: Offset, timeout: Duration) -> KafkaResult<()> {
        if offset.to_raw().is_none() {
            return Err(KafkaError::Seek("Local: Unrepresentable offset".to_owned()));
        }
        match self.seek(partition, offset) {
            Err(code) if code == RDKafkaErrorCode::UnknownPartition || !timeout.is_zero() => {
                Err(KafkaError::Seek(error_texts(code).0.to_owned()))
            }
            _ => Ok(()),
        }
    }

    fn move_to(&self, partition: Partition, offset: Offset) {
        match offset {
            Offset::Beginning => self.kafka.seek_relative(partition, OffsetReset::Earliest, 0),
            Offset::End => self.kafka.seek_relative(partition, OffsetReset::Latest, 0),
            Offset::OffsetTail(records) => self.kafka.seek_relative(partition, OffsetReset::Latest, records),
            Offset::Offset(offset) => self.kafka.seek(self.host.started(), partition, offset),
            Offset::Stored | Offset::Invalid => {}
        }
    }

    /// Called after the callback for an assignment. Partitions that the callback did not assign are not read.
    pub fn finish_assignment(&self, offered: &[Partition]) {
        let declined: Vec<_> = offered.iter().copied().filter(|partition| !self.is_assigned(*partition)).collect();
        self.kafka.remove_partitions(&declined);
    }

    /// Called after the callback for a revocation. The member rejoins or leaves once its commits have completed.
    pub fn finish_revocation(self: &Rc<Self>, revoked: &[Partition]) {
        self.remove(revoked);
        if self.lifecycle.get() == Lifecycle::Revoking {
            return self.leave();
        }
        self.queue_commit(QueuedCommit::Barrier(|inner| {
            if inner.lifecycle.get() == Lifecycle::Open {
                inner.kafka.resume_rebalance();
            }
        }));
    }

    /// Starts to close: the next polls revoke the partitions, and the consumer then leaves its group.
    pub fn begin_close(self: &Rc<Self>) {
        if self.lifecycle.get() != Lifecycle::Open {
            return;
        }
        // The service may have stopped in the middle of these records.
        self.current_records.take();
        self.kafka.suspend_rebalance();
        let partitions = self.offsets.borrow().partitions();
        if partitions.is_empty() || !self.kafka.owns_partitions() {
            return self.leave();
        }
        self.lifecycle.set(Lifecycle::Revoking);
        self.is_lost.set(self.is_assignment_lost());
        self.push_event(ConsumerEvent::Revoke(to_list(&partitions)));
    }

    fn leave(self: &Rc<Self>) {
        self.lifecycle.set(Lifecycle::Leaving);
        self.remove_all();
        self.queue_commit(QueuedCommit::Barrier(|inner| {
            let closing = inner.clone();
            inner.host.spawn("rdkafka close", async move {
                closing.kafka.unsubscribe(LEAVE_TIMEOUT).await;
                closing.lifecycle.set(Lifecycle::Closed);
            });
        }));
    }

    /// See [`Consumer::assignment_lost`](super::Consumer::assignment_lost).
    pub fn is_assignment_lost(&self) -> bool {
        self.is_lost.get() || (self.kafka.is_assignment_lost() && !self.offsets.borrow().partitions().is_empty())
    }

    /// See [`Consumer::rebalance_protocol`](super::Consumer::rebalance_protocol).
    pub fn protocol(&self) -> RebalanceProtocol {
        match self.kafka.group_metadata().and_then(|group| group.member) {
            Some(_) => self.settings.protocol,
            None => RebalanceProtocol::None,
        }
    }
}
