//! Adds the topics that applications create if they do not exist.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use super::topics::is_valid_name;
use super::{Part, PartTopic};

/// Adds each created topic that no file declares. Any of its applications may start first, so the one with the fewest
/// replicas counts.
pub(super) fn add(whole: &mut Part) {
    let declared: BTreeSet<String> = whole.topics.iter().map(|topic| topic.name.clone()).collect();
    let mut created = std::mem::take(&mut whole.created_topics);
    created.retain(|topic| is_valid_name(&topic.name) && !declared.contains(&topic.name));
    let (mut topics, mut indexes) = (Vec::<PartTopic>::new(), BTreeMap::new());
    let replicas = |topic: &PartTopic| topic.replication.as_ref().map_or(u32::MAX, |count| count.value);
    for mut other in created {
        let topic = match indexes.entry(other.name.clone()) {
            Entry::Occupied(index) => &mut topics[*index.get()],
            Entry::Vacant(vacant) => {
                vacant.insert(topics.len());
                topics.push(other);
                continue;
            }
        };
        if replicas(&other) < replicas(topic) {
            std::mem::swap(topic, &mut other);
        }
        // A fix has to reach each application that creates the topic with as few replicas.
        if let (Some(count), Some(same)) = (&mut topic.replication, other.replication)
            && let (Some(site), Some(other_site), true) = (&mut count.site, same.site, count.value == same.value)
        {
            site.include(&other_site);
        }
        topic.partitions = topic.partitions.take().into_iter().chain(other.partitions).max_by_key(|count| count.value);
        other.settings.extend(std::mem::take(&mut topic.settings));
        topic.settings = other.settings;
    }
    whole.topics.extend(topics);
}
