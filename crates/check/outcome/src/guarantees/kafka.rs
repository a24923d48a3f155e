//! States the guarantees of Kafka's topics and built-in clients.

use plan::{Commit, Config, Plan, Topic, is_idempotent};

use super::aspects::*;
use super::{Guarantees, reader_subject, switch};

pub(super) fn add(plan: &Plan, all: &mut Guarantees) {
    plan.topics().iter().for_each(|topic| add_topic(plan, topic, all));
    let is_built_in = |service: &str, topic: &String| {
        plan.program(service).is_none() && plan.topics().iter().any(|it| it.name == *topic)
    };
    for producer in plan.producers.iter().filter(|it| it.direct.is_none() && is_built_in(&it.name, &it.topic)) {
        let subject = format!("{} writes {}", producer.name, producer.topic);
        add_producer(&subject, &producer.config, producer.transactions.is_some(), all);
        all.add(&subject, RESENDS, switch(producer.resends));
    }
    for consumer in plan.consumers.iter().filter(|it| it.topics.iter().any(|topic| is_built_in(&it.name, topic))) {
        let subject = reader_subject(&consumer.name, &consumer.topics, "topics");
        if consumer.share_group().is_none() {
            let commit = Commit::NAMES.iter().find(|(_, it)| *it == consumer.commit && *it != Commit::None);
            commit.iter().for_each(|(name, _)| all.add(&subject, COMMIT, name));
            for aspect in [OFFSET_RESET, ISOLATION] {
                consumer.config.text(aspect.name).iter().for_each(|value| all.add(&subject, aspect, value));
            }
        }
        if let Some(output) = &consumer.output {
            add_producer(&format!("{} writes {}", consumer.name, output.to), &output.config, output.exactly_once, all);
        }
    }
}

fn add_topic(plan: &Plan, topic: &Topic, all: &mut Guarantees) {
    let (subject, config) = (format!("topic {}", topic.name), topic.effective_config(plan.machines()));
    all.add(&subject, REPLICAS, topic.replication);
    all.add(&subject, UNCLEAN, config.boolean(UNCLEAN.name));
    for aspect in [MIN_ISR, FLUSH, RETENTION_MS, RETENTION_BYTES] {
        match config.integer(aspect.name) {
            ..0 | i64::MAX => all.add(&subject, aspect, UNLIMITED),
            limit => all.add(&subject, aspect, limit),
        }
    }
}

fn add_producer(subject: &str, config: &Config, is_transactional: bool, all: &mut Guarantees) {
    config.text(ACKS.name).iter().for_each(|acks| all.add(subject, ACKS, acks));
    all.add(subject, IDEMPOTENCE, switch(is_transactional || is_idempotent(config)));
    all.add(subject, TRANSACTIONS, switch(is_transactional));
}
