//! Partitions in words: the user's by name, those of the brokers' own topics by number.

use sorted::Map;
use trace::{Name, Partition};

/// Whether a topic belongs to the brokers, and not to a user.
pub fn is_internal(topic: Name) -> bool {
    matches!(topic.as_str(), "__consumer_offsets" | "__transaction_state")
}

/// Of a topic more partitions than this are counted, not listed.
pub const LISTED: usize = 12;
/// Of more topics than that only the first are named.
pub const NAMED: usize = 4;

/// How many partitions each topic has.
pub(super) struct Sizes(Map<Name, usize>);

impl Sizes {
    /// Counts these partitions.
    pub fn of<'a>(all: impl IntoIterator<Item = &'a Partition>) -> Sizes {
        let mut sizes: Map<Name, usize> = Map::new();
        all.into_iter().for_each(|partition| *sizes.entry(partition.topic).or_default() += 1);
        Sizes(sizes)
    }

    /// How many partitions a topic has.
    pub fn size(&self, topic: Name) -> usize {
        self.0.get(&topic).copied().unwrap_or(0)
    }

    /// Partitions as few words: `email/*` when all of a topic, else `email/0,2`, or `334 of 1000 partitions of email`; the brokers' own
    /// come last, always counted.
    pub fn words(&self, partitions: &[Partition]) -> String {
        let mut by_topic: Map<Name, Vec<i32>> = Map::new();
        partitions.iter().for_each(|partition| by_topic.entry(partition.topic).or_default().push(partition.index));
        let (mut users, mut internal) = (Vec::new(), Vec::new());
        let mut counts = Vec::new();
        for (topic, mut indexes) in by_topic {
            indexes.sort_unstable();
            indexes.dedup();
            let (count, size) = (indexes.len(), self.size(topic));
            if is_internal(topic) && size > 1 {
                internal.push(format!("{count} of {size} partitions of {topic}"));
            } else if is_internal(topic) {
                internal.push(format!("{topic}/{}", indexes[0]));
            } else {
                counts.push(count);
                users.push(match count {
                    _ if count == size && count > 1 => format!("{topic}/*"),
                    _ if count > LISTED => format!("{count} of {size} partitions of {topic}"),
                    _ => {
                        let indexes: Vec<String> = indexes.iter().map(ToString::to_string).collect();
                        format!("{topic}/{}", indexes.join(","))
                    }
                });
            }
        }
        if users.len() > LISTED {
            let rest: usize = counts[NAMED..].iter().sum();
            users.truncate(NAMED);
            users.push(format!("and {rest} partitions of {} more topics", counts.len() - NAMED));
        }
        let users = (!users.is_empty()).then(|| users.join(" "));
        users.into_iter().chain(internal).collect::<Vec<_>>().join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partitions(topic: &str, indexes: std::ops::Range<i32>) -> Vec<Partition> {
        indexes.map(|index| Partition::new(topic, index)).collect()
    }

    #[test]
    fn the_users_partitions_come_first_and_internal_ones_are_counted() {
        let all =
            [partitions("__consumer_offsets", 0..50), partitions("email", 0..3), partitions("sms", 0..2)].concat();
        let some =
            [partitions("__consumer_offsets", 3..20), partitions("email", 0..3), partitions("sms", 1..2)].concat();
        assert_eq!(Sizes::of(&all).words(&some), "email/* sms/1, 17 of 50 partitions of __consumer_offsets");
    }

    #[test]
    fn many_partitions_of_a_user_are_counted_too() {
        let all = partitions("email", 0..1_000);
        assert_eq!(Sizes::of(&all).words(&all[..334]), "334 of 1000 partitions of email");
        assert_eq!(Sizes::of(&all).words(&all[5..7]), "email/5,6");
        assert_eq!(Sizes::of(&all).words(&all), "email/*");
    }

    #[test]
    fn of_many_topics_the_first_are_named() {
        let topics =
            |count: i32| (0..count).flat_map(|n| partitions(&format!("topic-{n:02}"), 0..2)).collect::<Vec<_>>();
        let words = |all: &[Partition]| Sizes::of(all).words(all);
        assert_eq!(words(&topics(12)).split(' ').count(), 12);
        assert_eq!(
            words(&topics(13)),
            "topic-00/* topic-01/* topic-02/* topic-03/* and 18 partitions of 9 more topics"
        );
    }

    #[test]
    fn an_internal_topic_with_one_partition_has_nothing_to_count() {
        let all = partitions("__consumer_offsets", 0..1);
        assert_eq!(Sizes::of(&all).words(&all), "__consumer_offsets/0");
    }
}
