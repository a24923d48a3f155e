//! Replaces the histories of finished messages with their totals, so that memory does not grow with a run's length.
//!
//! A message is finished once it is confirmed, and each of its queues has delivered it once and removed it after its processing.
//! The oracles and the tally then see it as they would at the end of the run. A later event about it contradicts that, and
//! the run is repeated with all histories.

use judge::Visibility;
use sorted::Map;
use state::Table;
use trace::{EventId, Name, RemovalReason};

use crate::accounting;
use crate::ledger::Ledger;
use crate::order::{first_deliveries, stream_of};
use crate::totals::MessageTotals;
use crate::waits::LongestTimes;
use crate::{BrokerContext, MessageLife, MessageStep, QueueTally, StepKind};

/// The time for which a message keeps its history after its last step, in nanoseconds.
const MIN_AGE: u64 = 5_000_000_000;

/// The results of the messages that have no history any more.
#[derive(Default)]
pub(crate) struct Finished {
    pub totals: MessageTotals,
    /// Covers all messages up to the time of forgetting, since each of these times depends on neighbouring messages.
    pub longest: LongestTimes,
    /// The number and the first event of each publisher's latest forgotten message.
    latest: Map<Name, (u64, EventId)>,
    is_contradicted: bool,
}

impl Finished {
    pub fn is_empty(&self) -> bool {
        self.latest.is_empty()
    }

    /// Whether the life may be the continuation of a forgotten one.
    fn may_continue(&self, life: &MessageLife) -> bool {
        let Some(publisher) = life.publisher else { return !self.is_empty() };
        let latest = self.latest.get(&publisher);
        latest.is_some_and(|(sequence, event)| life.sequence <= *sequence && life.steps[0].event > *event)
    }
}

/// Whether the clients only publish and consume. The checks of any others need every history.
pub(crate) fn is_possible(context: &BrokerContext) -> bool {
    let mut receivers = context.router.consumers.iter().flat_map(|consumer| &consumer.receiver);
    context.programs.is_empty()
        && context.visibility == Visibility::All
        && receivers.all(|receiver| receiver.selector.is_none())
}

impl QueueTally {
    /// Whether the totals of the finished messages agree with all that has happened since.
    pub(crate) fn agrees_with_finished(&self) -> bool {
        !self.finished.is_contradicted
            && self.ledger.abandonments.has_no_copies()
            && !self.ledger.messages.values().any(|life| self.finished.may_continue(life))
    }

    /// Forgets the finished messages. `is_correct` gets a tally that has only those, and judges them.
    pub(crate) fn forget_finished(&mut self, now: u64, is_correct: impl FnOnce(&QueueTally) -> bool) {
        self.finished.longest = self.longest_times();
        let mut is_forgettable = find_forgettable(&self.ledger, now).into_iter();
        let all = std::mem::take(&mut self.ledger.messages);
        let (forgettable, kept) = all.into_iter().partition(|_| is_forgettable.next() == Some(true));

        self.set_messages(forgettable);
        self.accounts = accounting::compute(&self.ledger);
        self.finished.is_contradicted |= !is_correct(self);
        self.finished.totals = self.totals();
        for life in self.ledger.messages.values() {
            let publisher = life.publisher.expect("a finished message was published");
            let latest = self.finished.latest.entry(publisher).or_default();
            *latest = (life.sequence, life.steps[0].event).max(*latest);
        }

        self.set_messages(kept);
        self.ledger.forget_entries();
    }

    fn set_messages(&mut self, messages: Table<u64, MessageLife>) {
        self.ledger.messages = messages;
        self.accounts.clear();
        self.discard_derived();
    }
}

/// Decides for each message of the ledger. Of each range of finished messages that a consumer got in order, the first and
/// the last keep their histories. So any other message is still compared with its neighbours.
fn find_forgettable(ledger: &Ledger, now: u64) -> Vec<bool> {
    let is_finished: Vec<bool> = ledger.messages.values().map(|life| is_finished(life, now)).collect();
    let mut inner_deliveries = vec![0; is_finished.len()];
    // The last two messages of each stream's current range.
    let mut ranges: Table<_, [Option<usize>; 2]> = Table::default();
    for delivery in first_deliveries(ledger, &|_| true) {
        let range = ranges.entry(stream_of(ledger, &delivery)).or_default();
        if !is_finished[delivery.message] || delivery.overtaken_by.is_some() {
            *range = [None, None];
            continue;
        }
        if let [Some(_), Some(inner)] = *range {
            inner_deliveries[inner] += 1;
        }
        *range = [range[1], Some(delivery.message)];
    }
    let messages = ledger.messages.values().zip(inner_deliveries);
    messages.map(|(life, inner)| inner > 0 && inner == life.queues.len()).collect()
}

fn is_finished(life: &MessageLife, now: u64) -> bool {
    let is_usual = |step: &MessageStep| {
        let is_usual_kind = matches!(
            step.kind,
            StepKind::Published
                | StepKind::Confirmed
                | StepKind::Enqueued
                | StepKind::Assigned
                | StepKind::Received { .. }
                | StepKind::Processed
                | StepKind::Settled(trace::Settlement::Ack)
                | StepKind::Removed(RemovalReason::Acked, _)
        );
        is_usual_kind && step.at + MIN_AGE <= now && step.queue.is_none_or(|queue| life.queues.contains(&queue))
    };
    let is_consumed_once = |queue: &Name| {
        life.count(*queue, StepKind::Processed) == 1
            && life.steps_in(*queue).filter(|step| step.is_receipt()).count() == 1
            && life.steps_in(*queue).any(|step| matches!(step.kind, StepKind::Removed(..)))
    };
    life.steps.iter().all(is_usual)
        && life.attempts() == 1
        && life.acceptance().is_some()
        && life.queues.iter().all(is_consumed_once)
}
