//! Describes one message of a stored trace, for the report and the visualizer. The fates are the judge's own.

use judge::{ClusterJudge, Context, EndOfRun, Fate, Visibility};
use plan::{Plan, QueueOracleId, System};
use trace::{DeadLetter, Event, EventId, EventKind, Name, PublishFailure, RemovalReason, Settlement};

use super::broker::Broker;
use super::{MessageFate, MessageLife, MessageStep, QueueJudge, QueueTally, StepKind};

/// The steps and the outcomes of one message, as text.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MessageHistory {
    /// The message's id in events.
    pub id: u64,
    /// The message's name, such as `shop-0:17`; its id if the trace has no publisher.
    pub name: String,
    /// The steps in order.
    pub steps: Vec<HistoryStep>,
    /// One outcome for each queue, or a single one if the message has no fate.
    pub outcomes: Vec<MessageOutcome>,
    /// The event that decided the first bad outcome.
    pub decisive: Option<EventId>,
}

/// One line of a [`MessageHistory`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HistoryStep {
    /// The event's id.
    pub event: EventId,
    /// The event's time in nanoseconds.
    pub at: u64,
    /// The node that recorded the event.
    pub node: Name,
    /// A phrase that follows the node's name.
    pub text: String,
    /// Whether the step failed, or took the message off its normal way.
    pub is_failure: bool,
}

/// The outcome of a message in one queue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MessageOutcome {
    /// The text, such as `in mail: processed once`.
    pub text: String,
    /// Whether the outcome is a problem for the service.
    pub is_bad: bool,
}

impl MessageHistory {
    /// Replays a trace. A message has fates only if the plan is known and the trace covers the whole run.
    pub fn of(plan: Option<&Plan>, events: &[Event], id: u64) -> MessageHistory {
        let is_whole = events.first().is_some_and(|first| first.id == EventId(1))
            && events.iter().rev().any(|event| event.kind == EventKind::RunEnded);
        let system = plan.map_or_else(|| state::system_of(events), |plan| plan.system());
        let tally = replay(system, plan, events, is_whole);
        let broker = tally.ledger.context.broker;
        let Some(life) = tally.message(id) else {
            return MessageHistory { id, name: id.to_string(), ..MessageHistory::default() };
        };
        let fates = tally.fates_of(id);
        let decisive = fates.iter().filter(|it| is_bad(it.fate)).find_map(|it| find_event(events, it.event.0));
        let mut steps: Vec<HistoryStep> = life.steps.iter().map(|step| history_step(broker, life, step)).collect();
        // A loss can be decided by an event that names no message, such as a broker's stop.
        if let Some(event) = decisive.filter(|event| steps.iter().all(|step| step.event != event.id)) {
            let text = state::describe(system, &event.kind);
            steps.push(HistoryStep { event: event.id, at: event.at, node: event.node, text, is_failure: true });
            sorted::sort_by_key(&mut steps, |step| step.event);
        }
        let name = life.publisher.map_or(id.to_string(), |node| format!("{node}:{}", life.sequence));
        let outcomes =
            if fates.is_empty() { vec![without_fate(broker, life)] } else { fates.iter().map(outcome).collect() };
        MessageHistory { id, name, steps, outcomes, decisive: decisive.map(|event| event.id) }
    }
}

/// The id of the message that an event is about. For a violation, that of its cause or else of its evidence.
pub fn message_of(events: &[Event], event: &Event) -> Option<u64> {
    let own_message = |event: &Event| MessageStep::of(event).map(|(id, _)| id);
    let EventKind::Violation { evidence, .. } = &event.kind else { return own_message(event) };
    std::iter::once(&event.cause).chain(evidence.iter()).find_map(|id| own_message(find_event(events, *id)?))
}

fn find_event(events: &[Event], id: EventId) -> Option<&Event> {
    events.binary_search_by_key(&id, |event| event.id).ok().map(|index| &events[index])
}

fn replay(system: System, plan: Option<&Plan>, events: &[Event], is_whole: bool) -> QueueTally {
    let has_brokers = events.iter().any(|event| matches!(event.kind, EventKind::QueueDeclared { .. }));
    let context = match plan {
        Some(plan) => Context::for_queues(plan, if has_brokers { Visibility::All } else { Visibility::Clients }),
        None => {
            let mut context = Context::for_outside_clients(system);
            context.queues.iter_mut().for_each(|queues| queues.visibility = Visibility::All);
            context
        }
    };
    // `liveness` decides whether the messages in an unreadable queue count as lost.
    let mut oracles = plan.map(Plan::oracles).unwrap_or_default();
    oracles.retain(|slug| *slug == QueueOracleId::Liveness.slug());
    let (mut judge, mut findings) = (QueueJudge::new(context, &oracles), Vec::new());
    events.iter().for_each(|event| judge.observe(event, &mut findings));
    if let Some(last) = events.last().filter(|_| is_whole && plan.is_some()) {
        judge.finish(&EndOfRun { now: last.at, last_event: last.id, ..EndOfRun::default() }, &mut findings);
    }
    judge.tally
}

fn is_bad(fate: Fate) -> bool {
    matches!(fate, Fate::Lost | Fate::AckedOnly | Fate::SkippedAfterFailure)
        || matches!(fate, Fate::ProcessedAgain | Fate::ProcessedAndDeadLettered)
}

fn outcome(MessageFate { queue, fate, why, .. }: &MessageFate) -> MessageOutcome {
    // The steps explain the other fates.
    let why = if matches!(fate, Fate::Lost | Fate::AckedOnly) { format!(": {why}") } else { String::new() };
    MessageOutcome { text: format!("in {queue}: {}{why}", fate.label()), is_bad: is_bad(*fate) }
}

fn without_fate(broker: &dyn Broker, life: &MessageLife) -> MessageOutcome {
    let text = match (life.publisher, life.acceptance()) {
        (Some(_), None) => broker.texts().never_accepted,
        _ => "no fate: that needs the plan, and a trace of the whole run with its clients",
    };
    MessageOutcome { text: text.into(), is_bad: true }
}

fn history_step(broker: &dyn Broker, life: &MessageLife, step: &MessageStep) -> HistoryStep {
    let is_failure = match step.kind {
        StepKind::Failed(..) | StepKind::Refused(_) | StepKind::Requeued | StepKind::ProcessingFailed => true,
        StepKind::Suppressed | StepKind::Abandoned(..) => true,
        StepKind::Removed(reason, _) => reason != RemovalReason::Acked,
        _ => false,
    };
    let text = broker.describe_step(life, step).unwrap_or_else(|| describe(life, step));
    HistoryStep { event: step.event, at: step.at, node: step.node, text, is_failure }
}

fn describe(life: &MessageLife, step: &MessageStep) -> String {
    let queue = step.queue.map_or("", Name::as_str);
    match step.kind {
        StepKind::Published if step.event != life.steps[0].event => "published it again".into(),
        StepKind::Published if life.exchange.as_str().is_empty() => format!("published it to {}", life.routing_key),
        StepKind::Published => format!("published it to exchange {}", life.exchange),
        StepKind::Confirmed => "got the confirm".into(),
        StepKind::SentUnconfirmed => "sent it without a confirm".into(),
        StepKind::Failed(PublishFailure::Nacked, _) => "got a nack".into(),
        StepKind::Failed(PublishFailure::Returned, _) => "got it back as unroutable".into(),
        StepKind::Failed(PublishFailure::ConnectionLost, _) => "lost its channel before the confirm".into(),
        StepKind::Failed(PublishFailure::BufferFull, _) => "did not send it: its buffer was full".into(),
        StepKind::Enqueued => format!("enqueued it in {queue}"),
        StepKind::Refused(reason) if step.queue.is_none() => format!("did not enqueue it: {reason}"),
        StepKind::Refused(reason) => format!("did not enqueue it in {queue}: {reason}"),
        StepKind::Assigned => format!("delivered it from {queue}"),
        StepKind::Requeued => format!("requeued it in {queue}"),
        StepKind::Removed(RemovalReason::Acked, _) => format!("removed it from {queue}"),
        StepKind::Removed(reason, DeadLetter::No) => format!("dropped it from {queue}: {reason}"),
        StepKind::Removed(reason, _) => format!("dead-lettered it from {queue}: {reason}"),
        StepKind::Released => format!("released the dead letter in {queue}"),
        StepKind::Received { redelivered: true, .. } => format!("received it from {queue}, redelivered"),
        StepKind::Received { .. } => format!("received it from {queue}"),
        StepKind::Processed => "processed it".into(),
        StepKind::ProcessingFailed => "failed on it".into(),
        StepKind::Settled(Settlement::Ack) => "acknowledged it".into(),
        StepKind::Settled(Settlement::Requeue) => "gave it back".into(),
        StepKind::Settled(Settlement::Reject) => "rejected it".into(),
        StepKind::Drained => format!("found it in {queue} in the final read"),
        StepKind::Recovered => format!("recovered it from the store into {queue}"),
        StepKind::Abandoned(trace::Abandonment::Skipped, _) => "skipped it".into(),
        StepKind::Abandoned(_, to) => format!("copied it to {to}"),
        StepKind::Suppressed => "took it for a duplicate".into(),
    }
}
