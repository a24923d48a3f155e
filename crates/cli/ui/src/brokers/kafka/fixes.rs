//! Proposes the settings of Kafka's topics and clients that may prevent a violation.

use plan::is_idempotent;
use scenario::{Commit, Plan, Producer, Topic};
use sim::ViolationRecord;

use crate::fixes::{Candidate, is_one_of, place_of};

const ACKS_ALL: (&str, &str) = ("config.acks", r#""all""#);

pub fn propose(plan: &Plan, violation: &ViolationRecord) -> Vec<Candidate> {
    let is_affected = |topic: &str| place_of(violation).is_none_or(|place| place == topic);
    let producers = plan.producers.iter().filter(|producer| is_affected(&producer.topic));
    let mut candidates = Vec::new();
    if is_one_of(violation, &["lost-write"]) {
        candidates.extend(producers.filter_map(with_all_acks));
        for topic in plan.topics.iter().filter(|topic| is_affected(&topic.name)) {
            candidates.extend(with_safe_replicas(plan, topic, violation));
        }
    } else if is_one_of(violation, &["duplicate", "out-of-order"]) {
        candidates.extend(producers.filter_map(with_idempotence));
    } else if is_one_of(violation, &["unprocessed/committed/before-processing", "unprocessed/committed/auto-commit"]) {
        for consumer in plan.consumers.iter().filter(|it| it.topics.iter().any(|topic| is_affected(topic))) {
            let habit = match consumer.commit {
                Commit::BeforeProcessing => "commits before it processes",
                Commit::Auto => "commits automatically",
                _ => continue,
            };
            let cause = format!("{} {habit}, so it had committed records that it never finished.", consumer.name);
            candidates.push(Candidate::new("consumer", &consumer.name, ("commit", r#""after-processing""#), cause));
        }
    }
    candidates
}

fn with_all_acks(producer: &Producer) -> Option<Candidate> {
    let name = &producer.name;
    let cause = match producer.config.text("acks")?.as_str() {
        "0" => format!("{name} has acks=0, so it counted records as written that no broker had stored safely."),
        "1" => format!("{name} has acks=1, so a leader acknowledged records that no follower had."),
        _ => return None,
    };
    Some(Candidate::new("producer", name, ACKS_ALL, cause))
}

fn with_safe_replicas(plan: &Plan, topic: &Topic, violation: &ViolationRecord) -> Vec<Candidate> {
    let (name, config, mut candidates) = (&topic.name, topic.effective_config(&plan.cluster), Vec::new());
    if violation.signature.split('/').any(|part| part == "after-unclean-election")
        && config.boolean("unclean.leader.election.enable")
    {
        let cause =
            format!("{name} permits unclean elections, so a replica that lacked the records became its leader.");
        candidates.push(Candidate::new("topic", name, ("config.unclean.leader.election.enable", "false"), cause));
    }
    let min_isr = ("config.min.insync.replicas", "2");
    if topic.replication == 1 && plan.cluster.brokers >= 3 {
        let cause = format!("{name} has one replica, so only one broker had the records.");
        let settings = vec![("replication", "3"), min_isr];
        candidates.push(Candidate { table: "topic", name: name.clone(), settings, cause });
    } else if topic.replication >= 3 && config.integer("min.insync.replicas") == 1 {
        let cause = format!(
            "{name} has min.insync.replicas=1, so a leader without followers in sync still acknowledged records."
        );
        candidates.push(Candidate::new("topic", name, min_isr, cause));
    }
    candidates
}

fn with_idempotence(producer: &Producer) -> Option<Candidate> {
    if producer.transactions.is_some() || is_idempotent(&producer.config) {
        return None;
    }
    let cause = format!(
        "{} is not idempotent, so a broker could not recognise the requests that it sent again.",
        producer.name
    );
    let mut candidate = Candidate::new("producer", &producer.name, ("config.enable.idempotence", "true"), cause);
    // Kafka refuses idempotence with other values of `acks`.
    candidate.settings.extend(with_all_acks(producer).map(|_| ACKS_ALL));
    Some(candidate)
}
