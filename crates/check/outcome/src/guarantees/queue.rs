//! States the guarantees of queues, and of the built-in clients of RabbitMQ and ActiveMQ.

use plan::{Plan, Queue, QueueType};

use super::aspects::*;
use super::{Guarantees, reader_subject, switch};

pub(super) fn add(plan: &Plan, all: &mut Guarantees) {
    let queueing = plan.queueing();
    // A program's own declaration replaces that of a provisional queue.
    let is_stated = |queue: &&Queue| !queueing.subscriptions.contains_key(&queue.name) && !queue.is_provisional;
    queueing.queues.iter().filter(is_stated).for_each(|queue| add_queue(queue, all));
    for producer in plan.producers.iter().filter(|it| it.program.is_none()) {
        let Some(publisher) = &producer.publisher else { continue };
        let subject = format!("{} writes {}", producer.name, producer.topic);
        all.add(&subject, CONFIRMS, switch(publisher.confirms));
        all.add(&subject, PERSISTENT, switch(publisher.persistent));
        all.add(&subject, MANDATORY, switch(publisher.mandatory));
        all.add(&subject, RESENDS, switch(producer.resends));
    }
    for consumer in plan.consumers.iter().filter(|it| it.program.is_none()) {
        let Some(subscriber) = &consumer.subscriber else { continue };
        let of_topics = consumer.receiver.as_ref().filter(|it| !it.topics.is_empty());
        let sources = of_topics.map_or(&consumer.topics, |receiver| &receiver.topics);
        let subject = reader_subject(&consumer.name, sources, if of_topics.is_some() { "topics" } else { "queues" });
        all.add(&subject, ACK, subscriber.ack.name());
        of_topics.iter().for_each(|receiver| all.add(&subject, DURABLE, switch(receiver.durable)));
    }
}

fn add_queue(queue: &Queue, all: &mut Guarantees) {
    // ActiveMQ's queues have no properties of their own.
    if queue.queue_type == QueueType::Shared {
        return;
    }
    let subject = format!("queue {}", queue.name);
    all.add(&subject, QUEUE_TYPE, queue.queue_type.name());
    all.add(&subject, DURABLE, switch(queue.durable && !queue.auto_delete && !queue.exclusive));
    for aspect in [MESSAGE_TTL, MAX_LENGTH] {
        queue.integer(aspect.name).iter().for_each(|limit| all.add(&subject, aspect, limit));
    }
    all.add(&subject, DEAD_LETTERS, switch(queue.text("x-dead-letter-exchange").is_some()));
}
