//! Remedies for the settings of producers and consumers.

use deployment::kafka::Cluster;
use scenario::ClientLibrary;
use scenario::Scope::{Consumer, Producer};

use super::Context;
use super::draft::Draft;
use crate::kafka::effective::{self, client_setting, number};
use crate::kafka::text::duration;
use crate::subject::Remedy;

const MAX_IN_FLIGHT: &str = "max.in.flight.requests.per.connection";

pub(super) fn acks(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let producer = context.client(Producer);
    let acks = Some(client_setting(&producer, Producer, "acks")).filter(|acks| acks.value != "all")?;
    Draft::new(context, "acks", &acks.origin).set_on_client(context, Producer, "acks", "all").finish(
        format!("With acks={}, {} takes a record as stored before a follower has it", acks.value, producer.name),
        "kafka.server:type=ReplicaFetcherManager,name=MaxLag,clientId=Replica above 0: those records have one copy",
    )
}

pub(super) fn retries(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    /// With the default backoff, fewer retries end within a few seconds.
    const FEW_RETRIES: i64 = 10;
    let producer = context.client(Producer);
    let retries = Some(number(client_setting(&producer, Producer, "retries"))).filter(|it| it.value < FEW_RETRIES)?;
    Draft::new(context, "retries", &retries.origin)
        .set_on_client(context, Producer, "retries", i32::MAX)
        .caveat("delivery.timeout.ms then limits the retries. Without idempotence, a retry can store a record twice.")
        .finish(
            format!("With retries={}, writes of {} fail during a change of leader", retries.value, producer.name),
            "kafka.producer:type=producer-metrics,client-id=* record-error-rate above 0",
        )
}

pub(super) fn idempotence(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let producer = context.client(Producer);
    let idempotence = Some(effective::idempotence(&producer)).filter(|is_on| !is_on.value)?;
    let given = |name| producer.settings.get(name).cloned();
    let conflicts = [
        ("acks", "all".to_owned(), given("acks").is_some_and(|acks| acks.value != "all")),
        ("retries", i32::MAX.to_string(), given("retries").is_some_and(|retries| retries.value == "0")),
        (MAX_IN_FLIGHT, "5".to_owned(), given(MAX_IN_FLIGHT).is_some_and(|requests| number(requests).value > 5)),
    ];
    let mut draft = Draft::new(context, "idempotence", &idempotence.origin);
    draft = draft.set_on_client(context, Producer, "enable.idempotence", true);
    for (name, value, _) in conflicts.into_iter().filter(|(.., is_conflict)| *is_conflict) {
        draft = draft.set_on_client(context, Producer, name, value);
    }
    let metric = match producer.library.value {
        ClientLibrary::Librdkafka => "txretries in librdkafka's statistics rises",
        _ => "kafka.producer:type=producer-metrics,client-id=* record-retry-rate above 0",
    };
    draft.finish(format!("The producer {} is not idempotent, so a retry stores a record twice", producer.name), metric)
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
    draft.finish(
        format!("{} is removed from its group if a record takes more than {}", consumer.name, duration(per_record)),
        format!("kafka.consumer:type=consumer-metrics,client-id=* time-between-poll-max above {}", interval.value / 2),
    )
}

pub(super) fn offset_reset(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const NAME: &str = "auto.offset.reset";
    let consumer = context.client(Consumer);
    let reset = Some(client_setting(&consumer, Consumer, NAME)).filter(|reset| reset.value == "latest")?;
    Draft::new(context, "offset-reset", &reset.origin)
        .set_on_client(context, Consumer, NAME, "earliest")
        .caveat("A group without valid offsets then reads the topic from its beginning.")
        .finish(
            format!("With {NAME}=latest, {} skips all unread records when it has no valid offset", consumer.name),
            "kafka.consumer:type=consumer-fetch-manager-metrics,client-id=* records-lag-max falls to 0 at once",
        )
}

pub(super) fn commit_mode(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const NAME: &str = "enable.auto.commit";
    let consumer = context.client(Consumer);
    let automatic = Some(client_setting(&consumer, Consumer, NAME)).filter(|entry| entry.value == "true")?;
    Draft::new(context, "auto-commit", &automatic.origin)
        .set_on_client(context, Consumer, NAME, false)
        .caveat("The application or its framework must then commit after it has processed the records.")
        .finish(
            format!("With auto commit, {} can commit records that it has not processed", consumer.name),
            "kafka.consumer:type=consumer-fetch-manager-metrics,client-id=* records-consumed-total above the \
             application's count of processed records",
        )
}
