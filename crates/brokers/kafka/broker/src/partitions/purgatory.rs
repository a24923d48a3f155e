//! The purgatory, where delayed requests wait: Produce for the high watermark, Fetch for data.
//!
//! A delayed request watches its partitions. Code that changes a partition wakes its watchers, and each then rechecks
//! its own condition.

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

/// A delayed request's sorted partitions, and the signal that wakes it.
type Watcher = (Rc<[Partition]>, Rc<Signal>);

/// The delayed requests in arrival order, about one per connection. A change scans all of them. That is faster than
/// registering a follower's fetch with each of a thousand partitions twice a second.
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

    /// Like [`Purgatory::watch`], for a fetcher that reuses its sorted list of partitions.
    pub fn watch_sorted(&self, partitions: Rc<[Partition]>) -> Watch {
        let signal = Rc::new(Signal::default());
        let mut watchers = self.watchers.borrow_mut();
        let watch_id = watchers.next;
        watchers.next += 1;
        let has_partitions = !partitions.is_empty();
        if has_partitions {
            watchers.waiting.insert(watch_id, (partitions, signal.clone()));
        }
        drop(watchers);
        Watch { purgatory: self.clone(), watch_id, has_partitions, signal }
    }

    /// Wakes every request that watches `partition`.
    pub fn changed(&self, partition: Partition, cause: EventId) {
        for signal in self.watchers.borrow().signals_for(partition) {
            signal.cause.set(cause);
            signal.notify.notify_one();
        }
    }

    /// How many requests wait for `partition`.
    #[cfg(test)]
    fn waiting(&self, partition: Partition) -> usize {
        self.watchers.borrow().signals_for(partition).count()
    }
}

impl Watchers {
    fn signals_for(&self, partition: Partition) -> impl Iterator<Item = &Signal> {
        let watching = self.waiting.values().filter(move |(watched, _)| watched.binary_search(&partition).is_ok());
        watching.map(|(_, signal)| &**signal)
    }
}

/// A request's watch.
pub struct Watch {
    purgatory: Purgatory,
    watch_id: u64,
    has_partitions: bool,
    signal: Rc<Signal>,
}

impl Watch {
    /// Whether any partition can wake this watch.
    pub fn has_partitions(&self) -> bool {
        self.has_partitions
    }

    /// Waits until a partition has changed since the last call. Returns the event of the latest change.
    pub async fn changed(&self) -> EventId {
        self.signal.notify.notified().await;
        self.signal.cause.get()
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.purgatory.watchers.borrow_mut().waiting.remove(&self.watch_id);
    }
}

/// An acks=all produce request that is appended and waits for replication.
#[derive(Clone, Debug)]
pub struct DelayedProduce<K> {
    waiting: Vec<K>,
}

impl<K> DelayedProduce<K> {
    pub fn new(waiting: Vec<K>) -> DelayedProduce<K> {
        DelayedProduce { waiting }
    }

    /// Calls `outcome` for each waiting part. Removes and returns the completed parts with their error codes (`NONE` on
    /// success).
    pub fn take_completed(&mut self, outcome: impl Fn(&K) -> Option<ErrorCode>) -> Vec<(K, ErrorCode)> {
        let mut completed = Vec::new();
        for part in std::mem::take(&mut self.waiting) {
            match outcome(&part) {
                Some(error) => completed.push((part, error)),
                None => self.waiting.push(part),
            }
        }
        completed
    }

    /// Whether no part is still waiting.
    pub fn is_complete(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Fails the waiting parts with `REQUEST_TIMED_OUT`. Their records stay in the log and may still be committed.
    pub fn expire(self) -> Vec<(K, ErrorCode)> {
        self.waiting.into_iter().map(|part| (part, ErrorCode::RequestTimedOut)).collect()
    }
}

/// A summary of one read of a fetch's partitions.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ReadSummary {
    /// Bytes of records.
    pub bytes: usize,
    /// Whether a partition has an error, a divergence or a preferred replica, which must be reported at once.
    pub urgent: bool,
}

impl ReadSummary {
    /// Whether a fetch for at least `min_bytes` can complete now.
    pub fn satisfies(self, min_bytes: i32) -> bool {
        self.urgent || self.bytes >= usize::try_from(min_bytes).unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_produce_request_completes_when_every_partition_has_an_outcome() {
        let mut produce = DelayedProduce::new(vec![("orders", 5), ("mail", 9)]);
        let at = |high_watermark: i64| move |part: &(&str, i64)| (high_watermark >= part.1).then_some(ErrorCode::None);
        assert_eq!(produce.take_completed(at(4)), []);
        assert_eq!(produce.take_completed(at(7)), [(("orders", 5), ErrorCode::None)]);
        assert_eq!(produce.take_completed(at(7)), [], "a part completes only once");
        assert!(!produce.is_complete());
        let lost = produce.clone().take_completed(|_| Some(ErrorCode::NotLeaderOrFollower));
        assert_eq!(lost, [(("mail", 9), ErrorCode::NotLeaderOrFollower)]);
        assert_eq!(produce.expire(), [(("mail", 9), ErrorCode::RequestTimedOut)]);
    }

    #[test]
    fn a_fetch_waits_for_min_bytes_unless_a_result_is_urgent() {
        let found = |bytes, urgent| ReadSummary { bytes, urgent };
        for (found, min_bytes, satisfies) in [
            (found(0, false), 1, false),
            (found(0, false), 0, true),
            (found(99, false), 100, false),
            (found(100, false), 100, true),
            (found(0, true), 100, true),
            (found(0, false), -5, true),
        ] {
            assert_eq!(found.satisfies(min_bytes), satisfies, "{found:?} of {min_bytes}");
        }
    }

    #[test]
    fn a_watch_is_woken_by_its_own_partitions_and_forgotten_when_dropped() {
        use std::future::Future;
        let purgatory = Purgatory::default();
        let (watched_partition, other) = (Partition::new("orders", 0), Partition::new("orders", 1));
        let watch = purgatory.watch(vec![watched_partition]);
        let mut context = std::task::Context::from_waker(std::task::Waker::noop());
        let mut poll = || std::pin::pin!(watch.changed()).poll(&mut context);
        purgatory.changed(other, EventId(1));
        assert!(poll().is_pending());
        purgatory.changed(watched_partition, EventId(2));
        purgatory.changed(watched_partition, EventId(3));
        assert_eq!(poll(), std::task::Poll::Ready(EventId(3)), "the cause is the last change");
        assert!(poll().is_pending());
        drop(watch);
        assert_eq!(purgatory.waiting(watched_partition), 0);
    }
}
