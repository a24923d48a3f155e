//! Defines [`Event`] and the small value types in its fields.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{EventKind, Name};

/// The position of an event in its run, from 1. [`EventId::ROOT`] represents the start of the run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct EventId(pub u64);

impl EventId {
    /// The cause of events that no other event caused.
    pub const ROOT: EventId = EventId(0);
}

impl fmt::Display for EventId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

/// One event of a run, with its time, node and cause. Takes at most 80 bytes.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Event {
    /// The event's position in the run, from 1 and without gaps.
    pub id: EventId,
    /// Nanoseconds since the start of the run: simulated time, or real time on real sockets.
    pub at: u64,
    /// The node that the event happened on, or `world` for faults, phases and violations.
    pub node: Name,
    /// The earlier event that caused this one, such as a received frame or a fault. For a timeout, the request that
    /// timed out.
    pub cause: EventId,
    /// The kind of event, with its data.
    pub kind: EventKind,
}

/// A topic partition. Displayed and serialized as `topic/index`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Partition {
    /// The topic's name.
    pub topic: Name,
    /// The partition's index, from 0.
    pub index: i32,
}

impl Partition {
    /// Creates partition `index` of `topic`, and interns the topic's name.
    pub fn new(topic: &str, index: i32) -> Partition {
        Partition { topic: Name::new(topic), index }
    }
}

impl fmt::Display for Partition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.topic, self.index)
    }
}

impl fmt::Debug for Partition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for Partition {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Partition {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Partition, D::Error> {
        struct Visitor;
        impl serde::de::Visitor<'_> for Visitor {
            type Value = Partition;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a partition: TOPIC/INDEX")
            }
            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<Partition, E> {
                let parts = text.rsplit_once('/');
                let parsed = parts.and_then(|(topic, index)| Some(Partition::new(topic, index.parse().ok()?)));
                parsed.ok_or_else(|| E::custom(format!("`{text}` is not a partition; it should be TOPIC/INDEX")))
            }
        }
        deserializer.deserialize_str(Visitor)
    }
}

/// An ordered list of up to 8 broker ids (1 to 255), such as an ISR or a partition's replicas with the preferred leader
/// first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct BrokerList([u8; 8]);

impl BrokerList {
    /// The maximum number of brokers in a list. Scenarios with a larger replication factor are rejected.
    pub const CAPACITY: usize = 8;

    /// Creates a list of `ids`, in the given order.
    ///
    /// # Panics
    /// If there are more than [`BrokerList::CAPACITY`] ids, or one is outside 1 to 255. Scenario validation checks
    /// both.
    pub fn new(ids: impl IntoIterator<Item = i32>) -> BrokerList {
        let mut list = BrokerList::default();
        for (index, id) in ids.into_iter().enumerate() {
            assert!(index < Self::CAPACITY, "more than {} brokers in a list", Self::CAPACITY);
            assert!((1..=255).contains(&id), "broker id {id} outside 1..=255");
            list.0[index] = id as u8;
        }
        list
    }

    /// Iterates over the ids in list order.
    pub fn iter(&self) -> impl Iterator<Item = i32> + '_ {
        self.0.iter().take_while(|id| **id != 0).map(|id| i32::from(*id))
    }

    /// Whether `id` is in the list.
    #[inline]
    pub fn contains(&self, id: i32) -> bool {
        self.iter().any(|member| member == id)
    }

    /// Returns the number of brokers.
    #[inline]
    pub fn len(&self) -> usize {
        self.iter().count()
    }

    /// Returns whether the list has no brokers.
    pub fn is_empty(&self) -> bool {
        self.0[0] == 0
    }

    /// Returns the ids in ascending order, to compare lists as sets.
    pub fn sorted(&self) -> BrokerList {
        let mut ids: Vec<i32> = self.iter().collect();
        ids.sort_unstable();
        BrokerList::new(ids)
    }
}

impl fmt::Display for BrokerList {
    /// Writes `1,2,3`, or `none` for an empty list.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_empty() {
            return f.pad("none");
        }
        let ids: Vec<String> = self.iter().map(|id| id.to_string()).collect();
        f.pad(&ids.join(","))
    }
}

impl fmt::Debug for BrokerList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl Serialize for BrokerList {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.iter())
    }
}

impl<'de> Deserialize<'de> for BrokerList {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<BrokerList, D::Error> {
        let ids = Vec::<i32>::deserialize(deserializer)?;
        let fits = ids.len() <= Self::CAPACITY && ids.iter().all(|id| (1..=255).contains(id));
        if !fits {
            return Err(serde::de::Error::custom("a broker list holds at most 8 ids from 1 to 255"));
        }
        Ok(BrokerList::new(ids))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_takes_at_most_80_bytes() {
        assert!(std::mem::size_of::<Event>() <= 80, "{} bytes", std::mem::size_of::<Event>());
    }

    #[test]
    fn broker_lists_are_separated_by_commas() {
        assert_eq!(BrokerList::new([1, 2, 3]).to_string(), "1,2,3");
        assert_eq!(BrokerList::new([9, 10]).to_string(), "9,10");
        assert_eq!(BrokerList::new([3, 1, 2]).sorted(), BrokerList::new([1, 2, 3]));
    }
}
