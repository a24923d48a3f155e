//! Warns about topic settings that conflict with the replication factor or with a producer.

use plan::{ClientLibrary, Payload, Plan, Problem, Size, Topic};

use super::Warnings;

pub(super) fn check_min_insync(plan: &Plan, warnings: &mut Warnings<'_>) {
    for topic in plan.topics() {
        let min = topic.effective_config(plan.machines()).integer("min.insync.replicas");
        let replicas = i64::from(topic.replication);
        let writers =
            || plan.producers.iter().filter(|producer| producer.direct.is_none() && producer.topic == topic.name);
        let acks_of = |producer: &plan::Producer| producer.config.text("acks").unwrap_or_default();
        if min > replicas {
            let version = plan.machines().config.text("inter.broker.protocol.version").unwrap_or_default();
            let message = format!("min.insync.replicas {min} is above replication {replicas}: ");
            let message = match replicas {
                // Only since Kafka 3.7 is the setting capped at the number of replicas (KAFKA-15583).
                _ if !plan.machines().is_at_least(3, 7) => {
                    message + &format!("brokers of Kafka {version} refuse every write with acks=all")
                }
                1 => message + "brokers treat it as 1, so acks=all waits for the leader alone",
                _ => {
                    let meaning = "so writes with acks=all fail while any replica is not in sync";
                    message + &format!("brokers treat it as {replicas}, {meaning}")
                }
            };
            warnings.add(
                &min_insync_paths(topic),
                Problem::with_help(message, format!("{} is usual", recommended_min_insync(replicas))),
            );
        } else if min == replicas && replicas > 2 && writers().any(|producer| acks_of(producer) == "all") {
            let message = format!(
                "min.insync.replicas {min} is as high as replication: writes with acks=all fail while any replica is not in sync"
            );
            warnings.add(
                &min_insync_paths(topic),
                Problem::with_help(message, format!("{} is usual", recommended_min_insync(replicas))),
            );
        }
        for producer in writers().filter(|producer| min > 1 && acks_of(producer) != "all") {
            let (topic, acks) = (&topic.name, acks_of(producer));
            let message = format!(
                "min.insync.replicas of `{topic}` does not apply to `{}`, which has acks={acks}",
                producer.name
            );
            warnings.add(&[format!("producer.{}", producer.name)], Problem::new(message));
        }
    }
}

fn min_insync_paths(topic: &Topic) -> [String; 3] {
    let topic_path = format!("topic.{}", topic.name);
    [format!("{topic_path}.config.min.insync.replicas"), "cluster.config.min.insync.replicas".into(), topic_path]
}

/// The `min.insync.replicas` that tolerates the loss of one replica.
pub(super) fn recommended_min_insync(replicas: i64) -> i64 {
    (replicas - 1).max(1)
}

/// Warns about records or batches that exceed a limit of their producer or topic.
pub(super) fn check_record_sizes(plan: &Plan, warnings: &mut Warnings<'_>) {
    for producer in plan.producers.iter().filter(|producer| producer.direct.is_none()) {
        let Payload::Bytes(size) = producer.payload else { continue };
        let Some(topic) = plan.topics().iter().find(|topic| topic.name == producer.topic) else { continue };
        let limits = [
            ("max.request.size", producer.config.integer("max.request.size")),
            ("max.message.bytes", topic.effective_config(plan.machines()).integer("max.message.bytes")),
        ];
        let limits = limits.map(|(name, limit)| (name, Size(u64::try_from(limit).unwrap_or(0))));
        if let Some((name, limit)) = limits.into_iter().find(|(_, limit)| size.0 > limit.0) {
            let message =
                format!("{name} is {limit}: every record of `{}` fails, since its value has {size}", producer.name);
            warnings.add(&[format!("producer.{}.value", producer.name)], Problem::new(message));
        }
        let is_librdkafka = producer.config.library() == ClientLibrary::Librdkafka;
        let (batch, (_, limit)) = (producer.config.integer("batch.size"), limits[1]);
        if is_librdkafka && batch > limit.0 as i64 {
            let message = format!(
                "batch.size {batch} is above max.message.bytes {limit}: if a batch grows too large, librdkafka fails it instead of splitting it"
            );
            let help = "set the producer's batch.size to max.message.bytes or less";
            warnings.add(&[format!("producer.{}", producer.name)], Problem::with_help(message, help));
        }
    }
}
