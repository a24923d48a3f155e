//! The kinds of protocol event of a Kafka cluster and its clients.

use super::profile::{
    self, COORDINATOR_FAILOVER, LEADER_FAILOVER, QUORUM_FAILOVER, REBALANCE, has_classic_groups, has_consumer_protocol,
    has_groups, has_transactions, is_kraft, is_replicated,
};
use crate::plan::events::Cause::{self, Traffic};
use crate::plan::events::Role::{Broker, Client, Controller, Machine, MetadataNode};
use crate::plan::events::{EventForm, count_if, event};
use crate::{Commit, Consumer, FaultType, Plan};

const BROKER_RESTART: Cause = Cause::Restart(profile::broker);

/// The kinds that `events(KIND)` counts. `sim` recognises them in `kafka/event_kinds.rs`.
#[rustfmt::skip] // one row per line
pub(super) static EVENTS: &[EventForm] = &[
    event("candidacy", MetadataNode, QUORUM_FAILOVER, |plan| count_if(has_quorum(plan), 3), "A controller began a pre-vote or an election, or a ZooKeeper member began to look for a leader."),
    event("vote", MetadataNode, QUORUM_FAILOVER, |plan| count_if(is_kraft(plan) && has_quorum(plan), 1), "KRaft: a controller granted its vote."),
    event("quorum-election", MetadataNode, QUORUM_FAILOVER, |plan| count_if(has_quorum(plan), 1), "A node became the leader of the metadata quorum or of the ensemble."),
    event("metadata-append", MetadataNode, Traffic, |plan| count_if(is_kraft(plan), 6), "KRaft: a controller appended to its metadata log."),
    event("metadata-flush", MetadataNode, Traffic, |plan| count_if(is_kraft(plan), 6), "KRaft: a controller synced its metadata log."),
    event("metadata-commit", MetadataNode, Traffic, |plan| count_if(is_kraft(plan), 6), "KRaft: a controller advanced the high watermark of its metadata log."),
    event("metadata-truncation", Machine, Cause::Split(profile::quorum_leader), |plan| count_if(is_kraft(plan) && has_quorum(plan), 1), "KRaft: a node truncated its metadata log."),
    event("snapshot", Machine, Traffic, |plan| count_if(profile::has_snapshots(plan), 3), "KRaft: a node wrote a metadata snapshot."),
    event("snapshot-load", Machine, Cause::AnyOf(&[BROKER_RESTART, Cause::Restart(profile::quorum_leader)]), |plan| count_if(profile::has_snapshots(plan), 1), "KRaft: a node loaded a metadata snapshot."),
    event("znode-change", MetadataNode, LEADER_FAILOVER, |plan| count_if(!is_kraft(plan) && is_replicated(plan), 8), "ZooKeeper: a znode was created, changed or deleted."),
    event("controller-election", Controller, Cause::Failover(profile::controller), |_| 1, "A node became the active controller."),
    event("registration", Broker, BROKER_RESTART, |_| 1, "A broker registered."),
    event("fencing", MetadataNode, Cause::Failover(profile::broker), |_| 1, "A broker was fenced, or a ZooKeeper session expired."),
    event("unfencing", MetadataNode, Cause::AnyOf(&[BROKER_RESTART, Cause::Failover(profile::broker)]), |plan| count_if(is_kraft(plan), 1), "KRaft: a broker was unfenced."),
    event("leader-election", Controller, LEADER_FAILOVER, per_partition, "The controller decided a partition's leader and ISR."),
    event("become-leader", Broker, LEADER_FAILOVER, |plan| per_partition(plan).min(2), "A replica became the leader of its partition."),
    event("become-follower", Broker, LEADER_FAILOVER, per_partition, "A replica began to follow a leader."),
    event("append", Broker, Traffic, per_record, "A leader appended a batch."),
    event("replication", Broker, Traffic, |plan| count_if(is_replicated(plan), per_record(plan)), "A follower appended a batch."),
    event("high-watermark", Broker, Traffic, per_record, "A leader advanced its high watermark."),
    event("produce-ack", Broker, Traffic, per_record, "A leader acknowledged a batch."),
    event("truncation", Broker, Cause::Split(profile::partition_leader), |plan| per_partition(plan).min(1), "A replica truncated its log."),
    event("isr-proposal", Broker, LEADER_FAILOVER, per_partition, "A leader proposed to shrink or expand an ISR."),
    event("isr-change", Machine, LEADER_FAILOVER, per_partition, "A proposed change of an ISR was stored."),
    event("log-recovery", Broker, Cause::AnyOf(&[BROKER_RESTART, Cause::Shutdown(profile::broker)]), |plan| partitions(plan).min(4), "A starting broker loaded the log of a partition."),
    event("log-cleaning", Broker, Traffic, |plan| count_if(has_compaction(plan), 2), "The cleaner compacted a log."),
    event("controlled-shutdown", MetadataNode, Cause::Shutdown(profile::broker), |plan| count_if(is_kraft(plan), 1), "KRaft: the controller began a broker's controlled shutdown."),
    event("logs-closed", Broker, Cause::Shutdown(profile::broker), |_| 1, "A broker that shuts down closed its logs."),
    event("reassignment", Controller, Cause::Fault(FaultType::Reassign), |_| 2, "The controller changed the replicas of a partition."),
    event("partition-creation", Controller, Cause::AnyOf(&[Cause::Fault(FaultType::AddPartitions), Cause::Fault(FaultType::DeleteTopic)]), |_| 1, "The controller created a partition."),
    event("topic-deletion", Controller, Cause::Fault(FaultType::DeleteTopic), |plan| count_if(is_kraft(plan), 1), "KRaft: the controller deleted a topic."),
    event("coordinator-load", Broker, COORDINATOR_FAILOVER, |plan| count_if(has_groups(plan), 1), "A coordinator loaded a partition of its internal topic."),
    event("rebalance-start", Broker, REBALANCE, |plan| count_if(has_groups(plan), 1), "A group began a rebalance: PreparingRebalance or Assigning."),
    event("generation", Broker, REBALANCE, |plan| count_if(has_classic_groups(plan), 1), "A classic group completed its join phase: CompletingRebalance."),
    event("rebalance-end", Broker, REBALANCE, |plan| count_if(has_groups(plan), 1), "A group became Stable."),
    event("member-join", Broker, REBALANCE, |plan| count_if(has_groups(plan), 1), "A coordinator added a member to a group."),
    event("member-sync", Broker, REBALANCE, |plan| count_if(has_classic_groups(plan), 2), "A coordinator accepted a member's SyncGroup."),
    event("member-leave", Broker, Cause::Failover(profile::member), |plan| count_if(has_groups(plan), 1), "A coordinator removed a member from a group."),
    event("target-assignment", Broker, REBALANCE, |plan| count_if(has_consumer_protocol(plan) || plan.has_share_groups(), 2), "A coordinator computed a member's target assignment (KIP-848)."),
    event("reconciliation", Broker, REBALANCE, |plan| count_if(has_consumer_protocol(plan) || plan.has_share_groups(), 3), "A coordinator moved a member towards its target assignment (KIP-848)."),
    event("offset-commit", Broker, Traffic, |plan| count_if(plan.consumers.iter().any(profile::commits), 2), "A coordinator stored an offset."),
    event("transaction-init", Broker, Cause::Restart(profile::transactional_client), |plan| count_if(has_transactions(plan), 1), "A transaction coordinator stored the state Empty, for InitProducerId."),
    event("transaction-ongoing", Broker, Traffic, per_transaction, "A transaction coordinator stored the state Ongoing."),
    event("transaction-offsets", Broker, Traffic, |plan| count_if(plan.consumers.iter().any(profile::is_exactly_once), 3), "A group coordinator stored the offsets of a transaction that is still open."),
    event("prepare-commit", Broker, Traffic, per_transaction, "A transaction coordinator stored the state PrepareCommit."),
    event("prepare-abort", Broker, Traffic, per_abort, "A transaction coordinator stored the state PrepareAbort."),
    event("complete-commit", Broker, Traffic, per_transaction, "A transaction coordinator stored the state CompleteCommit."),
    event("complete-abort", Broker, Traffic, per_abort, "A transaction coordinator stored the state CompleteAbort."),
    event("marker", Broker, Traffic, |plan| 2 * per_transaction(plan), "A leader appended a transaction marker."),
    event("share-load", Broker, LEADER_FAILOVER, |plan| count_if(plan.has_share_groups(), 1), "A leader loaded the state of a share group's partition."),
    event("share-acquire", Broker, Traffic, per_share_record, "A member of a share group acquired records."),
    event("share-settle", Broker, Traffic, per_share_record, "Records of a share group were accepted, released or rejected, or their lock expired."),
    event("share-state", Broker, Traffic, per_share_record, "A share coordinator stored the state of a partition."),
    event("send", Client, Traffic, |plan| count_if(has_own_producer(plan), 8), "A service passed a record to its producer."),
    event("ack", Client, Traffic, |plan| count_if(has_own_producer(plan), 8), "A producer reported a record as acknowledged."),
    event("poll", Client, Traffic, |plan| count_if(own_consumers(plan).next().is_some(), 8), "A consumer received a record."),
    event("process", Client, Traffic, |plan| count_if(own_consumers(plan).next().is_some(), 8), "A service processed a record."),
    event("commit-ack", Client, Traffic, |plan| count_if(own_consumers(plan).any(commits_itself), 2), "A consumer learned that its offset was committed."),
    event("assignment", Client, REBALANCE, |plan| count_if(has_own_member(plan), 2), "A member of a consumer group took its partitions."),
    event("revocation", Client, REBALANCE, |plan| count_if(has_own_member(plan), 1), "A member of a consumer group gave up or lost partitions."),
    event("transaction-end", Client, Traffic, |plan| count_if(profile::transactional_clients(plan).any(|(name, _)| plan.program(name).is_none()), 3), "A producer learned that its transaction was committed or aborted."),
];

fn has_quorum(plan: &Plan) -> bool {
    plan.quorum().nodes().count > 1
}

fn partitions(plan: &Plan) -> u64 {
    plan.topics().iter().map(|topic| u64::from(topic.partitions)).sum()
}

/// A failover concerns the partitions that one broker leads.
fn per_partition(plan: &Plan) -> u64 {
    count_if(is_replicated(plan), partitions(plan).div_ceil(plan.machines().brokers.into()).min(8))
}

fn per_record(plan: &Plan) -> u64 {
    count_if(plan.topics().iter().any(|topic| plan.has_writer(&topic.name)), 8)
}

fn per_share_record(plan: &Plan) -> u64 {
    count_if(plan.has_share_groups(), 4)
}

fn per_transaction(plan: &Plan) -> u64 {
    count_if(has_transactions(plan), 3)
}

fn per_abort(plan: &Plan) -> u64 {
    count_if(plan.producers.iter().filter_map(|it| it.transactions).any(|it| it.aborted.0 > 0), 1)
}

fn has_compaction(plan: &Plan) -> bool {
    let policy = |topic: &crate::Topic| topic.config.over_broker(&plan.machines().config).text("cleanup.policy");
    plan.topics().iter().filter_map(policy).any(|policy| policy.contains("compact"))
}

/// A program's client library emits no events.
fn has_own_producer(plan: &Plan) -> bool {
    plan.producers.iter().any(|producer| producer.program.is_none())
}

fn own_consumers(plan: &Plan) -> impl Iterator<Item = &Consumer> {
    plan.consumers.iter().filter(|consumer| consumer.program.is_none())
}

fn has_own_member(plan: &Plan) -> bool {
    own_consumers(plan).any(|consumer| consumer.group.is_some() && consumer.share_group().is_none())
}

/// Whether the consumer commits offsets outside transactions.
fn commits_itself(consumer: &Consumer) -> bool {
    profile::commits(consumer) && consumer.commit != Commit::None && !profile::is_exactly_once(consumer)
}
