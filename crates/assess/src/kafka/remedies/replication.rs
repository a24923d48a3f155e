//! Remedies for the number of replicas of topics, of consumer offsets and of the transaction log.

use deployment::Sourced;
use deployment::kafka::{Cluster, Topic};
use scenario::Scope;

use super::draft::{Draft, is_set_by_remedy, names};
use super::{Context, REPLICAS};
use crate::kafka::effective::{self, InternalTopic, MIN_ISR, OFFSETS, TRANSACTIONS, internal_replication};
use crate::kafka::text::count;
use crate::subject::Remedy;

const TRANSACTION_MIN_ISR: &str = "transaction.state.log.min.isr";
const REASSIGNMENT: &str = "A topic that exists keeps its replicas: add to them with kafka-reassign-partitions.";
const AT_MIN_ISR: &str = "kafka.server:type=ReplicaManager,name=AtMinIsrPartitionCount above 0 while all brokers run";

fn replicas_metric(topic: &str) -> String {
    format!("kafka.cluster:type=Partition,name=ReplicasCount,topic={topic},partition=* below {REPLICAS} on the leader")
}

pub(super) fn few_replicas(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let (replication, target) = (&context.topic.replication, context.brokers().min(REPLICAS));
    if replication.value >= target {
        return None;
    }
    let topics = with_same_replication(context);
    let verb = if topics.len() == 1 { "has" } else { "have" };
    Draft::new(context, "topic-replication", &replication.origin)
        .subject(&topics[0].name)
        .set_replication(&topics, target)
        .caveat(REASSIGNMENT)
        .finish(
            format!("{} {verb} only {}", names(&topics), count(replication.value, "replica")),
            replicas_metric(&topics[0].name),
        )
}

pub(super) fn replicas_above_brokers(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let (replication, brokers) = (&context.topic.replication, context.brokers());
    if replication.value <= brokers {
        return None;
    }
    let topics = with_same_replication(context);
    let (names, replicas) = (names(&topics), replication.value);
    Draft::new(context, "replication-above-brokers", &replication.origin)
        .subject(&topics[0].name)
        .set_replication(&topics, brokers)
        .finish(
            format!("{names} cannot be created with {replicas} replicas on {}", count(brokers, "broker")),
            "kafka.network:type=RequestMetrics,name=ErrorsPerSec,request=CreateTopics,error=INVALID_REPLICATION_FACTOR \
             above 0",
        )
}

/// The row's topics, with all others that get their replication factor from the same line.
fn with_same_replication<'a>(context: &Context<'a>) -> Vec<&'a Topic> {
    let (row, is_same) = (context.topics(), |topic: &&Topic| topic.replication == context.topic.replication);
    if row.iter().all(is_same) { context.all_topics().filter(is_same).collect() } else { row }
}

pub(super) fn min_isr_not_below_replicas(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let values = effective::topic_values(context.cluster, context.topic, MIN_ISR).into_iter().map(effective::number);
    let Sourced { value: min_isr, origin, .. } = values.rev().max_by_key(|entry| entry.value)?;
    let replicas = i64::from(context.topic.replication.value);
    // With one replica and enough brokers, `few_replicas` proposes the same change.
    let is_unreplicated = replicas == 1 && min_isr == 2 && context.brokers() >= REPLICAS;
    if min_isr < replicas.max(2) || is_unreplicated {
        return None;
    }
    let mut draft = Draft::new(context, "min-isr-not-below-replication", &origin);
    if context.brokers() < REPLICAS {
        draft = grow_cluster(draft, context);
    } else if context.topic.replication.value < REPLICAS {
        let topics = with_same_replication(context);
        draft = draft.subject(&topics[0].name).set_replication(&topics, REPLICAS).caveat(REASSIGNMENT);
    }
    let highest = replicas.max(REPLICAS.into()) - 1;
    if min_isr > highest {
        draft = draft.set_for_row(context, (MIN_ISR, highest), (MIN_ISR, highest));
    }
    let replicas = count(replicas, "replica");
    draft.finish(format!("{MIN_ISR}={min_isr} with {replicas} leaves no replica that may be down"), AT_MIN_ISR)
}

/// Two brokers can have a second copy of each record, or tolerate a failure, but not both.
pub(super) fn few_brokers(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let first = effective::brokers(context.cluster).next().filter(|_| context.brokers() == 2)?;
    grow_cluster(Draft::new(context, "brokers", &first.origin), context)
        .finish("Two brokers cannot keep two copies of a record while one of them is down", AT_MIN_ISR)
}

/// Adds brokers, and gives all topics the replicas for which there were too few.
pub(super) fn grow_cluster<'a>(draft: Draft<'a>, context: &Context<'a>) -> Draft<'a> {
    let mut draft = super::nodes::add_brokers(draft, context);
    let topics: Vec<&Topic> = context.all_topics().filter(|topic| topic.replication.value < REPLICAS).collect();
    if !topics.is_empty() {
        draft = draft.set_replication(&topics, REPLICAS).caveat(REASSIGNMENT);
    }
    for internal in [OFFSETS, TRANSACTIONS] {
        if internal_replication(context.cluster, &internal).value < REPLICAS.into() {
            draft = set_internal_replication(draft, context, &internal, REPLICAS).caveat(REASSIGNMENT);
        }
    }
    draft
}

pub(super) fn few_offsets_replicas(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    few_internal_replicas(context, "offsets-replication", "Consumer offsets have", &OFFSETS)
}

pub(super) fn few_transaction_replicas(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    has_transactions(context)?;
    few_internal_replicas(context, "transaction-log-replication", "The transaction log has", &TRANSACTIONS)
}

fn few_internal_replicas(
    context: &Context<'_>,
    rule: &'static str,
    subject: &str,
    internal: &InternalTopic,
) -> Option<Remedy<Cluster>> {
    let (replication, target) = (internal_replication(context.cluster, internal), context.brokers().min(REPLICAS));
    if replication.value >= target.into() || is_set_by_remedy(&replication.origin) {
        return None;
    }
    let name = internal.name;
    set_internal_replication(Draft::new(context, rule, &replication.origin), context, internal, target)
        .caveat(format!("If {name} exists, it keeps its replicas: add to them with kafka-reassign-partitions."))
        .finish(format!("{subject} only {}", count(replication.value, "replica")), replicas_metric(name))
}

pub(super) fn offsets_replicas_above_brokers(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    internal_replicas_above_brokers(context, "offsets-replication-above-brokers", "consumer group", &OFFSETS)
}

pub(super) fn transaction_replicas_above_brokers(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    has_transactions(context)?;
    internal_replicas_above_brokers(context, "transaction-log-replication-above-brokers", "transaction", &TRANSACTIONS)
}

fn internal_replicas_above_brokers(
    context: &Context<'_>,
    rule: &'static str,
    user: &str,
    internal: &InternalTopic,
) -> Option<Remedy<Cluster>> {
    let (replication, brokers) = (internal_replication(context.cluster, internal), context.brokers());
    if replication.value <= brokers.into() {
        return None;
    }
    let mut draft =
        set_internal_replication(Draft::new(context, rule, &replication.origin), context, internal, brokers)
            .caveat(format!("With {} brokers, this change is not needed.", replication.value));
    if internal.name == TRANSACTIONS.name {
        if effective::lowest(context.cluster, TRANSACTION_MIN_ISR).value > brokers.into() {
            draft = draft.set_on_brokers(TRANSACTION_MIN_ISR, brokers);
        }
    } else if internal_replication(context.cluster, &TRANSACTIONS).value > brokers.into() {
        draft = draft.caveat(format!("Transactions do not work either, unless {} is lowered.", TRANSACTIONS.setting));
    }
    let (name, replicas, brokers) = (internal.name, replication.value, count(brokers, "broker"));
    draft.finish(
        format!("{name} cannot be created with {replicas} replicas on {brokers}, so no {user} works"),
        "kafka.network:type=RequestMetrics,name=ErrorsPerSec,request=FindCoordinator,error=COORDINATOR_NOT_AVAILABLE \
         above 0 for minutes",
    )
}

fn has_transactions(context: &Context<'_>) -> Option<()> {
    effective::is_transactional(&context.client(Scope::Producer)).then_some(())
}

/// Changes the brokers' setting, and the topic too if a file describes it.
pub(super) fn set_internal_replication<'a>(
    mut draft: Draft<'a>,
    context: &Context<'a>,
    internal: &InternalTopic,
    replicas: u32,
) -> Draft<'a> {
    if let Some(topic) = context.cluster.topics.iter().find(|topic| topic.name == internal.name) {
        draft = draft.set_replication(&[topic], replicas);
    }
    let differs = effective::lowest(context.cluster, internal.setting).value != i64::from(replicas);
    if differs { draft.set_on_brokers(internal.setting, replicas) } else { draft }
}
