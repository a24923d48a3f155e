//! Warns about messages that reach no consumer, services that miss a failover, and options without an effect.

use std::collections::BTreeMap;

use plan::tables::activemq::subscriptions::virtual_topic_of;
use plan::{Consumer, DEAD_LETTER_QUEUE, Plan, Problem, Producer, Queue, Reaction, Receiver, RedeliveryPolicy};

use crate::lint::warnings::Warnings;
use crate::systems::queue::warnings::ineffective_failures;

pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    let queueing = plan.queueing();
    for queue in queueing.declared_queues() {
        if let Some(problem) = missing_virtual_topic(plan, queue) {
            warnings.add(&[format!("queue.{}", queue.name)], problem);
        }
    }
    for producer in &plan.producers {
        if let Some(problem) = no_subscription(plan, producer) {
            warnings.add(&[format!("producer.{}", producer.name)], problem);
        }
    }
    let publishers =
        plan.producers.iter().filter_map(|it| Some(("producer", &it.name, &it.publisher.as_ref()?.brokers)));
    let subscribers =
        plan.consumers.iter().filter_map(|it| Some(("consumer", &it.name, &it.subscriber.as_ref()?.brokers)));
    for (table, name, brokers) in publishers.chain(subscribers) {
        if let Some(problem) = untried_broker(plan, name, brokers) {
            warnings.add(&[format!("{table}.{name}.brokers"), format!("{table}.{name}")], problem);
        }
    }
    for consumer in &plan.consumers {
        let path = format!("consumer.{}", consumer.name);
        let Some(receiver) = &consumer.receiver else { continue };
        if let Some(problem) = selects_nothing(plan, consumer, receiver) {
            warnings.add(&[format!("{path}.selector"), path.clone()], problem);
        }
        if let Some(problem) = ineffective_failures(plan, consumer).or_else(|| unused_policy(consumer, receiver)) {
            warnings.add(&[format!("{path}.fails"), format!("{path}.on_failure"), path], problem);
        }
    }
}

fn missing_virtual_topic(plan: &Plan, queue: &Queue) -> Option<Problem> {
    let topic = virtual_topic_of(&queue.name).filter(|topic| plan.queueing().exchange(topic).is_none())?;
    let message = format!("`{}` gets copies from the topic `{topic}`, which is not declared", queue.name);
    Some(Problem::with_help(message, format!("add a [[topic]] with name = \"{topic}\"")))
}

fn no_subscription(plan: &Plan, producer: &Producer) -> Option<Problem> {
    let topic = &producer.publisher.as_ref()?.exchange;
    (!topic.is_empty() && plan.queueing().bindings.iter().all(|it| it.exchange != *topic)).then(|| {
        let message = format!("`{topic}` has no subscription, so the broker drops the messages of `{}`", producer.name);
        let help = match topic.starts_with("VirtualTopic.") {
            true => format!("add a [[queue]] with a name such as Consumer.A.{topic}"),
            false => format!("add a [[consumer]] with topics = [\"{topic}\"]"),
        };
        Problem::with_help(message, help)
    })
}

/// An empty list stands for all brokers.
fn untried_broker(plan: &Plan, service: &str, brokers: &[u32]) -> Option<Problem> {
    let untried = (1..=plan.machines().brokers).find(|id| !brokers.is_empty() && !brokers.contains(id))?;
    let message = format!("`{service}` has no connection while broker-{untried} is the primary");
    Some(Problem::with_help(message, "a standby accepts no connections: list every broker, or leave `brokers` out"))
}

fn selects_nothing(plan: &Plan, consumer: &Consumer, receiver: &Receiver) -> Option<Problem> {
    // The headers of a program's messages are not known.
    let has_other_program = plan.programs().any(|program| program.service != consumer.name);
    let selector = receiver.selector.as_ref().filter(|_| !has_other_program)?;
    let mut headers: Vec<BTreeMap<String, String>> = Vec::new();
    for producer in plan.producers.iter().filter(|it| sends_to(it, consumer, receiver)) {
        let publisher = producer.publisher.as_ref()?;
        let keys = publisher.examined_keys(producer.keys);
        if keys.end > 1 && keys.end < producer.keys {
            return None; // one of the other keys may match
        }
        headers.extend(keys.map(|k| publisher.headers_for(k)));
    }
    if headers.is_empty() || headers.iter().any(|it| selector.matches(it)) {
        return None;
    }
    let help = match selector.names().into_iter().find(|name| headers.iter().all(|it| !it.contains_key(*name))) {
        Some(name) => format!("no producer sets `{name}`: add it to `headers` in [[producer]]"),
        None => "change the selector or the producers' `headers`; a header is a string, so compare it with '1', not 1"
            .into(),
    };
    Some(Problem::with_help(format!("the selector of `{}` matches no message of the scenario", consumer.name), help))
}

/// Whether the producer's messages may reach the consumer, if its selector is left aside.
fn sends_to(producer: &Producer, consumer: &Consumer, receiver: &Receiver) -> bool {
    let is_source = |queue: &String| {
        *queue == producer.topic || queue == DEAD_LETTER_QUEUE || virtual_topic_of(queue) == Some(&producer.topic)
    };
    receiver.topics.contains(&producer.topic) || consumer.topics.iter().any(is_source)
}

fn unused_policy(consumer: &Consumer, receiver: &Receiver) -> Option<Problem> {
    let is_used =
        consumer.failures.can_fail() && !matches!(consumer.failures.on_failure, Reaction::Reject | Reaction::Crash);
    // The limit also applies to a message that comes again after a crash, so only the delay is known to be unused.
    (!is_used && receiver.redelivery.delay != RedeliveryPolicy::default().delay).then(|| {
        let message = format!("`redelivery_delay` has no effect: `{}` gives no message back", consumer.name);
        Problem::with_help(message, "write `fails`, with on_failure = \"requeue\"")
    })
}
