//! Warns about records that lose the order of their key, or that need a key and have none.

use harness::conclude::Recording;
use harness::topology::service_of;
use judge::ClusterTally;
use kafka_oracle::{KafkaTally, SplitKeys};
use outcome::Warning;
use plan::Plan;
use trace::Name;

use crate::client_errors::MISSING_KEY;

pub(super) fn check(plan: &Plan, recording: &Recording) -> Vec<Warning> {
    let tally: &KafkaTally = recording.results.tally.downcast().expect("the cluster is Kafka's");
    let mut warnings = Vec::new();
    let topics: sorted::Set<Name> = tally.written_partitions().iter().map(|partition| partition.topic).collect();
    for topic in topics {
        if let count @ 1.. = tally.refused_without_key(topic) {
            let message = format!("{topic}: {count} failed with INVALID_RECORD: {MISSING_KEY}");
            warnings.push(Warning::new("missing-key", topic.as_str(), message));
        }
        if let Some(split) = may_differ(plan, recording, topic).then(|| tally.split_keys(topic)).flatten() {
            warnings.push(Warning::new("split-keys", topic.as_str(), describe(plan, recording, &split)));
        }
    }
    warnings
}

/// False if a single built-in producer writes to the topic, which spares most runs a pass over all records.
fn may_differ(plan: &Plan, recording: &Recording, topic: Name) -> bool {
    plan.producers.iter().filter(|it| it.topic == topic.as_str()).count() != 1
        || plan.consumers.iter().any(|it| it.output.as_ref().is_some_and(|output| output.to == topic.as_str()))
        || plan.has_programs()
        || plan.consumers.iter().any(|it| it.failures.can_fail())
        || !recording.user_services.is_empty()
}

fn describe(plan: &Plan, recording: &Recording, split: &SplitKeys) -> String {
    let [first, second] = split.example.map(|(node, number, partition)| {
        let service = service_of(node);
        let is_built_in = plan.program(service).is_none() && recording.user_services.iter().all(|it| it != service);
        let producer = plan.producers.iter().find(|it| it.name == service && is_built_in);
        let partitioner = producer.and_then(|it| it.config.text("partitioner"));
        let partitioner = partitioner.map_or(String::new(), |name| format!(" (partitioner={name})"));
        format!("{node}'s record {number} is in {partition}{partitioner}")
    });
    format!(
        "producers put one key into different partitions, so its records have no order: {first}, and {second}. \
         Keys affected: {}. Give all producers the same partitioner; librdkafka matches Java with \
         partitioner=murmur2_random",
        split.count
    )
}
