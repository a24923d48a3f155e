//! Small things that several modules need.

use std::collections::BTreeSet;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use sorted::{Map, Set};
use trace::{BrokerList, Partition};
use wire::kafka::{ErrorCode, StrBytes, TopicName};

use crate::request::Refused;

/// The topic that groups are kept in.
pub const OFFSETS_TOPIC: &str = "__consumer_offsets";
/// The topic that transactions are kept in.
pub const TRANSACTIONS_TOPIC: &str = "__transaction_state";

/// ListOffsets asks for the end.
pub const LATEST: i64 = -1;
/// ListOffsets asks for the start.
pub const EARLIEST: i64 = -2;

/// The resource type that stands for topics.
pub const TOPIC_RESOURCE: i8 = 2;
/// The resource type that stands for brokers.
pub const BROKER_RESOURCE: i8 = 4;

/// IncrementalAlterConfigs gives a setting a value.
pub const SET: i8 = 0;
/// IncrementalAlterConfigs takes a setting's value away.
pub const DELETE: i8 = 1;

/// Never, as far as a run is concerned.
pub const FOR_EVER: Duration = Duration::from_secs(1_000_000_000);

/// Ids for an event. What the wire may carry but a list cannot hold (more than 8, or ids outside 1 to 255) is left out.
pub fn broker_list(ids: &[i32]) -> BrokerList {
    BrokerList::new(ids.iter().copied().filter(|id| (1..=255).contains(id)).take(BrokerList::CAPACITY))
}

/// Runs all futures at once; the results in their order.
pub async fn join_all<F: Future>(futures: impl IntoIterator<Item = F>) -> Vec<F::Output> {
    let mut running: Vec<Pin<Box<F>>> = futures.into_iter().map(Box::pin).collect();
    let mut outputs: Vec<Option<F::Output>> = running.iter().map(|_| None).collect();
    poll_fn(|context| {
        let mut pending = false;
        for (future, output) in running.iter_mut().zip(&mut outputs).filter(|(_, output)| output.is_none()) {
            match future.as_mut().poll(context) {
                Poll::Ready(value) => *output = Some(value),
                Poll::Pending => pending = true,
            }
        }
        if pending { Poll::Pending } else { Poll::Ready(()) }
    })
    .await;
    outputs.into_iter().map(|output| output.expect("each future has finished")).collect()
}

/// Runs all futures until one finishes, and removes that one; none if there are no futures.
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

/// The partitions of each topic.
pub fn by_topic(partitions: &Set<Partition>) -> Map<&'static str, Vec<i32>> {
    let mut topics: Map<&str, Vec<i32>> = Map::new();
    for partition in partitions {
        topics.entry(partition.topic.as_str()).or_default().push(partition.index);
    }
    topics
}

/// What there is more than once. A request may name hundreds of thousands of things.
pub fn repeated<T: Ord + Clone>(all: impl IntoIterator<Item = T>) -> Set<T> {
    let mut seen = BTreeSet::new();
    all.into_iter().filter(|it| !seen.insert(it.clone())).collect()
}

/// How long a client has to wait, for a response.
pub fn throttle_time_ms(wait: Duration) -> i32 {
    i32::try_from(wait.as_millis()).unwrap_or(i32::MAX)
}

/// A topic name for a message.
pub fn topic_name(name: &str) -> TopicName {
    TopicName(StrBytes::from_string(name.to_owned()))
}

/// Whether Kafka would accept the name for a topic.
pub fn is_legal_topic(name: &str) -> bool {
    check_topic_name(name).is_ok()
}

/// Whether a topic may have this name.
///
/// # Errors
/// Why not, in Kafka's words.
pub fn check_topic_name(name: &str) -> Result<(), Refused> {
    const LONGEST: usize = 249;
    let legal = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'-');
    let why = match name {
        "" => "the empty string is not allowed".to_owned(),
        "." | ".." => format!("'{name}' is not allowed"),
        _ if name.len() > LONGEST => {
            format!("the length of '{name}' is longer than the max allowed length {LONGEST}")
        }
        _ if !name.bytes().all(legal) => {
            format!("'{name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'")
        }
        _ => return Ok(()),
    };
    Err(Refused::new(ErrorCode::InvalidTopic, format!("Topic name is invalid: {why}")))
}

/// Whether a topic is the brokers' own: clients may read it, not write it.
pub fn is_internal(topic: &str) -> bool {
    matches!(topic, OFFSETS_TOPIC | TRANSACTIONS_TOPIC)
}

/// What may be asked of a resource, as the bits that responses tell of (KIP-430). Nobody is refused anything here, so that
/// every client may do all of it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Authorized {
    /// Of the cluster: create, alter, describe, cluster action, describe and alter configs, idempotent write.
    Cluster,
    /// Of a topic: read, write, create, delete, alter, describe, describe and alter configs.
    Topic,
    /// Of a group: read, delete, describe.
    Group,
}

impl Authorized {
    /// The bits: one for each code of an operation.
    pub fn operations(self) -> i32 {
        let codes: &[u8] = match self {
            Authorized::Cluster => &[5, 7, 8, 9, 10, 11, 12],
            Authorized::Topic => &[3, 4, 5, 6, 7, 8, 10, 11],
            Authorized::Group => &[3, 6, 8],
        };
        codes.iter().fold(0, |bits, code| bits | 1 << code)
    }
}

/// `NONE` or the error, for a response.
pub fn code<T>(result: &Result<T, ErrorCode>) -> i16 {
    result.as_ref().err().map_or(0, |error| error.code())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::pin::pin;
    use std::task::{Context, Waker};

    #[test]
    fn ids_that_no_event_can_hold_are_left_out() {
        assert_eq!(broker_list(&[3, -1, 256, 0, 1]), BrokerList::new([3, 1]));
        assert_eq!(broker_list(&(1..=20).collect::<Vec<i32>>()).len(), BrokerList::CAPACITY);
    }

    #[test]
    fn joined_results_come_in_the_order_of_their_futures() {
        let (slow_sender, slow) = tokio::sync::oneshot::channel();
        let (fast_sender, fast) = tokio::sync::oneshot::channel();
        let mut joined = pin!(join_all([slow, fast]));
        let mut context = Context::from_waker(Waker::noop());
        fast_sender.send(2).unwrap();
        assert!(joined.as_mut().poll(&mut context).is_pending());
        slow_sender.send(1).unwrap();
        assert_eq!(joined.as_mut().poll(&mut context), Poll::Ready(vec![Ok(1), Ok(2)]));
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
