//! Where requests wait that cannot be answered yet: produce requests for the high watermark, fetches for data.
//!
//! A waiting request watches its partitions. Who changes one of them says so; the request then looks again by itself.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use host::Notify;
use sorted::Map;
use trace::{EventId, Partition};
use wire::kafka::ErrorCode;

#[derive(Default)]
struct Signal {
    notify: Notify,
    cause: Cell<EventId>,
}

/// A waiting request: the partitions that it watches, sorted, and what wakes it.
type Watcher = (Rc<[Partition]>, Rc<Signal>);

/// Requests that wait, in the order in which they came, about one per connection. A change looks at all of them, which takes less time than
/// to enter a follower's fetch with each of its thousand partitions, twice a second.
#[derive(Default)]
struct Watchers {
    next: u64,
    waiting: Map<u64, Watcher>,
}

/// Requests waiting for partitions to change.
#[derive(Clone, Default)]
pub struct Purgatory {
    watchers: Rc<RefCell<Watchers>>,
}

impl Purgatory {
    /// Watches `partitions` from now on until the watch is dropped.
    pub fn watch(&self, mut partitions: Vec<Partition>) -> Watch {
        partitions.sort_unstable();
        self.watch_sorted(partitions.into())
    }

    /// As [`Purgatory::watch`], for a reader that comes with the same partitions again and again.
    pub fn watch_sorted(&self, partitions: Rc<[Partition]>) -> Watch {
        let signal = Rc::new(Signal::default());
        let mut watchers = self.watchers.borrow_mut();
        let number = watchers.next;
        watchers.next += 1;
        let is_for_any = !partitions.is_empty();
        if is_for_any {
            watchers.waiting.insert(number, (partitions, signal.clone()));
        }
        drop(watchers);
        Watch { purgatory: self.clone(), number, is_for_any, signal }
    }

    /// Wakes all that watch `partition`.
    pub fn changed(&self, partition: Partition, cause: EventId) {
        for signal in self.watchers.borrow().of(partition) {
            signal.cause.set(cause);
            signal.notify.notify_one();
        }
    }

    /// How many requests wait for `partition`.
    #[cfg(test)]
    fn waiting(&self, partition: Partition) -> usize {
        self.watchers.borrow().of(partition).count()
    }
}

impl Watchers {
    fn of(&self, partition: Partition) -> impl Iterator<Item = &Signal> {
        let watching = self.waiting.values().filter(move |(watched, _)| watched.binary_search(&partition).is_ok());
        watching.map(|(_, signal)| &**signal)
    }
}

/// A request's watch.
pub struct Watch {
    purgatory: Purgatory,
    number: u64,
    is_for_any: bool,
    signal: Rc<Signal>,
}

impl Watch {
    /// Whether there is a partition that can wake it.
    pub fn is_for_any(&self) -> bool {
        self.is_for_any
    }

    /// Waits for the next change since the last call; returns the event behind the latest one.
    pub async fn changed(&self) -> EventId {
        self.signal.notify.notified().await;
        self.signal.cause.get()
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.purgatory.watchers.borrow_mut().waiting.remove(&self.number);
    }
}

/// An acks=all produce request that is appended and waits for its followers.
#[derive(Clone, Debug)]
pub struct DelayedProduce<K> {
    waiting: Vec<K>,
}

impl<K> DelayedProduce<K> {
    /// The parts of a request that wait.
    pub fn new(waiting: Vec<K>) -> DelayedProduce<K> {
        DelayedProduce { waiting }
    }

    /// Asks `fate` about each part still waiting, and returns those decided now with their error or `None` (no error).
    pub fn decide(&mut self, fate: impl Fn(&K) -> Option<ErrorCode>) -> Vec<(K, ErrorCode)> {
        let mut decided = Vec::new();
        for part in std::mem::take(&mut self.waiting) {
            match fate(&part) {
                Some(error) => decided.push((part, error)),
                None => self.waiting.push(part),
            }
        }
        decided
    }

    /// Whether every part is decided.
    pub fn is_complete(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Its time is up: what still waits has timed out. Its records stay in the log; nobody knows what becomes of them.
    pub fn expire(self) -> Vec<(K, ErrorCode)> {
        self.waiting.into_iter().map(|part| (part, ErrorCode::RequestTimedOut)).collect()
    }
}

/// What one look at a fetch's partitions found.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Found {
    /// Bytes of records.
    pub bytes: usize,
    /// Whether a partition has an error, or diverges: the reader must hear of it at once.
    pub urgent: bool,
}

impl Found {
    /// Whether a fetch for at least `min_bytes` is answered with this, or may wait for more.
    pub fn suffices(self, min_bytes: i32) -> bool {
        self.urgent || self.bytes >= usize::try_from(min_bytes).unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_produce_request_completes_when_every_partition_is_decided() {
        let mut produce = DelayedProduce::new(vec![("orders", 5), ("mail", 9)]);
        let at = |high_watermark: i64| move |part: &(&str, i64)| (high_watermark >= part.1).then_some(ErrorCode::None);
        assert_eq!(produce.decide(at(4)), []);
        assert_eq!(produce.decide(at(7)), [(("orders", 5), ErrorCode::None)]);
        assert_eq!(produce.decide(at(7)), [], "decided once");
        assert!(!produce.is_complete());
        let lost = produce.clone().decide(|_| Some(ErrorCode::NotLeaderOrFollower));
        assert_eq!(lost, [(("mail", 9), ErrorCode::NotLeaderOrFollower)]);
        assert_eq!(produce.expire(), [(("mail", 9), ErrorCode::RequestTimedOut)]);
    }

    #[test]
    fn a_fetch_waits_for_its_min_bytes_unless_something_is_urgent() {
        let found = |bytes, urgent| Found { bytes, urgent };
        for (found, min_bytes, suffices) in [
            (found(0, false), 1, false),
            (found(0, false), 0, true),
            (found(99, false), 100, false),
            (found(100, false), 100, true),
            (found(0, true), 100, true),
            (found(0, false), -5, true),
        ] {
            assert_eq!(found.suffices(min_bytes), suffices, "{found:?} of {min_bytes}");
        }
    }

    #[test]
    fn a_watch_is_woken_by_its_own_partitions_and_forgotten_when_dropped() {
        use std::future::Future;
        let purgatory = Purgatory::default();
        let (mine, other) = (Partition::new("orders", 0), Partition::new("orders", 1));
        let watch = purgatory.watch(vec![mine]);
        let mut context = std::task::Context::from_waker(std::task::Waker::noop());
        let mut poll = || std::pin::pin!(watch.changed()).poll(&mut context);
        purgatory.changed(other, EventId(1));
        assert!(poll().is_pending());
        purgatory.changed(mine, EventId(2));
        purgatory.changed(mine, EventId(3));
        assert_eq!(poll(), std::task::Poll::Ready(EventId(3)), "the cause is the last change");
        assert!(poll().is_pending());
        drop(watch);
        assert_eq!(purgatory.waiting(mine), 0);
    }
}
