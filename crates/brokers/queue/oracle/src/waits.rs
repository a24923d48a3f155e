//! Measures how long messages wait for a consumer, and the pauses of each queue.

use sorted::Map;
use state::Table;
use trace::Name;

use super::accounting::Disposition;
use super::{MessageLife, QueueTally};

/// The longest times of each queue, in nanoseconds.
pub(crate) type LongestTimes = Table<Name, QueueTimes>;

#[derive(Clone, Default)]
pub(crate) struct QueueTimes {
    /// For each consumer's node, the time from publishing to the first delivery.
    deliveries: Map<Name, u64>,
    /// The same to the start of processing, so a wait does not end in the client's prefetch buffer.
    waits: Map<Name, u64>,
    pub confirms: Pauses,
    pub receipts: Pauses,
}

/// The longest interval in a series of times.
#[derive(Clone, Copy, Default)]
pub(crate) struct Pauses {
    pub longest: u64,
    last: Option<u64>,
}

impl Pauses {
    /// Adds the times that are later than all earlier ones.
    fn extend(&mut self, times: impl Iterator<Item = u64>) {
        let mut times: Vec<u64> = times.filter(|at| Some(*at) > self.last).collect();
        times.sort_unstable();
        for at in times {
            self.longest = self.longest.max(at - self.last.unwrap_or(at));
            self.last = Some(at);
        }
    }
}

fn raise(longest: &mut Map<Name, u64>, node: Name, time: u64) {
    let longest = longest.entry(node).or_default();
    *longest = time.max(*longest);
}

fn longest_of(times: &Map<Name, u64>, is_consumer: &dyn Fn(Name) -> bool) -> u64 {
    times.iter().filter(|(node, _)| is_consumer(**node)).map(|(_, time)| *time).max().unwrap_or(0)
}

impl QueueTally {
    /// The times of the forgotten messages and of all others.
    pub(crate) fn longest_times(&self) -> LongestTimes {
        let mut longest = self.finished.longest.clone();
        for queue in self.queues_with_messages() {
            let times = longest.entry(queue).or_default();
            let messages = self.messages_in(queue);
            for life in messages.clone() {
                if let Some((step, delay)) = life.first_receipt(queue) {
                    raise(&mut times.deliveries, step.node, delay);
                }
                if let Some((node, wait)) = self.wait_for_first_attempt(life, queue) {
                    raise(&mut times.waits, node, wait);
                }
            }
            let routed = messages.clone().filter(|life| life.queues.contains(&queue));
            times.confirms.extend(routed.filter_map(MessageLife::acceptance).map(|step| step.at));
            let receipts = messages.flat_map(|life| life.steps_in(queue)).filter(|step| step.is_receipt());
            times.receipts.extend(receipts.map(|step| step.at));
        }
        longest
    }

    pub(crate) fn times_of(&self, queue: Name) -> Option<&QueueTimes> {
        self.times.get_or_init(|| self.longest_times()).get(&queue)
    }

    /// A consumer processes one message at a time, so an attempt begins at the receipt or at the end of the previous attempt.
    fn wait_for_first_attempt(&self, life: &MessageLife, queue: Name) -> Option<(Name, u64)> {
        life.publisher?;
        let attempt = life.steps_in(queue).find(|step| step.is_attempt())?;
        let receipt = life.steps_in(queue).rfind(|step| step.is_receipt() && step.event < attempt.event)?;
        let previous = self.last_attempt_end(attempt.node, attempt.event);
        let began = previous.unwrap_or(0).max(receipt.at);
        Some((attempt.node, began.saturating_sub(life.steps[0].at)))
    }

    /// See [`ClusterTally::longest_delivery`](judge::ClusterTally::longest_delivery).
    pub(crate) fn longest_delivery_in(&self, queue: Name, is_consumer: &dyn Fn(Name) -> bool) -> u64 {
        self.times_of(queue).map_or(0, |times| longest_of(&times.deliveries, is_consumer))
    }

    /// See [`ClusterTally::longest_wait`](judge::ClusterTally::longest_wait).
    pub(crate) fn longest_wait_in(&self, queue: Name, is_consumer: &dyn Fn(Name) -> bool) -> u64 {
        let ledger = &self.ledger;
        let is_wanted = |life: &MessageLife| {
            ledger.state.nodes.keys().any(|node| is_consumer(*node) && ledger.context.selects(*node, life))
        };
        // The accounts are in the order of publishing, so the first message that still waits has waited longest.
        let waiting = self.accounts_in(queue).find(|(account, life)| {
            matches!(account.disposition, Some(Disposition::Left))
                && self.wait_for_first_attempt(life, queue).is_none()
                && is_wanted(life)
        });
        let unfinished = waiting.map_or(0, |(_, life)| ledger.settled().at.saturating_sub(life.steps[0].at));
        self.times_of(queue).map_or(0, |times| longest_of(&times.waits, is_consumer)).max(unfinished)
    }
}
