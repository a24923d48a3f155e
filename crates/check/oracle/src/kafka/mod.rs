//! The part of the interface that only Kafka has.

pub(crate) use kafka_oracle::KafkaJudge;
use kafka_oracle::KafkaTally;
pub use kafka_oracle::{SLUGS, SplitKeys, UnknownOracle, select};
use trace::Name;

use crate::Tally;

impl Tally {
    /// The number of records without a key that brokers refused for a topic with `INVALID_RECORD`.
    pub fn refused_without_key(&self, topic: Name) -> u64 {
        self.downcast::<KafkaTally>().map_or(0, |tally| tally.refused_without_key(topic))
    }

    /// Compares the acknowledged records of a topic, until the topic gets more partitions and every key may move.
    pub fn split_keys(&self, topic: Name) -> Option<SplitKeys> {
        self.downcast::<KafkaTally>()?.split_keys(topic)
    }
}

#[cfg(test)]
mod tests {
    use judge::describe;

    use super::*;

    #[test]
    fn describe_knows_implemented_oracles_only() {
        assert!(SLUGS.iter().all(|slug| describe(slug).is_some()));
        assert_eq!(describe("int-poll-skip"), None);
    }
}
