//! Remedies for the settings of producers and consumers.

use deployment::kafka::{Client, Cluster, Topic};
use outcome::remedies::kafka::{self as safe, ALL_ACKS, EARLIEST_OFFSET, UNLIMITED_RETRIES};
use plan::ClientLibrary;
use plan::Scope::{Consumer, Producer};

use super::draft::Draft;
use super::metrics::of_client;
use super::rollout::{self, BOOTSTRAP};
use super::{Context, min_isr};
use crate::Rollout;
use crate::kafka::effective::{self, MIN_ISR, client_setting, number};
use crate::kafka::text::{duration, names};
use crate::subject::Remedy;

pub(super) fn acks(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let producer = context.client(Producer);
    let acks = Some(client_setting(&producer, Producer, "acks")).filter(|acks| acks.value != "all")?;
    Draft::new(context, "acks", &acks.origin).set_on_client(context, Producer, ALL_ACKS.0, ALL_ACKS.1).finish(
        wait_for_replicas(context, &producer),
        format!("With acks={}, {} takes a record as stored before a follower has it", acks.value, producer.name),
        "kafka.server:type=ReplicaFetcherManager,name=MaxLag,clientId=Replica above 0: those records have one copy",
    )
}

/// The rollout of `acks=all` and of idempotence. Java's producer turns on each of them with the other.
fn wait_for_replicas(context: &Context<'_>, producer: &Client) -> Rollout {
    let is_written = |topic: &&Topic| producer.topics.is_empty() || producer.topics.contains(&topic.name);
    let is_tight = |topic: &&Topic| min_isr::without_spare_replica(context.cluster, topic).is_some();
    let tight: Vec<&Topic> = context.all_topics().filter(is_written).filter(is_tight).collect();
    let is_raised = client_setting(producer, Producer, "acks").value != "all";
    let replicas = (is_raised && !tight.is_empty()).then(|| {
        format!(
            "Give {} more replicas than {MIN_ISR}, with `kafka-reassign-partitions` or a lower value: with acks=all, \
             writes fail while fewer replicas are in sync.",
            names(&tight)
        )
    });
    rollout::deploy_after(replicas.into_iter().chain(allow_idempotence(context.cluster)))
}

/// Since Kafka 2.8, the right to write to a topic includes idempotent writes (KIP-679).
fn allow_idempotence(cluster: &Cluster) -> Option<String> {
    (!effective::is_at_least(cluster, [2, 8])).then(|| {
        format!(
            "If the cluster has ACLs, allow idempotent writes with `kafka-acls {BOOTSTRAP} --add --allow-principal \
             User:NAME --operation IdempotentWrite --cluster`."
        )
    })
}

pub(super) fn retries(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    /// With the default backoff, fewer retries end within a few seconds.
    const FEW_RETRIES: i64 = 10;
    let producer = context.client(Producer);
    let retries = Some(number(client_setting(&producer, Producer, "retries"))).filter(|it| it.value < FEW_RETRIES)?;
    Draft::new(context, "retries", &retries.origin)
        .set_on_client(context, Producer, UNLIMITED_RETRIES.0, UNLIMITED_RETRIES.1)
        .caveat("delivery.timeout.ms then limits the retries. Without idempotence, a retry can store a record twice.")
        .finish(
            // Java's producer turns idempotence on once it may retry.
            rollout::deploy_after(allow_idempotence(context.cluster).filter(|_| retries.value == 0)),
            format!("With retries={}, writes of {} fail during a change of leader", retries.value, producer.name),
            of_client(
                &producer,
                "kafka.producer:type=producer-metrics,client-id=* record-error-rate above 0",
                "delivery reports of librdkafka with an error",
            ),
        )
}

pub(super) fn idempotence(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let producer = context.client(Producer);
    let idempotence = Some(effective::idempotence(&producer)).filter(|is_on| !is_on.value)?;
    let mut draft = Draft::new(context, "idempotence", &idempotence.origin);
    for (name, value) in safe::idempotence(|name| producer.settings.value(name).map(str::to_owned)) {
        draft = draft.set_on_client(context, Producer, name, value);
    }
    draft.finish(
        wait_for_replicas(context, &producer),
        format!("The producer {} is not idempotent, so a retry stores a record twice", producer.name),
        of_client(
            &producer,
            "kafka.producer:type=producer-metrics,client-id=* record-retry-rate above 0",
            "txretries in librdkafka's statistics rises",
        ),
    )
}

pub(super) fn poll_interval(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const INTERVAL: &str = "max.poll.interval.ms";
    const RECORDS: &str = "max.poll.records";
    /// The time for each record after the change, in milliseconds.
    const TARGET: i64 = 6000;
    let consumer = context.client(Consumer);
    let [interval, records] = [INTERVAL, RECORDS].map(|name| number(client_setting(&consumer, Consumer, name)));
    // librdkafka returns one record from each poll.
    let batch = if consumer.library.value == ClientLibrary::Librdkafka { 1 } else { records.value.max(1) };
    let per_record = Some(interval.value / batch).filter(|time| *time < TARGET)?;
    let cause = if interval.origin.location().is_some() { &interval.origin } else { &records.origin };
    let mut draft = Draft::new(context, "poll-interval", cause);
    let fitting = (interval.value / TARGET).max(1);
    if fitting < batch {
        draft = draft.set_on_client(context, Consumer, RECORDS, fitting);
    }
    if interval.value < TARGET {
        draft = draft.set_on_client(context, Consumer, INTERVAL, 300_000);
    }
    let half = interval.value / 2;
    draft.finish(
        Rollout::InPlace,
        format!("{} is removed from its group if a record takes more than {}", consumer.name, duration(per_record)),
        of_client(
            &consumer,
            &format!("kafka.consumer:type=consumer-metrics,client-id=* time-between-poll-max above {half}"),
            "rebalance_cnt in librdkafka's statistics rises",
        ),
    )
}

pub(super) fn offset_reset(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const NAME: &str = EARLIEST_OFFSET.0;
    let consumer = context.client(Consumer);
    let reset = Some(client_setting(&consumer, Consumer, NAME)).filter(|reset| reset.value == "latest")?;
    let tool = format!("kafka-consumer-groups {BOOTSTRAP} --group GROUP");
    let steps = [
        format!("Check that `{tool} --describe` shows a current offset for each partition."),
        format!(
            "If a partition has none and its old records must not be processed, stop the consumers and run `{tool} \
             --reset-offsets --topic TOPIC:PARTITION --to-latest --execute`."
        ),
    ];
    Draft::new(context, "offset-reset", &reset.origin)
        .set_on_client(context, Consumer, NAME, EARLIEST_OFFSET.1)
        .caveat("A group without valid offsets then reads the topic from its beginning.")
        .finish(
            rollout::deploy_after(steps),
            format!("With {NAME}=latest, {} skips all unread records when it has no valid offset", consumer.name),
            of_client(
                &consumer,
                "kafka.consumer:type=consumer-fetch-manager-metrics,client-id=* records-lag-max falls to 0 at once",
                "consumer_lag in librdkafka's statistics falls to 0 at once",
            ),
        )
}

pub(super) fn commit_mode(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const NAME: &str = "enable.auto.commit";
    let consumer = context.client(Consumer);
    let automatic = Some(client_setting(&consumer, Consumer, NAME)).filter(|entry| entry.value == "true")?;
    let commit = "Make the application commit after it has processed the records, as with `commitSync()`, unless its \
                  framework does so, like Spring's listener container. Otherwise the group never commits again.";
    let consumed = of_client(
        &consumer,
        "kafka.consumer:type=consumer-fetch-manager-metrics,client-id=* records-consumed-total",
        "rxmsgs in librdkafka's statistics",
    );
    Draft::new(context, "auto-commit", &automatic.origin).set_on_client(context, Consumer, NAME, false).finish(
        rollout::deploy_after([commit.to_owned()]),
        format!("With auto commit, {} can commit records that it has not processed", consumer.name),
        format!("{consumed} above the application's count of processed records"),
    )
}
