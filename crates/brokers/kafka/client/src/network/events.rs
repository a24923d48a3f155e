//! Collects the errors and log lines that librdkafka reports to the application about its connections and topics.
//!
//! As in librdkafka 2.16, only an attempt to connect that is refused or cannot be resolved is an error. A lost
//! connection and an attempt that times out are logged, and count towards "all brokers down".

use std::cell::RefCell;
use std::collections::VecDeque;
use std::time::Duration;

use host::{Address, Notify, Time};
use sorted::{Map, Set};
use trace::{ConnectFailure, Name};
use wire::kafka::ErrorCode;
use wire::kafka::messages::MetadataResponse;

/// After its first repetition, the same failure of a connection is reported at most once in this time.
const REPEAT_INTERVAL: Duration = Duration::from_secs(30);

/// The oldest events are dropped beyond this number, since a built-in client never reads them.
const CAPACITY: usize = 10_000;

/// The subject and the severity of a [`ClientEvent`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ClientEventKind {
    /// The error `_TRANSPORT`: a broker refused a connection.
    Transport,
    /// The error `_RESOLVE`: a host name is unknown.
    Resolve,
    /// The error `_ALL_BROKERS_DOWN`.
    AllBrokersDown,
    /// A Metadata response lacks this topic. An error for a consumer that subscribes to the topic. Reported again only
    /// after the topic has existed.
    UnknownTopic(Name),
    /// A log line: an attempt to connect timed out.
    SetupTimedOut,
    /// A log line: a broker closed a connection.
    Disconnected {
        /// The number of requests that were waiting for responses.
        in_flight: usize,
    },
}

/// An error or a log line for the application.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ClientEvent {
    /// The subject and the severity.
    pub kind: ClientEventKind,
    /// A description for people.
    pub reason: String,
}

/// A client's queue of [`ClientEvent`]s, which stays empty unless the client imitates librdkafka.
#[derive(Default)]
pub(super) struct ClientEvents {
    events: RefCell<VecDeque<ClientEvent>>,
    pushed: Notify,
}

impl ClientEvents {
    /// Removes the oldest event.
    pub(super) fn pop(&self) -> Option<ClientEvent> {
        self.events.borrow_mut().pop_front()
    }

    /// Waits until the queue is not empty. Safe to cancel.
    pub(super) async fn ready(&self) {
        while self.events.borrow().is_empty() {
            self.pushed.notified().await;
        }
    }

    pub(super) fn extend(&self, new_events: impl IntoIterator<Item = ClientEvent>) {
        for event in new_events {
            let mut events = self.events.borrow_mut();
            if events.len() == CAPACITY {
                events.pop_front();
            }
            events.push_back(event);
            drop(events);
            self.pushed.notify_waiters();
        }
    }
}

/// The reason why a connection, or an attempt to make one, ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Disconnect {
    /// The attempt failed or timed out.
    NotEstablished(ConnectFailure),
    /// The broker closed the connection while this many requests were waiting for responses.
    ClosedByPeer { in_flight: usize },
    /// The client closed the connection, for example after a request timed out. The broker does not count as down.
    Planned,
}

#[derive(Default)]
struct LastFailure {
    reason: String,
    repeated_at: Option<Time>,
}

/// Decides which failures become events.
#[derive(Default)]
pub(super) struct EventFilter {
    last_failures: Map<i32, LastFailure>,
    /// The nodes that have failed since a connection to any broker last succeeded.
    down: Set<i32>,
    all_down_at: Option<Time>,
    unknown_topics: Set<Name>,
}

impl EventFilter {
    /// Handles the end of a connection to `node`.
    pub(super) fn on_disconnect(
        &mut self,
        node: i32,
        address: Address,
        disconnect: Disconnect,
        now: Time,
    ) -> Option<ClientEvent> {
        let (kind, text) = match disconnect {
            Disconnect::Planned => return None,
            Disconnect::NotEstablished(ConnectFailure::Refused) => {
                (ClientEventKind::Transport, format!("Connect to {address} failed: Connection refused"))
            }
            Disconnect::NotEstablished(ConnectFailure::Unknown) => {
                (ClientEventKind::Resolve, format!("Failed to resolve '{address}': Name or service not known"))
            }
            Disconnect::NotEstablished(ConnectFailure::TimedOut) => {
                (ClientEventKind::SetupTimedOut, "Connection setup timed out".to_owned())
            }
            Disconnect::ClosedByPeer { in_flight } => {
                (ClientEventKind::Disconnected { in_flight }, "Disconnected: connection closed by peer".to_owned())
            }
        };
        self.down.insert(node);
        let reason = format!("{address}: {text}");
        let last = self.last_failures.entry(node).or_default();
        if last.reason == reason {
            if last.repeated_at.is_some_and(|at| now < at + REPEAT_INTERVAL) {
                return None;
            }
            last.repeated_at = Some(now);
        }
        last.reason.clone_from(&reason);
        Some(ClientEvent { kind, reason })
    }

    /// Handles a successful connection to a broker. Connections to coordinators do not count.
    pub(super) fn on_broker_up(&mut self) {
        self.down.clear();
        self.all_down_at = None;
    }

    /// Reports that all `brokers` have failed, at most once in `interval` (`reconnect.backoff.max.ms`).
    pub(super) fn check_all_down(&mut self, brokers: &[i32], interval: Duration, now: Time) -> Option<ClientEvent> {
        if brokers.is_empty() || !brokers.iter().all(|broker| self.down.contains(broker)) {
            return None;
        }
        self.down.clear();
        if self.all_down_at.is_some_and(|at| now <= at + interval) {
            return None;
        }
        if self.all_down_at.replace(now).is_none() {
            // librdkafka bootstraps again with new connections, whose failures are not repetitions.
            self.last_failures.clear();
        }
        let reason = format!("{0}/{0} brokers are down", brokers.len());
        Some(ClientEvent { kind: ClientEventKind::AllBrokersDown, reason })
    }

    /// Reports the topics that `response` is the first to call unknown.
    pub(super) fn on_metadata(&mut self, response: &MetadataResponse) -> Vec<ClientEvent> {
        let mut events = Vec::new();
        for topic in &response.topics {
            let Some(name) = topic.name.as_ref().map(|name| Name::new(name.as_str())) else { continue };
            if ErrorCode::from_code(topic.error_code) != ErrorCode::UnknownTopicOrPartition {
                self.unknown_topics.remove(&name);
            } else if self.unknown_topics.insert(name) {
                let reason = format!("Subscribed topic not available: {name}: Broker: Unknown topic or partition");
                events.push(ClientEvent { kind: ClientEventKind::UnknownTopic(name), reason });
            }
        }
        events
    }
}

#[cfg(test)]
mod tests {
    use wire::kafka::messages::metadata_response::MetadataResponseTopic;

    use super::*;
    use crate::network::topic_name;

    const REFUSED: Disconnect = Disconnect::NotEstablished(ConnectFailure::Refused);

    fn fail(filter: &mut EventFilter, node: i32, disconnect: Disconnect, millis: u64) -> Option<ClientEventKind> {
        let event = filter.on_disconnect(node, Address::new("broker", 9092), disconnect, Time::from_millis(millis));
        event.map(|event| event.kind)
    }

    #[test]
    fn a_lost_connection_is_logged_and_a_refused_one_is_an_error_twice_and_then_every_30_seconds() {
        let mut filter = EventFilter::default();
        let lost = fail(&mut filter, 1, Disconnect::ClosedByPeer { in_flight: 1 }, 0);
        assert_eq!(lost, Some(ClientEventKind::Disconnected { in_flight: 1 }));
        let reported = [1, 100, 300, 30_000, 30_100].map(|millis| fail(&mut filter, 1, REFUSED, millis).is_some());
        assert_eq!(reported, [true, true, false, false, true]);
    }

    #[test]
    fn all_brokers_are_down_when_each_has_failed_since_the_last_successful_connection() {
        let all_down = |filter: &mut EventFilter, node, disconnect, millis| {
            fail(filter, node, disconnect, millis);
            filter.check_all_down(&[1, 2], Duration::from_secs(10), Time::from_millis(millis)).is_some()
        };
        let filter = &mut EventFilter::default();
        assert!(!all_down(filter, 1, REFUSED, 0));
        filter.on_broker_up();
        assert!(!all_down(filter, 2, REFUSED, 1));
        assert!(!all_down(filter, 1, Disconnect::Planned, 2));
        assert!(all_down(filter, 1, REFUSED, 3));
        assert!(!all_down(filter, 1, REFUSED, 4) && !all_down(filter, 2, REFUSED, 5), "reported too recently");
        assert!(!all_down(filter, 1, REFUSED, 11_000) && all_down(filter, 2, REFUSED, 11_000));
    }

    #[test]
    fn an_unknown_topic_is_reported_again_only_after_it_has_existed() {
        let mut filter = EventFilter::default();
        let counts = [3, 3, 0, 3].map(|code| {
            let topic = MetadataResponseTopic::default().with_name(Some(topic_name(Name::new("t"))));
            filter.on_metadata(&MetadataResponse::default().with_topics(vec![topic.with_error_code(code)])).len()
        });
        assert_eq!(counts, [1, 0, 0, 1]);
    }
}
