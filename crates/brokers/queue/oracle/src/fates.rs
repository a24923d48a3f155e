//! Determines the fate of every confirmed message in each of its queues. The consumers of a queue share its messages,
//! so together they are one reader.

use judge::{Fate, FateCause, FateRow, Resolution, service_of};
use plan::Ack;
use sorted::{Map, Set};
use trace::{EventId, Name, PublishFailure, RemovalReason};

use super::accounting::{Account, Disposition, copies, is_acknowledgement};
use super::ledger::Ledger;
use super::rules::is_delay_queue;
use super::{MessageLife, MessageStep, QueueTally, StepKind};

/// The fate of one confirmed message in one queue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MessageFate {
    /// The queue, or the exchange of a message that is routed nowhere.
    pub queue: Name,
    /// The final outcome.
    pub fate: Fate,
    /// The explanation, as in [`FateCause::why`]; empty if the fate needs none.
    pub why: String,
    /// The deciding event and its time in nanoseconds; [`EventId::ROOT`] if there is no single one.
    pub event: (EventId, u64),
}

impl QueueTally {
    /// The fates of one message.
    pub fn fates_of(&self, id: u64) -> Vec<MessageFate> {
        let index = self.ledger.messages.get_index_of(&id);
        self.accounts.iter().filter(|it| Some(it.message) == index).filter_map(|it| self.fate(it)).collect()
    }

    /// One row for each queue. Its `reader` lists the queue's consumers.
    pub(crate) fn fate_rows(&self) -> Vec<FateRow> {
        let mut rows: Map<Name, FateRow> = Map::new();
        for (queue, totals) in &self.finished.totals.queues {
            let acked = totals.records.acked;
            rows.insert(*queue, FateRow { acked, counts: [(Fate::Processed, acked)].into(), ..self.empty_row(*queue) });
        }
        for account in &self.accounts {
            let Some(MessageFate { queue, fate, why, event }) = self.fate(account) else { continue };
            let row = rows.entry(queue).or_insert_with(|| self.empty_row(queue));
            row.acked += 1;
            *row.counts.entry(fate).or_default() += 1;
            match row.causes.iter_mut().find(|cause| cause.fate == fate && cause.why == why) {
                Some(cause) => cause.count += 1,
                // The loss of a dead letter is explained in the queue that it was published to.
                None if why.is_empty() || (fate == Fate::Lost && account.is_dead_letter) => {}
                None => {
                    let first = self.ledger.messages[account.message].steps[0].event;
                    row.causes.push(FateCause { fate, count: 1, why, detail: String::new(), first, event });
                }
            }
        }
        rows.values_mut().for_each(|row| row.causes.sort_by(|a, b| (a.fate, &a.why).cmp(&(b.fate, &b.why))));
        rows.into_values().collect()
    }

    fn empty_row(&self, queue: Name) -> FateRow {
        let mut consumers: Vec<&str> = self.ledger.context.consumers_of(queue).iter().map(|it| it.as_str()).collect();
        let programs: Set<&str> = self.ledger.program_readers(queue).map(service_of).collect();
        let undeclared: Vec<&str> = programs.into_iter().filter(|it| !consumers.contains(it)).collect();
        consumers.extend(undeclared);
        let reader = Name::new(&if consumers.is_empty() { "no consumer".into() } else { consumers.join(", ") });
        let readers = consumers.into_iter().map(Name::new).collect();
        FateRow { topic: queue, reader, readers, is_group: false, acked: 0, counts: Map::new(), causes: Vec::new() }
    }

    pub(crate) fn fate(&self, account: &Account) -> Option<MessageFate> {
        let (ledger, queue) = (&self.ledger, account.queue);
        let life = &ledger.messages[account.message];
        let mut event = (EventId::ROOT, 0);
        let is_kept = !matches!(account.disposition.as_ref()?, Disposition::Lost(_) | Disposition::Unreadable(_));
        if let Some(Resolution { fate, last }) = ledger.resolve_abandoned(queue, life.id).filter(|_| is_kept) {
            let why = judge::explain_abandonment(fate, service_of(last.node), last.to).unwrap_or_default();
            return Some(MessageFate { queue, fate, why, event: (last.event, last.at) });
        }
        if let Some((fate, why)) = ledger.context.broker.fate(ledger, account) {
            return Some(MessageFate { queue, fate, why, event });
        }
        let is_program_ack =
            |step: &MessageStep| ledger.context.is_program(step.node) && is_acknowledgement(ledger, step);
        let (fate, why) = match (account.disposition.as_ref()?, life.count(queue, StepKind::Processed)) {
            (Disposition::Lost(loss), _) => {
                event = loss.event;
                (Fate::Lost, loss.why.clone())
            }
            (Disposition::Unreadable(unread), _) => {
                let fate = if account.is_lost(&self.excused) { Fate::Lost } else { Fate::Unread };
                (fate, format!("no broker serves {unread} at the end"))
            }
            (_, 1) => (Fate::Processed, String::new()),
            (_, 2..) => (Fate::ProcessedAgain, repetition_reason(ledger, life, queue).into()),
            (Disposition::Consumed, _) if life.steps_in(queue).any(is_program_ack) => {
                (Fate::Acknowledged, String::new())
            }
            (Disposition::Unchecked, _) if life.queues.is_empty() => {
                (Fate::Unchecked, "no queue received them, and the scenario does not declare their route".into())
            }
            (Disposition::Unchecked, _) => (Fate::Unchecked, format!("the scenario does not declare {queue}")),
            (Disposition::Consumed, _) => {
                let step = life.steps_in(queue).find(|step| is_acknowledgement(ledger, step))?;
                event = (step.event, step.at);
                (Fate::AckedOnly, unprocessed_reason(ledger.context.ack_mode(step.node)).into())
            }
            (Disposition::Left, _)
                if ledger.context.consumers_of(queue).is_empty() && ledger.program_readers(queue).next().is_none() =>
            {
                match ledger.context.queue(queue).is_some_and(is_delay_queue) {
                    true => (Fate::Unread, "they wait for their time to live to pass".into()),
                    false => (Fate::Unread, format!("{queue} has no consumer")),
                }
            }
            (Disposition::Left, _) if !ledger.holders(life, queue, ledger.settled().last).is_empty() => {
                (Fate::Unread, "a consumer holds them, within its `prefetch`, and has not finished them".into())
            }
            (Disposition::Left, _) => (Fate::Unread, format!("they are still in {queue}")),
            (Disposition::Held, _) => {
                (Fate::DeadLettered, format!("{queue} holds them until their target confirms them"))
            }
            (Disposition::DeadLettered(reason), _) => (Fate::DeadLettered, self.removal_reason(life, queue, *reason)),
            (Disposition::Dropped(reason), _) => (Fate::Dropped, self.removal_reason(life, queue, *reason)),
            (Disposition::Deleted(reason), _) => (Fate::Dropped, format!("{queue} was deleted ({reason})")),
            (Disposition::Managed(why), _) => (Fate::Dropped, (*why).into()),
            (Disposition::Unselected, _) => (Fate::Dropped, format!("no subscription of {queue} selects them")),
            (Disposition::BeforeSubscription, _) => {
                (Fate::SentBeforeStart, "they were sent before the consumer first subscribed".into())
            }
        };
        Some(MessageFate { queue, fate, why, event })
    }

    /// The rule that removed the message, with the settings behind it.
    fn removal_reason(&self, life: &MessageLife, queue: Name, reason: RemovalReason) -> String {
        let context = &self.ledger.context;
        let removal = life.steps_in(queue).rfind(|step| matches!(step.kind, StepKind::Removed(..)));
        let (managed, until) = (&self.ledger.managed, removal.map_or(EventId::ROOT, |step| step.event));
        let specs = managed.specs(queue, context, life.steps[0].at, until);
        let setting = |name: &str| Some(format!("{name}={}", specs.iter().find_map(|spec| spec.integer(name))?));
        let (text, settings) = match reason {
            RemovalReason::Rejected if removal.is_some_and(|step| managed.has_removed(life, step)) => {
                ("the management API rejected them", vec![])
            }
            RemovalReason::Rejected => ("a consumer rejected them without requeue", vec![]),
            RemovalReason::Expired => {
                // Dead-lettering removes the property `expiration`.
                let publisher = life.publisher.filter(|_| life.queues.contains(&queue));
                let own = publisher.and_then(|node| context.publisher(node)?.expiration);
                ("their time to live passed", vec![setting("x-message-ttl"), own.map(|it| format!("expiration={it}"))])
            }
            RemovalReason::MaxLength => {
                ("the queue was over its length limit", vec![setting("x-max-length"), setting("x-max-length-bytes")])
            }
            RemovalReason::DeliveryLimit => {
                let limit = setting("x-delivery-limit").unwrap_or_else(|| "x-delivery-limit".into());
                ("they exceeded the delivery limit", vec![Some(limit)])
            }
            RemovalReason::Acked | RemovalReason::Purged => unreachable!("no rule permits this removal"),
        };
        let settings: Vec<String> = settings.into_iter().flatten().collect();
        let text = if settings.is_empty() { text.into() } else { format!("{text} ({})", settings.join(", ")) };
        if context.sees_brokers() { text } else { format!("presumably {text}") }
    }
}

/// The reason why the queue's consumers processed the message more than once, by the message's own steps.
pub(crate) fn repetition_reason(ledger: &Ledger, life: &MessageLife, queue: Name) -> &'static str {
    let is_nack = |step: &MessageStep| matches!(step.kind, StepKind::Failed(PublishFailure::Nacked, _));
    let is_redelivery =
        |step: &MessageStep| matches!(step.kind, StepKind::Requeued | StepKind::Received { redelivered: true, .. });
    match copies(ledger, life, queue).len() > 1 && life.attempts() > 1 {
        true if life.steps.iter().any(is_nack) => {
            "the publisher sent them again after a nack, and the queue stored each copy"
        }
        true => "the publisher sent them again, and the queue stored both copies",
        false if life.count(queue, StepKind::Enqueued) > 1 && !life.queues.contains(&queue) => {
            "they arrived more than once as dead letters"
        }
        false if life.steps_in(queue).any(is_redelivery) => {
            "the queue got no acknowledgement, and delivered them again"
        }
        false => "their events show no cause",
    }
}

/// The reason why a consumer with this mode acknowledged a message that it never processed.
pub(crate) fn unprocessed_reason(ack: Ack) -> &'static str {
    match ack {
        Ack::Auto => "with ack = \"auto\" a message is gone once it is sent, even if the consumer then stops or fails",
        Ack::BeforeProcessing => {
            "with ack = \"before-processing\" a message is gone even if the consumer then stops or fails"
        }
        Ack::AfterProcessing => "the consumer must acknowledge only after processing",
    }
}
