//! Decides which message a producer publishes next, and what follows from a confirm, a return or a lost channel.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use host::Time;
use trace::{EventId, PublishFailure};

/// The maximum number of messages that wait to be sent, resent or confirmed.
const CAPACITY: usize = 100_000;
/// The time before a nacked message is published again.
const RETRY_BACKOFF: Duration = Duration::from_secs(1);
/// The highest rate at which nacked messages are published again, as a multiple of the producer's rate. A confirmed
/// retry lets the next one follow at once, so a burst does not wait for this rate when the broker has room again.
const RETRY_RATE_FACTOR: u32 = 10;

/// One attempt to publish a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Attempt {
    /// The message's number at its producer.
    pub number: u64,
    /// The number of earlier attempts.
    pub earlier: u32,
    /// The message's latest event.
    pub cause: EventId,
}

/// The end of an attempt.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Completion {
    /// The message's number at its producer.
    pub number: u64,
    /// `None` if the message is confirmed.
    pub failure: Option<PublishFailure>,
    /// Whether another attempt follows the failure.
    pub will_retry: bool,
}

struct Unconfirmed {
    attempt: Attempt,
    is_returned: bool,
}

/// The messages of one producer process that are not confirmed yet.
pub struct Outbox {
    resends_nacked: bool,
    resends_unanswered: bool,
    retry_interval: Duration,
    /// Messages to publish now, by number. The unanswered messages of a lost channel therefore precede newer ones.
    ready: BTreeMap<u64, Attempt>,
    /// Nacked messages, each with the end of its back-off.
    delayed: VecDeque<(Time, Attempt)>,
    /// The time before which `retry_interval` permits no further retry.
    paused_until: Time,
    /// Published messages, by their sequence number on the channel.
    unconfirmed: BTreeMap<u64, Unconfirmed>,
}

impl Outbox {
    /// `interval` is the time between two new messages.
    pub fn new(resends: bool, interval: Duration) -> Outbox {
        Outbox {
            resends_nacked: resends,
            resends_unanswered: resends,
            retry_interval: (interval / RETRY_RATE_FACTOR).min(RETRY_BACKOFF),
            ready: BTreeMap::new(),
            delayed: VecDeque::new(),
            paused_until: Time::ZERO,
            unconfirmed: BTreeMap::new(),
        }
    }

    /// Resends the messages of a lost channel even if nacked ones are given up.
    pub(crate) fn always_resend_unanswered(&mut self) {
        self.resends_unanswered = true;
    }

    /// Whether no message waits for an attempt or a confirm.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.ready.is_empty() && self.delayed.is_empty() && self.unconfirmed.is_empty()
    }

    /// Adds a new message, or returns its failure if the outbox is full.
    #[inline]
    pub fn add(&mut self, number: u64, cause: EventId) -> Option<Completion> {
        if self.ready.len() + self.delayed.len() + self.unconfirmed.len() >= CAPACITY {
            return Some(Completion { number, failure: Some(PublishFailure::BufferFull), will_retry: false });
        }
        self.ready.insert(number, Attempt { number, earlier: 0, cause });
        None
    }

    /// Removes the next message to publish.
    #[inline]
    pub fn take_next(&mut self, now: Time) -> Option<Attempt> {
        while let due = self.next_retry()
            && let Some((_, attempt)) = self.delayed.pop_front_if(|_| due <= now)
        {
            self.paused_until = due + self.retry_interval;
            self.ready.insert(attempt.number, attempt);
        }
        self.ready.pop_first().map(|(_, attempt)| attempt)
    }

    /// The time of the next retry.
    #[inline]
    pub fn next_retry(&self) -> Time {
        self.delayed.front().map_or(Time::NEVER, |(due, _)| self.paused_until.max(*due))
    }

    /// Expects a confirm with this sequence number for the attempt.
    #[inline]
    pub fn on_published(&mut self, sequence: u64, attempt: Attempt) {
        self.unconfirmed.insert(sequence, Unconfirmed { attempt, is_returned: false });
    }

    /// Turns the coming ack of a returned message into a failure.
    #[inline]
    pub fn on_returned(&mut self, number: u64) {
        let returned = self.unconfirmed.values_mut().find(|it| it.attempt.number == number);
        returned.into_iter().for_each(|it| it.is_returned = true);
    }

    /// Handles an ack or a nack of `sequence`, and with `multiple` of all lower numbers.
    pub fn on_confirm(
        &mut self,
        sequence: u64,
        multiple: bool,
        is_ack: bool,
        now: Time,
        cause: EventId,
    ) -> Vec<Completion> {
        let first = if multiple { 0 } else { sequence };
        let mut completions = Vec::new();
        for (_, Unconfirmed { attempt, is_returned }) in self.unconfirmed.extract_if(first..=sequence, |_, _| true) {
            let failure = match (is_ack, is_returned) {
                (false, _) => Some(PublishFailure::Nacked),
                (true, true) => Some(PublishFailure::Returned),
                (true, false) => None,
            };
            let will_retry = self.resends_nacked && !is_ack;
            if will_retry {
                self.delayed.push_back((now + RETRY_BACKOFF, attempt.next(cause)));
            } else if is_ack && attempt.earlier > 0 {
                self.paused_until = self.paused_until.min(now);
            }
            completions.push(Completion { number: attempt.number, failure, will_retry });
        }
        completions
    }

    /// Fails all unconfirmed messages, since no confirm for them can arrive any more.
    pub fn on_channel_lost(&mut self, cause: EventId) -> Vec<Completion> {
        let mut completions = Vec::new();
        for Unconfirmed { attempt, .. } in std::mem::take(&mut self.unconfirmed).into_values() {
            if self.resends_unanswered {
                self.ready.insert(attempt.number, attempt.next(cause));
            }
            let failure = Some(PublishFailure::ConnectionLost);
            completions.push(Completion { number: attempt.number, failure, will_retry: self.resends_unanswered });
        }
        completions
    }
}

impl Attempt {
    fn next(self, cause: EventId) -> Attempt {
        Attempt { number: self.number, earlier: self.earlier.saturating_add(1), cause }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROOT: EventId = EventId::ROOT;

    /// An outbox whose messages `0..count` are published with the sequence numbers from 1.
    fn published(resends: bool, count: u64) -> Outbox {
        let mut outbox = Outbox::new(resends, Duration::from_millis(100));
        for number in 0..count {
            assert_eq!(outbox.add(number, ROOT), None);
            let attempt = outbox.take_next(Time::ZERO).unwrap();
            outbox.on_published(number + 1, attempt);
        }
        outbox
    }

    fn take_all(outbox: &mut Outbox, now_ms: u64) -> Vec<(u64, u32)> {
        std::iter::from_fn(|| outbox.take_next(Time::from_millis(now_ms))).map(|it| (it.number, it.earlier)).collect()
    }

    #[test]
    fn unanswered_messages_are_resent_in_order_before_newer_ones() {
        let mut outbox = published(true, 3);
        assert_eq!(outbox.on_confirm(2, false, true, Time::ZERO, ROOT).len(), 1);
        outbox.add(3, ROOT);
        assert!(outbox.on_channel_lost(ROOT).iter().all(|it| it.will_retry));
        assert_eq!(take_all(&mut outbox, 0), [(0, 1), (2, 1), (3, 0)]);
    }

    #[test]
    fn nacked_messages_are_resent_after_the_back_off_at_a_limited_rate() {
        let mut outbox = published(true, 3);
        outbox.on_confirm(3, true, false, Time::ZERO, ROOT);
        assert_eq!((take_all(&mut outbox, 999), outbox.next_retry()), (vec![], Time::from_millis(1000)));
        assert_eq!(take_all(&mut outbox, 1010), [(0, 1), (1, 1)]);
        assert_eq!(take_all(&mut outbox, 1020), [(2, 1)]);
    }

    #[test]
    fn a_confirmed_retry_lets_one_more_follow_at_once_and_a_nacked_one_does_not() {
        for (is_ack, released) in [(true, vec![(1, 1)]), (false, vec![])] {
            let mut outbox = published(true, 3);
            outbox.on_confirm(3, true, false, Time::ZERO, ROOT);
            let retry = outbox.take_next(Time::from_millis(1000)).unwrap();
            outbox.on_published(4, retry);
            outbox.on_confirm(4, false, is_ack, Time::from_millis(1002), ROOT);
            assert_eq!(take_all(&mut outbox, 1002), released);
        }
    }

    #[test]
    fn the_ack_of_a_returned_message_is_a_final_failure() {
        let mut outbox = published(true, 2);
        outbox.on_returned(1);
        let failures: Vec<_> = outbox.on_confirm(2, true, true, Time::ZERO, ROOT).iter().map(|it| it.failure).collect();
        assert_eq!(failures, [None, Some(PublishFailure::Returned)]);
        assert_eq!(take_all(&mut outbox, 60_000), []);
    }

    #[test]
    fn without_resends_a_failed_message_is_given_up() {
        let mut outbox = published(false, 2);
        let mut failed = outbox.on_confirm(1, false, false, Time::ZERO, ROOT);
        failed.extend(outbox.on_channel_lost(ROOT));
        assert!(failed.len() == 2 && failed.iter().all(|it| it.failure.is_some() && !it.will_retry));
        assert_eq!(take_all(&mut outbox, 60_000), []);
    }

    #[test]
    fn a_full_outbox_refuses_new_messages_until_one_is_confirmed() {
        let mut outbox = published(true, CAPACITY as u64);
        assert_eq!(outbox.add(1 << 20, ROOT).and_then(|it| it.failure), Some(PublishFailure::BufferFull));
        outbox.on_confirm(1, false, true, Time::ZERO, ROOT);
        assert_eq!(outbox.add(1 << 21, ROOT), None);
    }
}
