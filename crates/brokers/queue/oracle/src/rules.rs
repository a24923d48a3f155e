//! Checks whether a rule that the scenario set for a queue permits the removal of a message.

use plan::{Queue, QueueType};
use sorted::Set;
use trace::{DeadLetter, EventId, Name, RemovalReason, Settlement};

use super::ledger::Ledger;
use super::{MessageLife, MessageStep, StepKind};

/// Brokers compare whole milliseconds, at both ends of a time to live.
const TTL_TOLERANCE_NS: u64 = 2_000_000;

/// The rules of one queue, for one stay of a message in it.
#[derive(Clone, Copy)]
pub(crate) struct Rules<'a> {
    pub ledger: &'a Ledger,
    pub life: &'a MessageLife,
    pub queue: Name,
    /// The queue's declaration, with the effect of its policies.
    pub spec: Option<&'a Queue>,
    /// The earliest time at which the message can have entered the queue, in nanoseconds.
    pub entered_at: u64,
    /// Dead-lettering removes the property `expiration`.
    pub is_dead_letter: bool,
}

impl<'a> Rules<'a> {
    /// The rules under each policy that the queue may have applied from the time `from` to the event, latest first.
    /// There is at least one.
    pub fn in_force(&self, from: u64, until: EventId) -> Vec<Rules<'a>> {
        let specs = self.ledger.managed.specs(self.queue, &self.ledger.context, from, until);
        let under = |spec| Rules { spec: Some(spec), ..*self };
        if specs.is_empty() { vec![*self] } else { specs.into_iter().map(under).collect() }
    }

    fn limit(&self, argument: &str) -> Option<u64> {
        u64::try_from(self.spec?.integer(argument)?).ok()
    }

    /// The dead-letter exchange, and the routing key that replaces the message's.
    pub fn dead_letter_route(&self) -> Option<(Name, Option<Name>)> {
        dead_letter_route(self.spec?)
    }

    fn ttl_ns(&self) -> Option<u64> {
        let publisher = self.life.publisher.and_then(|node| self.ledger.context.publisher(node));
        let own = publisher.and_then(|it| it.expiration).filter(|_| !self.is_dead_letter).map(|it| it.nanos());
        own.into_iter().chain(self.limit("x-message-ttl").map(|ms| ms.saturating_mul(1_000_000))).min()
    }

    /// Whether a program may have given the message a time to live. Without the brokers' events, expiry would otherwise
    /// explain every loss of a program's message.
    fn may_have_own_ttl(&self) -> bool {
        let Ledger { context, expiring_publishers, .. } = self.ledger;
        let has_ttl = |step: &MessageStep| step.kind == StepKind::Published && expiring_publishers.contains(&step.node);
        context.is_from_program(self.life) && (context.sees_brokers() || self.life.steps.iter().any(has_ttl))
    }

    /// The delivery limit that the queue has although the scenario sets none.
    pub fn default_delivery_limit(&self) -> Option<u64> {
        let context = &self.ledger.context;
        context.broker.default_delivery_limit(context, self.spec?)
    }

    fn delivery_limit(&self) -> Option<u64> {
        self.limit("x-delivery-limit").or_else(|| self.default_delivery_limit())
    }

    /// Whether so many messages can exceed a length limit. Bodies of unknown size can exceed any limit in bytes.
    fn is_over_length(&self, messages: u64) -> bool {
        let bytes = self.ledger.context.largest_body.map_or(u64::MAX, |size| size.saturating_mul(messages));
        self.limit("x-max-length").is_some_and(|limit| messages > limit)
            || self.limit("x-max-length-bytes").is_some_and(|limit| bytes > limit)
    }

    /// Whether the rule for `reason` is set and applied at the time `at`, with `backlog` messages in the queue.
    pub fn permit(&self, reason: RemovalReason, at: u64, backlog: u64) -> bool {
        match reason {
            RemovalReason::Rejected => self.life.count(self.queue, StepKind::Settled(Settlement::Reject)) > 0,
            // The time to live of a program's message is in no event.
            RemovalReason::Expired if self.may_have_own_ttl() => true,
            RemovalReason::Expired => {
                self.ttl_ns().is_some_and(|ttl| at + TTL_TOLERANCE_NS >= self.entered_at.saturating_add(ttl))
            }
            RemovalReason::MaxLength => self.is_over_length(backlog) && !self.spec.is_some_and(rejects_when_full),
            RemovalReason::DeliveryLimit => self.delivery_limit().is_some_and(|limit| self.deliveries() > limit),
            // No scenario purges a queue, and an acknowledgement counts only by the consumer's own event.
            RemovalReason::Acked | RemovalReason::Purged => false,
        }
    }

    /// The number of deliveries. A client misses those that are lost with its connection, but sees them in the header.
    fn deliveries(&self) -> u64 {
        let by_header = self.life.steps_in(self.queue).filter_map(|step| match step.kind {
            StepKind::Received { delivery_count, .. } => Some(u64::from(delivery_count) + 1),
            _ => None,
        });
        match self.ledger.context.sees_brokers() {
            true => self.life.count(self.queue, StepKind::Assigned) as u64,
            false => by_header.max().unwrap_or(0),
        }
    }

    /// Without the brokers' events: the removal that a rule can have made before the run ended.
    pub fn infer_removal(&self) -> Option<MessageStep> {
        use RemovalReason as R;
        let (now, published) = (self.ledger.state.at, self.ledger.messages.len() as u64);
        let reasons = [R::Rejected, R::DeliveryLimit, R::Expired, R::MaxLength];
        let reason = reasons.into_iter().find(|reason| self.permit(*reason, now, published))?;
        let dead_letter = if self.dead_letter_route().is_some() { DeadLetter::AtMostOnce } else { DeadLetter::No };
        let last = self.life.steps_in(self.queue).next_back().unwrap_or(&self.life.steps[0]);
        Some(MessageStep { kind: StepKind::Removed(reason, dead_letter), ..*last })
    }

    /// Whether the scenario's declaration of the queue orders a deletion for this reason of `QueueDeleted`.
    pub fn permit_deletion(&self, reason: &str) -> bool {
        self.spec.is_some_and(|spec| match reason {
            "auto-delete" => spec.auto_delete,
            "owner-closed" => spec.exclusive,
            "expired" => spec.integer("x-expires").is_some(),
            _ => false,
        })
    }
}

/// The queue's dead-letter exchange, and the routing key that replaces a message's.
pub(crate) fn dead_letter_route(queue: &Queue) -> Option<(Name, Option<Name>)> {
    Some((Name::new(queue.text("x-dead-letter-exchange")?), queue.text("x-dead-letter-routing-key").map(Name::new)))
}

/// Whether the message can enter `target` as a dead letter of `source`, under any policy that `source` had meanwhile.
pub(crate) fn may_dead_letter_to(ledger: &Ledger, life: &MessageLife, source: Name, target: Name) -> bool {
    let (context, router) = (&ledger.context, &ledger.state.queueing.router);
    let leads_to_target = |(exchange, own_key): (Name, Option<Name>)| {
        // A program may have had any binding and any routing key, but cannot bind to the default exchange.
        if !context.programs.is_empty() {
            return !exchange.as_str().is_empty() || own_key.is_none_or(|key| key == target);
        }
        let headers = life.publisher.map(|node| router.headers(node, life.sequence)).unwrap_or_default();
        // An earlier queue of the message may have replaced its routing key.
        let replacements = life.steps.iter().filter_map(|step| dead_letter_route(context.queue(step.queue?)?)?.1);
        let keys: Set<Name> = replacements.chain([life.routing_key]).map(|key| own_key.unwrap_or(key)).collect();
        keys.iter().any(|key| router.route(exchange, *key, &headers).contains(&target))
    };
    let specs = ledger.managed.specs(source, context, life.steps[0].at, ledger.state.last);
    context.queue(source).is_none() || specs.into_iter().filter_map(dead_letter_route).any(leads_to_target)
}

/// Whether the queue dead-letters its messages after a time to live, as the waiting queue of a retry loop does.
pub(crate) fn is_delay_queue(queue: &Queue) -> bool {
    dead_letter_route(queue).is_some() && queue.arguments.contains_key("x-message-ttl")
}

/// Whether the queue nacks publishes while it is full. A quorum queue treats `reject-publish-dlx` as `drop-head`.
pub(crate) fn rejects_when_full(queue: &Queue) -> bool {
    match queue.text("x-overflow") {
        Some("reject-publish") => true,
        Some("reject-publish-dlx") => queue.queue_type != QueueType::Quorum,
        _ => false,
    }
}
