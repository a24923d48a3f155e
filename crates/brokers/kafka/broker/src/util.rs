//! Protocol constants and helpers that several modules use.

use std::collections::BTreeSet;
use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::task::Poll;
use std::time::Duration;

use sorted::{Map, Set};
use trace::{BrokerList, Partition};
use wire::kafka::{ErrorCode, StrBytes, TopicName};

use crate::request::ApiError;

/// The internal topic for group metadata and committed offsets.
pub const OFFSETS_TOPIC: &str = "__consumer_offsets";
/// The internal topic for transaction state.
pub const TRANSACTIONS_TOPIC: &str = "__transaction_state";
/// The internal topic for the state of share groups' partitions.
pub const SHARE_STATE_TOPIC: &str = "__share_group_state";

/// The ListOffsets timestamp that requests the latest offset.
pub const LATEST: i64 = -1;
/// The ListOffsets timestamp that requests the log start offset.
pub const EARLIEST: i64 = -2;

/// The config resource type of topics.
pub const TOPIC_RESOURCE: i8 = 2;
/// The config resource type of brokers.
pub const BROKER_RESOURCE: i8 = 4;
/// The config resource type of groups.
pub const GROUP_RESOURCE: i8 = 32;

/// The IncrementalAlterConfigs operation that sets a value.
pub const SET: i8 = 0;
/// The IncrementalAlterConfigs operation that removes a value.
pub const DELETE: i8 = 1;

/// A timeout that no run reaches.
pub const FOREVER: Duration = Duration::from_secs(1_000_000_000);

/// Converts broker ids for an event. Drops ids that a `BrokerList` cannot hold: those outside 1 to 255, and any after
/// the first 8.
pub fn broker_list(ids: &[i32]) -> BrokerList {
    BrokerList::new(ids.iter().copied().filter(|id| (1..=255).contains(id)).take(BrokerList::CAPACITY))
}

/// Drives `background` in the same task for as long as `main` runs, and returns the output of `main`.
pub async fn run_beside<T>(background: impl Future<Output = ()>, main: impl Future<Output = T>) -> T {
    let mut background = pin!(background);
    let mut main = pin!(main);
    let mut is_running = true;
    poll_fn(|context| {
        is_running = is_running && background.as_mut().poll(context).is_pending();
        main.as_mut().poll(context)
    })
    .await
}

/// Polls all futures until one finishes, removes it and returns its output. Returns `None` if there are no futures.
pub async fn next_finished<F: Future + Unpin>(running: &mut Vec<F>) -> Option<F::Output> {
    poll_fn(|context| {
        for index in 0..running.len() {
            if let Poll::Ready(output) = Pin::new(&mut running[index]).poll(context) {
                running.remove(index);
                return Poll::Ready(Some(output));
            }
        }
        if running.is_empty() { Poll::Ready(None) } else { Poll::Pending }
    })
    .await
}

/// Groups partition indexes by topic.
pub fn by_topic(partitions: &Set<Partition>) -> Map<&'static str, Vec<i32>> {
    let mut topics: Map<&str, Vec<i32>> = Map::new();
    for partition in partitions {
        topics.entry(partition.topic.as_str()).or_default().push(partition.index);
    }
    topics
}

/// The items that occur more than once. Uses a tree, because a request may have hundreds of thousands of items.
pub fn duplicates<T: Ord + Clone>(all: impl IntoIterator<Item = T>) -> Set<T> {
    let mut seen = BTreeSet::new();
    all.into_iter().filter(|it| !seen.insert(it.clone())).collect()
}

/// Converts a duration to a response's `throttle_time_ms`.
pub fn throttle_time_ms(wait: Duration) -> i32 {
    i32::try_from(wait.as_millis()).unwrap_or(i32::MAX)
}

/// Converts a name to the protocol's `TopicName`.
pub fn topic_name(name: &str) -> TopicName {
    TopicName(StrBytes::from_string(name.to_owned()))
}

/// Whether Kafka would accept the name for a topic.
pub fn is_legal_topic(name: &str) -> bool {
    check_topic_name(name).is_ok()
}

/// Validates a topic name.
///
/// # Errors
/// `INVALID_TOPIC_EXCEPTION`, with Kafka's message.
pub fn check_topic_name(name: &str) -> Result<(), ApiError> {
    const MAX_LENGTH: usize = 249;
    let legal = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'-');
    let reason = match name {
        "" => "the empty string is not allowed".to_owned(),
        "." | ".." => format!("'{name}' is not allowed"),
        _ if name.len() > MAX_LENGTH => {
            format!("the length of '{name}' is longer than the max allowed length {MAX_LENGTH}")
        }
        _ if !name.bytes().all(legal) => {
            format!("'{name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'")
        }
        _ => return Ok(()),
    };
    Err(ApiError::new(ErrorCode::InvalidTopic, format!("Topic name is invalid: {reason}")))
}

/// Whether a topic is internal: clients may read it but not write to it.
pub fn is_internal(topic: &str) -> bool {
    matches!(topic, OFFSETS_TOPIC | TRANSACTIONS_TOPIC | SHARE_STATE_TOPIC)
}

/// A resource whose authorized operations responses can report (KIP-430). There are no ACLs here, so every client may
/// perform every operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AclResource {
    /// Create, alter, describe, cluster action, describe and alter configs, idempotent write.
    Cluster,
    /// Read, write, create, delete, alter, describe, describe and alter configs.
    Topic,
    /// Read, delete, describe.
    Group,
}

impl AclResource {
    /// A bit field with one bit per operation code.
    pub fn authorized_operations(self) -> i32 {
        let codes: &[u8] = match self {
            AclResource::Cluster => &[5, 7, 8, 9, 10, 11, 12],
            AclResource::Topic => &[3, 4, 5, 6, 7, 8, 10, 11],
            AclResource::Group => &[3, 6, 8],
        };
        codes.iter().fold(0, |bits, code| bits | 1 << code)
    }
}

/// The error code of a result, for a response; 0 (`NONE`) on success.
pub fn code<T>(result: &Result<T, ErrorCode>) -> i16 {
    result.as_ref().err().map_or(0, |error| error.code())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn broker_list_drops_ids_that_it_cannot_hold() {
        assert_eq!(broker_list(&[3, -1, 256, 0, 1]), BrokerList::new([3, 1]));
        assert_eq!(broker_list(&(1..=20).collect::<Vec<i32>>()).len(), BrokerList::CAPACITY);
    }

    #[test]
    fn topic_names_follow_kafkas_rules() {
        for legal in ["orders", "a.b_c-D9", &"x".repeat(249)] {
            assert!(is_legal_topic(legal), "{legal}");
        }
        for illegal in ["", ".", "..", "a b", "ü", "a/b", &"x".repeat(250)] {
            assert!(!is_legal_topic(illegal), "{illegal}");
        }
    }
}
