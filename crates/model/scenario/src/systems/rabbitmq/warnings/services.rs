//! Warns about messages that reach no queue, and about failures of consumers that cannot have their effect.

use plan::{Payload, Plan, Problem, Producer, Publisher, Size};

use crate::lint::warnings::Warnings;
use crate::systems::queue::warnings::ineffective_failures;

/// The default of `max_message_size` in version 3.10.
const MAX_MESSAGE_BYTES_3: i64 = 128 << 20;

pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    for producer in plan.producers.iter().filter(|producer| producer.program.is_none()) {
        let path = format!("producer.{}", producer.name);
        if let Some(problem) = producer.publisher.as_ref().and_then(|it| unroutable(plan, producer, it)) {
            warnings.add(std::slice::from_ref(&path), problem);
        }
        if let Some(problem) = too_large(plan, producer) {
            warnings.add(&[format!("{path}.value"), path], problem);
        }
    }
    for consumer in &plan.consumers {
        if let Some(problem) = ineffective_failures(plan, consumer) {
            let path = format!("consumer.{}", consumer.name);
            warnings.add(&[format!("{path}.fails"), format!("{path}.on_failure"), path], problem);
        }
    }
}

fn unroutable(plan: &Plan, producer: &Producer, publisher: &Publisher) -> Option<Problem> {
    if producer.topic.is_empty() {
        return None;
    }
    let exchange = &publisher.exchange;
    // The producer waits until a program has declared its queue.
    if exchange.is_empty() && plan.undeclared.contains(&producer.topic) {
        return None;
    }
    if !exchange.is_empty() && plan.queueing().exchange(exchange).is_none() && !plan.undeclared.is_empty() {
        return None;
    }
    let has_no_route = |k: &u32| {
        plan.queueing().route(exchange, &publisher.routing_key_for(*k), &publisher.headers_for(*k)).is_empty()
    };
    let key = publisher.routing_key_for(publisher.examined_keys(producer.keys).find(has_no_route)?);
    let result = if publisher.mandatory { "returns" } else { "drops" };
    let message = format!(
        "messages of `{}` with routing key \"{key}\" reach no queue through `{exchange}`, and the broker {result} them",
        producer.name
    );
    Some(Problem::with_help(message, "add a [[binding]] that matches, or an `alternate` exchange"))
}

fn too_large(plan: &Plan, producer: &Producer) -> Option<Problem> {
    const SETTING: &str = "max_message_size";
    let Payload::Bytes(size) = producer.payload else { return None };
    let limits = (1..=plan.machines().brokers).map(|id| plan.machines().broker_config(id)).map(|config| {
        if plan.queueing().is_rabbitmq_3() && !config.gives(SETTING) {
            MAX_MESSAGE_BYTES_3
        } else {
            config.integer(SETTING)
        }
    });
    let limit = Size(limits.min()?.unsigned_abs());
    (size > limit).then(|| {
        let message =
            format!("messages of `{}` have {size}, and {SETTING} is {limit}: the broker refuses them", producer.name);
        Problem::with_help(message, format!("lower `value`, or raise `{SETTING}` in the `config` of [cluster]"))
    })
}
