//! Warns about a producer whose rate is more than one connection can store.
//!
//! ActiveMQ reads a connection's next message only after the previous persistent one is synced.

use plan::{ActiveMqClient, Latency, Plan, Problem, Producer};

use crate::lint::warnings::Warnings;

const SECOND_NS: u64 = 1_000_000_000;

pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    for producer in plan.producers.iter().filter(|producer| is_stored(plan, producer)) {
        if let Some(problem) = exceeded_limit(plan, producer) {
            let path = format!("producer.{}", producer.name);
            warnings.add(&[format!("{path}.rate"), path], problem);
        }
    }
}

fn is_stored(plan: &Plan, producer: &Producer) -> bool {
    producer.publisher.as_ref().is_some_and(|publisher| publisher.persistent)
        && plan.queues_of(producer).iter().any(|name| plan.queueing().queue(name).is_some_and(|queue| queue.durable))
}

/// Approximates the mean of the log-normal distribution. Exact if the 99th percentile is ten times the median.
fn mean_ns(latency: &Latency) -> u64 {
    latency.p50.nanos() + latency.p99.nanos().saturating_sub(latency.p50.nanos()) / 14
}

fn exceeded_limit(plan: &Plan, producer: &Producer) -> Option<Problem> {
    let round_trip = mean_ns(&plan.network.latency).saturating_mul(2);
    let write = round_trip.saturating_add(mean_ns(&plan.disk.sync));
    // A JMS client also waits for the response. A send waits for a part of another connection's write, or for all of it.
    let waits = producer.activemq_client != ActiveMqClient::Amqp;
    let response = if waits { round_trip } else { 0 };
    let alone = write.saturating_add(response);
    let contended = write.saturating_mul(2).saturating_add(response / 2);
    let send = match plan.producers.iter().map(|it| it.count).sum::<u32>() {
        1 if plan.consumers.is_empty() => alone,
        1 => alone.saturating_add(write / 2),
        _ => contended,
    };
    let interval = producer.rate.interval().nanos().max(1);
    (interval < send).then(|| {
        let message = format!(
            "a node of `{}` gets only about {} persistent messages a second through, not {}: \
             ActiveMQ syncs each message of a connection before it reads the next",
            producer.name,
            SECOND_NS.div_ceil(send),
            producer.rate,
        );
        let count = contended.div_ceil(interval).saturating_mul(producer.count.into());
        let help = format!(
            "divide the rate among more nodes with `count = {count}`, \
             or lower `sync` in [disk] and `latency` in [network]"
        );
        Problem::with_help(message, help)
    })
}
