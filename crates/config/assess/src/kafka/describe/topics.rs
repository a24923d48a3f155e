//! Describes the topics, in groups if there are many.

use deployment::kafka::{Cluster, Topic};

use super::{Line, group_by};
use crate::kafka::effective::{MIN_ISR, UNCLEAN_ELECTION, is_internal, number};
use crate::kafka::text::{count, duration, names};

const MAX_LINES: usize = 12;
/// A topic's own settings that are listed, apart from its retention time.
const LISTED: [&str; 5] = [MIN_ISR, UNCLEAN_ELECTION, "cleanup.policy", "retention.bytes", "flush.messages"];

pub(super) fn describe(cluster: &Cluster) -> Vec<Line> {
    let is_grouped = cluster.topics.len() > MAX_LINES;
    let key = |topic: &&Topic| (shape(topic), (!is_grouped || is_internal(topic)).then(|| topic.name.clone()));
    let mut groups = group_by(&cluster.topics, key);
    let rest = groups.split_off(groups.len().min(MAX_LINES)).concat();
    let line = |topics: &Vec<&Topic>| {
        let text = format!("{}: {}, {}", names(topics), partitions(topics), shape(topics[0]));
        (text, topics[0].origin.clone())
    };
    let rest = rest.first().map(|first| (format!("{}: other settings", names(&rest)), first.origin.clone()));
    groups.iter().map(line).chain(rest).collect()
}

fn partitions(topics: &[&Topic]) -> String {
    let counts = || topics.iter().map(|topic| topic.partitions.value);
    match (counts().min().unwrap_or_default(), counts().max().unwrap_or_default()) {
        (least, most) if least == most => count(most, "partition"),
        (least, most) => format!("{least} to {most} partitions"),
    }
}

/// The replication factor and the topic's own settings.
fn shape(topic: &Topic) -> String {
    let mut parts = vec![count(topic.replication.value, "replica")];
    parts.extend(LISTED.iter().filter_map(|name| Some(format!("{name}={}", topic.settings.value(name)?))));
    let retention = topic.settings.get("retention.ms").map(|entry| number(entry.clone()).value);
    parts.extend(retention.map(|millis| format!("retention {}", duration(millis))));
    parts.join(", ")
}
