//! Follows each confirmed message through its queues and their dead-letter exchanges, and decides whether it is safe or lost.

use plan::{ExchangeType, QueueType};
use trace::{DeadLetter, DrainOutcome, EventId, Name, RemovalReason};

use super::{local_random, loss};
use crate::accounting::{Account, Disposition, is_acknowledgement, is_left, is_readable};
use crate::ledger::Ledger;
use crate::loss::removed_without_rule;
use crate::rules::{Rules, may_dead_letter_to};
use crate::{MessageLife, MessageStep, StepKind, programs};

/// The arrival of a message in a queue.
#[derive(Clone, Copy)]
pub struct Arrival {
    pub queue: Name,
    pub routing_key: Name,
    /// The step that sent the message there: its first publish, or its removal from another queue.
    pub from: MessageStep,
}

impl Arrival {
    pub fn is_dead_letter(&self) -> bool {
        self.from.kind != StepKind::Published
    }
}

/// Adds the accounts of the message with this index in the ledger.
pub fn add_accounts(ledger: &Ledger, message: usize, accounts: &mut Vec<Account>) {
    let life = &ledger.messages[message];
    let (queues, is_accepted) = (expected_queues(ledger, life), life.acceptance().is_some());
    if queues.is_empty() {
        let queue = if life.exchange.as_str().is_empty() { life.routing_key } else { life.exchange };
        let at_deletion = life.queues.iter().find_map(|queue| loss::routed_to_deleted(ledger, life, *queue));
        let loss = at_deletion.unwrap_or_else(|| loss::unroutable(life));
        let disposition = is_accepted.then(|| Disposition::Lost(Box::new(loss)));
        accounts.push(Account { message, queue, is_dead_letter: false, disposition });
    }
    let mut trace = Trace { ledger, life, path: Vec::new(), targets: Vec::new() };
    let from = *life.steps.iter().find(|step| step.kind == StepKind::Published).expect("it has a publisher");
    for &queue in &queues {
        let disposition = is_accepted.then(|| trace.follow(Arrival { queue, routing_key: life.routing_key, from }));
        accounts.push(Account { message, queue, is_dead_letter: false, disposition });
    }
    for (queue, disposition) in trace.targets.into_iter().filter(|(queue, _)| !queues.contains(queue)) {
        accounts.push(Account { message, queue, is_dead_letter: true, disposition: Some(disposition) });
    }
}

/// The queues that must have got the message. A queue that a consumer declares counts only if it has the message, or if
/// the consumer was subscribed from the publish to the confirm.
fn expected_queues(ledger: &Ledger, life: &MessageLife) -> Vec<Name> {
    let (published, accepted) = (life.steps[0].event, life.acceptance().unwrap_or(&life.steps[0]).event);
    let was_subscribed = |queue: Name| {
        let mut all = ledger.history(queue).into_iter().flat_map(|history| history.subscriptions.values()).flatten();
        all.any(|it| it.is_open_at(published) && it.is_open_at(accepted))
    };
    let is_expected = |queue: &Name| {
        ledger.context.queue(*queue).is_none_or(|spec| spec.owner.is_none())
            || life.steps_in(*queue).any(|step| !matches!(step.kind, StepKind::Refused(_)))
            || was_subscribed(*queue)
    };
    let mut queues: Vec<Name> = life.queues.iter().copied().filter(is_expected).collect();
    local_random::keep_chosen(ledger, life, &mut queues);
    // Without the brokers' events, a queue that has lost the message looks like one that never got it. So the plan's
    // route holds, unless it depends on the headers of a program's message.
    let has_headers =
        || ledger.context.router.topology.exchanges.iter().any(|it| it.exchange_type == ExchangeType::Headers);
    let is_guess = ledger.context.sees_brokers() || (ledger.context.is_from_program(life) && has_headers());
    if !ledger.context.programs.is_empty() && is_guess {
        programs::keep_observed(life, &mut queues);
    }
    if queues.is_empty() {
        // An alternate exchange takes the message while such a queue is absent.
        let accepted = life.steps.iter().filter(|step| !matches!(step.kind, StepKind::Refused(_)));
        queues.extend(accepted.chain(&life.steps).find_map(|step| step.queue));
    }
    queues
}

/// Follows one message through its queues.
struct Trace<'a> {
    ledger: &'a Ledger,
    life: &'a MessageLife,
    /// The queues from which the message was dead-lettered on the way to the current one.
    path: Vec<Name>,
    /// The dead-letter targets so far.
    targets: Vec<(Name, Disposition)>,
}

impl Trace<'_> {
    fn follow(&mut self, arrival: Arrival) -> Disposition {
        let (ledger, life, queue) = (self.ledger, self.life, arrival.queue);
        if ledger.context.is_undeclared(queue)
            && let Some(disposition) = programs::follow_undeclared(ledger, life, queue)
        {
            return disposition;
        }
        if life.steps_in(queue).any(|step| is_acknowledgement(ledger, step)) {
            return Disposition::Consumed;
        }
        if is_left(ledger, life, queue) {
            return Disposition::Left;
        }
        let (spec, entered_at) = (ledger.context.queue(queue), arrival.from.at);
        let rules = Rules { ledger, life, queue, spec, entered_at, is_dead_letter: arrival.is_dead_letter() };
        let is_removal =
            |step: &&MessageStep| step.event > arrival.from.event && matches!(step.kind, StepKind::Removed(..));
        if let Some(removal) = life.steps_in(queue).rfind(is_removal) {
            return self.judge_removal(&rules, arrival, removal);
        }
        if let Some(reason) = self.ordered_deletion(&rules, arrival) {
            return Disposition::Deleted(reason);
        }
        if !is_readable(ledger, queue) {
            return Disposition::Unreadable(queue);
        }
        let is_inferred = !ledger.context.sees_brokers() && !self.path.contains(&queue);
        match is_inferred.then(|| rules.infer_removal()).flatten() {
            Some(removal) => self.follow_removal(&rules, arrival, removal),
            None => Disposition::Lost(Box::new(loss::missing(ledger, life, arrival))),
        }
    }

    /// Decides about a removal that the queue has reported.
    fn judge_removal(&mut self, rules: &Rules, arrival: Arrival, removal: &MessageStep) -> Disposition {
        let StepKind::Removed(reason, dead_letter) = removal.kind else { unreachable!("the step is a removal") };
        // A message keeps the time to live with which it has entered the queue.
        let since = if reason == RemovalReason::Expired { rules.entered_at } else { removal.at };
        let permits = |rules: &Rules| rules.permit(reason, removal.at, self.ledger.backlog_before(removal));
        let mut current = rules.in_force(removal.at, removal.event);
        let latest = current[0];
        match (self.ledger.managed.has_removed(self.life, removal), reason) {
            (true, RemovalReason::Purged) => return Disposition::Managed("the management API purged the queue"),
            (true, RemovalReason::Acked) => return Disposition::Managed("the management API fetched them"),
            (true, _) => {}
            (false, _) if rules.in_force(since, removal.event).iter().any(permits) => {}
            (false, _) => return Disposition::Lost(Box::new(removed_without_rule(&latest, removal, reason))),
        }
        // Just after a change of policies, the queue may still have used its earlier dead-letter exchange.
        current.retain(|rules| rules.dead_letter_route().is_some() == (dead_letter != DeadLetter::No));
        let known_targets = self.targets.len();
        for rules in current.iter().skip(1) {
            match self.follow_removal(rules, arrival, *removal) {
                Disposition::Lost(_) => self.targets.truncate(known_targets),
                disposition => return disposition,
            }
        }
        self.follow_removal(current.first().unwrap_or(&latest), arrival, *removal)
    }

    /// The reason for a deletion of the queue that its declaration or an operator orders, and that took the message.
    fn ordered_deletion(&self, rules: &Rules, arrival: Arrival) -> Option<Name> {
        let history = self.ledger.history(arrival.queue)?;
        if self.ledger.context.sees_brokers() {
            // An earlier attempt of the publisher may predate a deletion that did not affect the message.
            let enqueued = self.life.steps_in(arrival.queue).rfind(|step| step.kind == StepKind::Enqueued);
            let since = enqueued.map_or(arrival.from.event, |step| step.event.max(arrival.from.event));
            let deletion = history.deletions.iter().find(|it| it.event > since)?;
            let permits = |rules: &Rules| rules.permit_deletion(deletion.name.as_str());
            let is_ordered = self.ledger.managed.has_deleted(deletion.event)
                || rules.in_force(deletion.at, deletion.event).iter().any(permits);
            return is_ordered.then_some(deletion.name);
        }
        let mut subscriptions = history.subscriptions.values().flatten();
        let may_be_deleted = subscriptions.any(|it| it.ended.is_some_and(|ended| ended > arrival.from.event))
            || matches!(history.final_read, Some((DrainOutcome::Missing, _)));
        let reason =
            ["owner-closed", "auto-delete", "expired"].into_iter().find(|reason| rules.permit_deletion(reason));
        reason.filter(|_| may_be_deleted).map(Name::new)
    }

    /// Follows a removal that a rule permits.
    fn follow_removal(&mut self, rules: &Rules, arrival: Arrival, removal: MessageStep) -> Disposition {
        let StepKind::Removed(reason, dead_letter) = removal.kind else { unreachable!("the step is a removal") };
        let Some((exchange, routing_key)) = rules.dead_letter_route() else {
            return match reason == RemovalReason::DeliveryLimit && rules.default_delivery_limit().is_some() {
                true => Disposition::Lost(Box::new(loss::default_delivery_limit(&removal))),
                false => Disposition::Dropped(reason),
            };
        };
        let was_released = |step: &MessageStep| step.kind == StepKind::Released && step.event > removal.event;
        let is_held = dead_letter == DeadLetter::AtLeastOnce && !self.life.steps_in(arrival.queue).any(was_released);
        let known_targets = self.targets.len();
        self.path.push(arrival.queue);
        let failure = self.follow_dead_letter(exchange, routing_key.unwrap_or(arrival.routing_key), removal);
        self.path.pop();
        match failure {
            None => Disposition::DeadLettered(reason),
            Some(_) if is_held && !is_readable(self.ledger, arrival.queue) => Disposition::Unreadable(arrival.queue),
            Some(_) if is_held && !self.was_deleted_after(arrival.queue, removal.event) => {
                self.targets.truncate(known_targets);
                Disposition::Held
            }
            Some(failure) => failure,
        }
    }

    /// Follows a dead letter into its targets, and returns the first disposition that does not account for it.
    fn follow_dead_letter(&mut self, exchange: Name, routing_key: Name, from: MessageStep) -> Option<Disposition> {
        let router = &self.ledger.state.queueing.router;
        let headers = self.life.publisher.map(|node| router.headers(node, self.life.sequence)).unwrap_or_default();
        let mut queues = router.route(exchange, routing_key, &headers);
        local_random::keep_chosen(self.ledger, self.life, &mut queues);
        if !self.ledger.context.programs.is_empty() {
            // A program may have declared the exchange or its bindings.
            let mut later = self.life.steps.iter().filter(|step| step.event > from.event);
            let target = later.find(|step| step.kind == StepKind::Enqueued).and_then(|step| step.queue);
            queues.extend(target.filter(|queue| !queues.contains(queue)));
            programs::keep_observed(self.life, &mut queues);
        }
        if queues.is_empty() {
            return Some(Disposition::Lost(Box::new(loss::unroutable_dead_letter(&from, exchange, routing_key))));
        }
        let mut failure = None;
        for queue in queues {
            let disposition = self.follow(Arrival { queue, routing_key, from });
            if matches!(disposition, Disposition::Lost(_) | Disposition::Unreadable(_)) {
                failure.get_or_insert_with(|| disposition.clone());
            }
            if self.targets.iter().all(|(known, _)| *known != queue) {
                self.targets.push((queue, disposition));
            }
        }
        failure
    }

    fn was_deleted_after(&self, queue: Name, event: EventId) -> bool {
        self.ledger.history(queue).is_some_and(|history| history.deletions.iter().any(|it| it.event > event))
    }
}

/// The steps that prove a copy of the message in the queue, without those that it got as a dead letter.
pub fn copies<'a>(ledger: &Ledger, life: &'a MessageLife, queue: Name) -> Vec<&'a MessageStep> {
    if !ledger.context.sees_brokers() {
        return life.steps_in(queue).filter(|step| step.is_unmarked_receipt()).collect();
    }
    let dead_letters = |step: &MessageStep| match step.kind {
        StepKind::Removed(_, dead_letter) => dead_letter != DeadLetter::No,
        // `reject-publish-dlx` dead-letters the message that it refuses.
        StepKind::Refused(reason) => reason.as_str() == "queue-full" && step.queue != Some(queue),
        _ => false,
    };
    let may_arrive = |step: &MessageStep| step.queue.is_some_and(|from| may_dead_letter_to(ledger, life, from, queue));
    let steps = life.steps.iter().take_while(|step| !(dead_letters(step) && may_arrive(step)));
    let mut copies: Vec<_> =
        steps.filter(|step| step.queue == Some(queue) && step.kind == StepKind::Enqueued).collect();
    if ledger.context.queue(queue).is_some_and(|spec| spec.queue_type == QueueType::Mirrored) {
        // A promoted mirror accepts a message again that its master had not passed on.
        let on_one_broker = copies.iter().map(|copy| copies.iter().filter(|it| it.node == copy.node).count()).max();
        copies.truncate(life.attempts().max(on_one_broker.unwrap_or(0)));
    }
    copies
}
