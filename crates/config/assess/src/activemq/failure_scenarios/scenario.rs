//! Writes a scenario as TOML.

use deployment::activemq::{Cluster, Setting};
use toml::{Table, toml};

use super::Subject;
use super::faults::{Script, WARMUP_SECONDS};
use crate::Failure;
use crate::activemq::{MESSAGE_BYTES, RATE, has, lock_millis};
use crate::queues::SIMULATED_WEEKEND_SECONDS;

/// The time after which the weekend reaches a scaled limit.
const SCALED_SECONDS: u64 = SIMULATED_WEEKEND_SECONDS / 3;

pub(super) fn write(cluster: &Cluster, failure: Failure, script: &Script, subjects: &[Subject]) -> String {
    let is_weekend = failure == Failure::Weekend;
    let (mut queues, mut topics, mut producers, mut consumers) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for subject in subjects {
        let Subject { name, shape, .. } = subject;
        let (declared, kind) = if shape.is_topic { (&mut topics, "topic") } else { (&mut queues, "queue") };
        declared.push(toml! { name = (name.clone()) });
        let mut producer = toml! {
            name = (format!("{name}-producer"))
            client = "jms"
            rate = (format!("{RATE}/s"))
            value = (format!("{MESSAGE_BYTES}B"))
        };
        producer.insert(kind.into(), name.clone().into());
        if !script.erasure.is_empty() {
            // Unlike the Java client, this one waits for the response to a non-persistent message.
            producer.extend(toml! { client = "amqp" persistent = false heartbeat = "30s" });
        }
        if let Some(millis) = shape.expiry {
            let millis = if is_weekend { millis.min(SCALED_SECONDS * 1000) } else { millis };
            producer.insert("expiration".into(), format!("{millis}ms").into());
        }
        producers.push(producer);
        let mut consumer = toml! { name = (subject.consumer()) client = "jms" process = "20ms" };
        consumer.insert(format!("{kind}s"), vec![name.clone()].into());
        if failure == Failure::PoisonMessage {
            consumer.insert("fails".into(), vec![10].into());
        }
        if is_weekend && shape.loses_subscription {
            consumer.insert("durable".into(), false.into());
        }
        consumers.push(consumer);
    }
    let mut config = toml! {
        lockAcquireSleepInterval = (lock_millis(cluster).clamp(100, 1 << 31) as i64)
        sendFailIfNoSpace = (has(cluster, Setting::SendFailsIfNoSpace))
    };
    if is_weekend && subjects.iter().any(|subject| subject.shape.fills()) {
        let limit = subjects.len() as u64 * SCALED_SECONDS * RATE * MESSAGE_BYTES;
        config
            .extend(toml! { "storeUsage.limit" = (limit as i64) journalMaxFileLength = "8kB" cleanupInterval = "2s" });
    }
    let mut scenario = toml! {
        schema = 1
        intent = (format!("{}.", script.event))
        producer = producers
        consumer = consumers

        [cluster]
        system = "activemq"
        brokers = (cluster.brokers.value)
        config = config

        [phases]
        warmup = (format!("{WARMUP_SECONDS}s"))
        chaos = (format!("{}s", script.seconds + 5))
        // Producers stop halfway, and the Java client may pause for 30 s before it connects again.
        settle = (if script.faults.is_empty() { "20s" } else { "80s" })
    };
    let lists: [(&str, Vec<Table>); 3] = [("queue", queues), ("topic", topics), ("fault", script.faults.clone())];
    scenario
        .extend(lists.into_iter().filter(|(_, list)| !list.is_empty()).map(|(key, list)| (key.into(), list.into())));
    scenario.to_string()
}
