//! Formats sets of partitions compactly. Partitions of user topics are listed, and those of internal topics counted.

use sorted::{Map, Set};
use trace::{Name, Partition};

use crate::fold::kafka::is_internal;
use crate::lists::{LISTED_WHEN_TRUNCATED, MAX_LISTED};
use crate::story::PartitionSet;

/// The number of partitions of each topic.
pub(super) struct PartitionCounts(Map<Name, usize>);

impl PartitionCounts {
    pub fn of<'a>(all: impl IntoIterator<Item = &'a Partition>) -> PartitionCounts {
        let mut sizes: Map<Name, usize> = Map::new();
        all.into_iter().for_each(|partition| *sizes.entry(partition.topic).or_default() += 1);
        PartitionCounts(sizes)
    }

    /// The topic's partition count, or 0 for an unknown topic.
    pub fn size(&self, topic: Name) -> usize {
        self.0.get(&topic).copied().unwrap_or(0)
    }

    /// Whether the user topics have so few partitions that a line can list them.
    pub fn is_small(&self) -> bool {
        self.user_partitions() <= MAX_LISTED
    }

    fn user_partitions(&self) -> usize {
        self.0.iter().filter(|(topic, _)| !is_internal(**topic)).map(|(_, size)| size).sum()
    }

    /// The [`PartitionCounts::label`] in a small cluster. Otherwise a count, such as `167 of 1000 partitions, some of __consumer_offsets`.
    pub fn label_or_count(&self, partitions: &[Partition]) -> String {
        if self.is_small() {
            return self.label(partitions);
        }
        let (internal, user): (Vec<Partition>, Vec<Partition>) =
            partitions.iter().partition(|it| is_internal(it.topic));
        let mut parts = Vec::new();
        if !user.is_empty() {
            parts.push(format!("{} of {} partitions", Set::from_iter(user).len(), self.user_partitions()));
        }
        let internal: Set<Name> = internal.iter().map(|partition| partition.topic).collect();
        parts.extend(internal.iter().map(|topic| format!("some of {topic}")));
        parts.join(", ")
    }

    /// The subject of a line about these distinct partitions, which are of user topics or the only one of theirs.
    pub fn set_of(&self, partitions: &[Partition]) -> PartitionSet {
        let topics: Set<Name> = partitions.iter().map(|partition| partition.topic).collect();
        let is_listed = |topic: &&Name| {
            let count = partitions.iter().filter(|partition| partition.topic == **topic).count();
            count <= MAX_LISTED || count == self.size(**topic)
        };
        PartitionSet {
            label: self.label(partitions),
            first_listed_topic: topics.iter().next().filter(is_listed).map(Name::to_string),
        }
    }

    /// A short label: `email/*` for a whole topic, otherwise `email/0,2` or `334 of 1000 partitions of email`. Internal
    /// topics come last, and their partitions are counted.
    pub fn label(&self, partitions: &[Partition]) -> String {
        let mut by_topic: Map<Name, Vec<i32>> = Map::new();
        partitions.iter().for_each(|partition| by_topic.entry(partition.topic).or_default().push(partition.index));
        let (mut user_topics, mut internal) = (Vec::new(), Vec::new());
        let mut counts = Vec::new();
        for (topic, mut indexes) in by_topic {
            sorted::sort(&mut indexes);
            indexes.dedup();
            let (count, size) = (indexes.len(), self.size(topic));
            if is_internal(topic) && size > 1 {
                internal.push(format!("{count} of {size} partitions of {topic}"));
            } else if is_internal(topic) {
                internal.push(format!("{topic}/{}", indexes[0]));
            } else {
                counts.push(count);
                user_topics.push(match count {
                    _ if count == size && count > 1 => format!("{topic}/*"),
                    _ if count > MAX_LISTED => format!("{count} of {size} partitions of {topic}"),
                    _ => {
                        let indexes: Vec<String> = indexes.iter().map(ToString::to_string).collect();
                        format!("{topic}/{}", indexes.join(","))
                    }
                });
            }
        }
        if user_topics.len() > MAX_LISTED {
            let rest: usize = counts[LISTED_WHEN_TRUNCATED..].iter().sum();
            user_topics.truncate(LISTED_WHEN_TRUNCATED);
            user_topics.push(format!("and {rest} partitions of {} more topics", counts.len() - LISTED_WHEN_TRUNCATED));
        }
        let user_topics = (!user_topics.is_empty()).then(|| user_topics.join(" "));
        user_topics.into_iter().chain(internal).collect::<Vec<_>>().join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partitions(topic: &str, indexes: std::ops::Range<i32>) -> Vec<Partition> {
        indexes.map(|index| Partition::new(topic, index)).collect()
    }

    #[test]
    fn user_partitions_come_first_and_internal_ones_are_counted() {
        let all =
            [partitions("__consumer_offsets", 0..50), partitions("email", 0..3), partitions("sms", 0..2)].concat();
        let some =
            [partitions("__consumer_offsets", 3..20), partitions("email", 0..3), partitions("sms", 1..2)].concat();
        assert_eq!(PartitionCounts::of(&all).label(&some), "email/* sms/1, 17 of 50 partitions of __consumer_offsets");
    }

    #[test]
    fn many_partitions_of_a_user_topic_are_counted() {
        let all = partitions("email", 0..1_000);
        assert_eq!(PartitionCounts::of(&all).label(&all[..334]), "334 of 1000 partitions of email");
        assert_eq!(PartitionCounts::of(&all).label(&all[5..7]), "email/5,6");
        assert_eq!(PartitionCounts::of(&all).label(&all), "email/*");
    }

    #[test]
    fn only_the_first_of_many_topics_are_listed() {
        let topics =
            |count: i32| (0..count).flat_map(|n| partitions(&format!("topic-{n:02}"), 0..2)).collect::<Vec<_>>();
        let label = |all: &[Partition]| PartitionCounts::of(all).label(all);
        assert_eq!(label(&topics(12)).split(' ').count(), 12);
        assert_eq!(
            label(&topics(13)),
            "topic-00/* topic-01/* topic-02/* topic-03/* and 18 partitions of 9 more topics"
        );
    }

    #[test]
    fn an_internal_topic_with_one_partition_is_listed_by_name() {
        let all = partitions("__consumer_offsets", 0..1);
        assert_eq!(PartitionCounts::of(&all).label(&all), "__consumer_offsets/0");
    }
}
