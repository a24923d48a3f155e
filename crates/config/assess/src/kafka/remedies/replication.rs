//! Remedies for the number of replicas of topics, of consumer offsets and of the transaction log.

use deployment::kafka::Cluster;
use plan::Scope;

use super::draft::Draft;
use super::settings::{Target, with_same_replication};
use super::{Context, REPLICAS, SAFE_MIN_ISR, rollout};
use crate::Rollout;
use crate::kafka::effective::{
    self, InternalTopic, MIN_ISR, OFFSETS, TRANSACTION_MIN_ISR, TRANSACTIONS, inherits_replication,
    internal_replication,
};
use crate::kafka::text::{count, names};
use crate::subject::Remedy;

fn replicas_metric(topic: &str) -> String {
    format!("kafka.cluster:type=Partition,name=ReplicasCount,topic={topic},partition=* below {REPLICAS} on the leader")
}

pub(super) fn few_replicas(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let (replication, target) = (&context.topic.replication, context.brokers().min(REPLICAS));
    if replication.value >= target {
        return None;
    }
    let topics = with_same_replication(context.cluster, context.topics());
    let verb = if topics.len() == 1 { "has" } else { "have" };
    let (draft, steps) = replicate_row(Draft::new(context, "topic-replication", &replication.origin), context, target);
    draft.finish(
        rollout::deploy_after(steps),
        format!("{} {verb} only {}", names(&topics), count(replication.value, "replica")),
        replicas_metric(&topics[0].name),
    )
}

/// Gives the row's topics more replicas. Returns the steps that do so for existing topics too.
pub(super) fn replicate_row<'a>(draft: Draft<'a>, context: &Context<'a>, replicas: u32) -> (Draft<'a>, Vec<String>) {
    let cluster = context.cluster;
    let mut row = context.topics();
    row.retain(|topic| topic.replication.value < replicas);
    let topics = with_same_replication(cluster, row);
    let subject = match topics.iter().any(|topic| inherits_replication(cluster, topic)) {
        true => format!("all topics with fewer than {replicas} replicas"),
        false => names(&topics),
    };
    (draft.for_topics(&topics).set_replication(&topics, replicas), rollout::add_replicas(cluster, &subject, replicas))
}

/// In place, because no topic with too many replicas exists yet.
pub(super) fn replicas_above_brokers(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let (replication, brokers) = (&context.topic.replication, context.brokers());
    if replication.value <= brokers {
        return None;
    }
    let topics = with_same_replication(context.cluster, context.topics());
    let (names, replicas) = (names(&topics), replication.value);
    Draft::new(context, "replication-above-brokers", &replication.origin)
        .for_topics(&topics)
        .set_replication(&topics, brokers)
        .finish(
            Rollout::InPlace,
            format!("{names} cannot be created with {replicas} replicas on {}", count(brokers, "broker")),
            "kafka.network:type=RequestMetrics,name=ErrorsPerSec,request=CreateTopics,error=INVALID_REPLICATION_FACTOR \
             above 0",
        )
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
    if replication.value >= target.into() {
        return None;
    }
    replicate_internal(Draft::new(context, rule, &replication.origin), internal, target).finish(
        rollout::deploy_after(rollout::add_replicas(context.cluster, internal.name, target)),
        format!("{subject} only {}", count(replication.value, "replica")),
        replicas_metric(internal.name),
    )
}

/// Raises the replicas of an internal topic in the brokers' setting, and in the topic too if a file describes it. With
/// three replicas, the transaction log gets its minimum ISR.
pub(super) fn replicate_internal<'a>(mut draft: Draft<'a>, internal: &InternalTopic, replicas: u32) -> Draft<'a> {
    let cluster = draft.cluster;
    let described = cluster.topics.iter().find(|topic| topic.name == internal.name);
    if let Some(topic) = described.filter(|topic| topic.replication.value < replicas) {
        draft = draft.set_replication(&with_same_replication(cluster, vec![topic]), replicas);
    }
    draft = draft.set_on_brokers(internal.setting, Target::AtLeast(replicas.into()));
    let is_transaction_log = internal.name == TRANSACTIONS.name;
    if !is_transaction_log || replicas < REPLICAS || effective::transaction_min_isr(cluster).value >= SAFE_MIN_ISR {
        return draft;
    }
    draft = draft.set_on_brokers(TRANSACTION_MIN_ISR, Target::AtLeast(SAFE_MIN_ISR));
    if let Some(topic) = described.filter(|topic| topic.settings.get(MIN_ISR).is_some()) {
        return draft.set_on_topics(&[topic], MIN_ISR, Target::AtLeast(SAFE_MIN_ISR));
    }
    let command = rollout::alter_topic(cluster, internal.name, MIN_ISR, &SAFE_MIN_ISR.to_string());
    draft.after_deploying([format!("If {} exists, it keeps its minimum ISR: run `{command}`.", internal.name)])
}

pub(super) fn offsets_replicas_above_brokers(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    internal_replicas_above_brokers(context, "offsets-replication-above-brokers", "consumer group", &OFFSETS)
}

pub(super) fn transaction_replicas_above_brokers(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    has_transactions(context)?;
    internal_replicas_above_brokers(context, "transaction-log-replication-above-brokers", "transaction", &TRANSACTIONS)
}

/// In place, because the brokers create the topic as soon as they can.
fn internal_replicas_above_brokers(
    context: &Context<'_>,
    rule: &'static str,
    user: &str,
    internal: &InternalTopic,
) -> Option<Remedy<Cluster>> {
    let cluster = context.cluster;
    let (replication, brokers) = (internal_replication(cluster, internal), context.brokers());
    if replication.value <= brokers.into() {
        return None;
    }
    let described = cluster.topics.iter().filter(|topic| topic.name == internal.name).collect();
    let mut draft = Draft::new(context, rule, &replication.origin)
        .set_replication(&with_same_replication(cluster, described), brokers)
        .set_on_brokers(internal.setting, Target::AtMost(brokers.into()))
        .caveat(format!("With {} brokers, this change is not needed.", replication.value));
    if internal.name == TRANSACTIONS.name {
        draft = draft.set_on_brokers(TRANSACTION_MIN_ISR, Target::AtMost((brokers - 1).max(1).into()));
    } else if internal_replication(cluster, &TRANSACTIONS).value > brokers.into() {
        draft = draft.caveat(format!("Transactions do not work either, unless {} is lowered.", TRANSACTIONS.setting));
    }
    let (name, replicas, brokers) = (internal.name, replication.value, count(brokers, "broker"));
    draft.finish(
        Rollout::InPlace,
        format!("{name} cannot be created with {replicas} replicas on {brokers}, so no {user} works"),
        "kafka.network:type=RequestMetrics,name=ErrorsPerSec,request=FindCoordinator,error=COORDINATOR_NOT_AVAILABLE \
         above 0 for minutes",
    )
}

fn has_transactions(context: &Context<'_>) -> Option<()> {
    effective::is_transactional(&context.client(Scope::Producer)).then_some(())
}
