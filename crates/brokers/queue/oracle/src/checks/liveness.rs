//! `liveness` (Q5): checks that the cluster has recovered by the end of settle.
//!
//! - Every queue has a leader, and the final read reaches its end.
//! - Every running consumer is subscribed, by its own account and by its broker's, and gets the messages that wait.
//! - No consumer is stuck on a message on which it fails.
//! - Every message of a running publisher has an outcome, and the last one that it sent during settle was not nacked.
//! - No running publisher has stopped sending.
//! - Every at-least-once dead letter is released or published again, if half of settle is long enough for two retries.
//!
//! The signature is `partitioned` if nodes of RabbitMQ 3.10 have stayed in separate partitions. On ActiveMQ a primary must hold
//! the lock of a running store, and the signature names the obstacle.
//!
//! Sources: the issues in the catalogue of flaws.
//! Legal: nacks from a full queue, and returns; messages that were pending when their publisher stopped; consumers that
//! are busy; a queue that provably cannot recover, because too few of its members are in the live core or kept their disks;
//! a client that is connected to a broker outside the live core; a program without a subscription, while no message waits.
//! The time that each recovery takes is checked in module `recovery`.

use judge::{Findings, LivenessExemption, ProducerActivity, ViolationDraft};
use sorted::{Map, Set};
use state::{ClusterState, QueueState};
use trace::{DeadLetter, EventId, Name, Partition, Phase, PublishFailure, Settlement};

use crate::accounting::is_readable;
use crate::broker::Problem;
use crate::judge::{FinalContext, Grouped, QueueOracle};
use crate::ledger::Ledger;
use crate::rules::rejects_when_full;
use crate::tally::failure_label;
use crate::{MessageLife, MessageStep, StepKind};

/// The time for which a message may wait while the queue's consumers are idle and get nothing.
const MAX_STALL_NS: u64 = 5_000_000_000;

pub(super) struct Liveness;

impl QueueOracle for Liveness {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        // A queue with a problem explains its publishers' problems, so these are not reported as well.
        let mut unavailable = Set::new();
        for queue in ctx.ledger.judged_queues() {
            if let Some(proof) = ctx.broker().prove_unrecoverable(ctx, queue) {
                let partition = Partition { topic: queue, index: 0 };
                findings.stats.exemptions.push(LivenessExemption { partition, group: None, proof });
                unavailable.insert(queue);
                continue;
            }
            findings.count_check();
            let problem = check_queue(ctx, queue).inspect(|_| _ = unavailable.insert(queue));
            let of_consumers = match &problem {
                // A problem of the queue may be allowed, and does not explain a consumer that fails on a message.
                Some(_) => check_poison(ctx, queue),
                None => check_poison(ctx, queue)
                    .or_else(|| check_redelivery_loop(ctx, queue))
                    .or_else(|| check_consumers(ctx, queue)),
            };
            for (kind, problem, evidence) in problem.into_iter().chain(of_consumers) {
                let draft = draft(ctx, kind, problem).in_queue(queue);
                findings.raise(draft.with_evidence([evidence]));
            }
        }
        findings
            .stats
            .exemptions
            .extend(ctx.ledger.connections.keys().filter_map(|client| excuse_client(ctx, *client)));
        check_publishers(ctx, &unavailable, findings);
        check_silence(ctx, findings);
        // A dead letter waits without a trace for a target that is unavailable.
        if unavailable.is_empty() {
            check_dead_letters(ctx, findings);
        }
    }
}

/// Drafts a violation, and names a lasting partition as its cause if there is one.
fn draft(ctx: &FinalContext, kind: &str, summary: String) -> ViolationDraft {
    let is_of_consumer = matches!(kind, "poison-record" | "crash-loop");
    match ctx.broker().lasting_partition(ctx).filter(|_| !is_of_consumer) {
        Some(partition) => ctx.draft("partitioned", format!("{summary}; {partition}"), Default::default()),
        None => ctx.draft(kind, summary, Default::default()),
    }
}

/// The exemption of a running client whose broker is outside the live core. No queue is exempt because of it.
fn excuse_client(ctx: &FinalContext, client: Name) -> Option<LivenessExemption> {
    let is_running = ctx.ledger.settled().nodes.get(&client).is_some_and(|node| node.up);
    let broker = ctx.broker_outside_core(client).filter(|_| is_running)?;
    let proof = format!("{client} is connected to {broker}, which is outside the live core");
    Some(LivenessExemption { partition: Partition { topic: Name::new(""), index: 0 }, group: Some(client), proof })
}

pub(crate) fn is_led(queue: &QueueState) -> bool {
    queue.leader.is_some() && queue.leaderless_since.is_none()
}

fn check_queue(ctx: &FinalContext, name: Name) -> Option<Problem> {
    if let Some(problem) = ctx.broker().check_cluster(ctx) {
        return Some(problem);
    }
    if let Some(queue) = ctx.ledger.settled().queue(name.as_str()).filter(|queue| !is_led(queue)) {
        return Some(("leaderless", "no broker serves the queue at the end of settle".into(), queue.event));
    }
    let read = ctx.ledger.final_read(name).map_or(EventId::ROOT, |(_, event)| event);
    (!is_readable(ctx.ledger, name))
        .then(|| ("unreadable", "the final read could not reach the end of the queue".into(), read))
}

fn check_poison(ctx: &FinalContext, name: Name) -> Option<Problem> {
    let (life, failure) = ctx.find_poison(name)?;
    let (consumer, message) = (Name::new(judge::service_of(failure.node)), life.label());
    let (kind, problem) = match ctx.ledger.context.blocking_consumers[&consumer] {
        true => {
            ("crash-loop", format!("is in a crash loop: it crashes on {message}, and gets it again after a restart"))
        }
        false => {
            ("poison-record", format!("is stuck on {message}: every attempt fails, and nothing ends the attempts"))
        }
    };
    Some((kind, format!("{consumer} {problem}"), failure.event))
}

/// A message that is still in the queue, although it was processed three times, the last of them during settle.
fn check_redelivery_loop(ctx: &FinalContext, name: Name) -> Option<Problem> {
    let settle = ctx.ledger.settled().at.saturating_sub(ctx.context.bounds.settle_ns);
    ctx.left_in(name).find_map(|life| {
        let times = life.count(name, StepKind::Processed);
        let last = life.steps_in(name).rfind(|step| step.kind == StepKind::Processed)?;
        let problem = format!("{} was processed {times} times, and is still in the queue", life.label());
        (times >= 3 && last.at >= settle).then_some(("redelivery-loop", problem, last.event))
    })
}

fn check_consumers(ctx: &FinalContext, name: Name) -> Option<Problem> {
    let (ledger, state) = (ctx.ledger, ctx.ledger.settled());
    let (consumers, queue) = (ctx.served_consumers(name), state.queueing.queues.get(&name));
    let is_deleted = queue.is_some_and(|queue| queue.deleted) && !ledger.context.properties.creates_queues_on_demand;
    let stalled =
        find_stalled(ctx, name, &consumers).filter(|_| !ctx.broker().is_blocked_by_unselected(ctx, name, &consumers));
    for &client in &consumers {
        let subscription = ledger.subscription(name, client, state.last);
        // A program may use Basic.Get, or subscribe only from time to time.
        if ledger.context.is_program(client) && (stalled.is_none() || subscription.is_none()) {
            continue;
        }
        let Some(open) = subscription.filter(|it| it.is_open_at(state.last)) else {
            let ended = subscription.and_then(|it| it.ended).unwrap_or(state.nodes[&client].event);
            // A consumer that crashes on a message is between two subscriptions for a moment.
            if is_starting(state, client) {
                continue;
            }
            let reason = if is_deleted { ", because the queue was deleted" } else { "" };
            return Some(("unsubscribed", format!("{client} is not subscribed at the end of settle{reason}"), ended));
        };
        let is_known = match ledger.context.sees_brokers() {
            true => queue.is_some_and(|queue| queue.consumers.values().any(|it| it.client == client)),
            false => !has_outlived_broker(ledger, client, open.began),
        };
        if !is_known {
            let reason = if is_deleted { "the broker has deleted the queue" } else { "the queue has no such consumer" };
            let evidence = queue.filter(|_| is_deleted).map_or(open.began, |queue| queue.event);
            let belief = ledger.context.texts().forgotten;
            return Some(("consumer-forgotten", format!("{client} {belief} and gets nothing: {reason}"), evidence));
        }
    }
    let waiting = stalled?;
    let problem = format!("{} waits in the queue, while its consumers are idle and get nothing", waiting.label());
    Some(("no-deliveries", problem, waiting.steps[0].event))
}

/// Whether the client's broker has stopped since the event, and before the end of settle, without the client's
/// noticing.
fn has_outlived_broker(ledger: &Ledger, client: Name, since: EventId) -> bool {
    let mut stops = ledger.stops.iter().filter(|stop| (since..ledger.settled().last).contains(&stop.event));
    stops.any(|stop| ledger.connections.get(&client) == Some(&stop.name))
}

/// Whether the client's process started too recently to be judged.
fn is_starting(state: &ClusterState, client: Name) -> bool {
    state.nodes[&client].started_at + MAX_STALL_NS > state.at
}

/// A message that has waited in the queue for [`MAX_STALL_NS`], during which no consumer received or held any.
fn find_stalled<'a>(ctx: &'a FinalContext, queue: Name, consumers: &[Name]) -> Option<&'a MessageLife> {
    let (ledger, state) = (ctx.ledger, ctx.ledger.settled());
    let is_recent = |at: u64| at + MAX_STALL_NS > state.at;
    let is_waiting = |life: &MessageLife| {
        let before_read = || life.steps.iter().take_while(|step| step.event < state.last);
        // Without the brokers' events, a rejected message may have waited in another queue.
        let may_be_elsewhere = !ledger.context.sees_brokers()
            && before_read().any(|step| step.kind == StepKind::Settled(Settlement::Reject));
        let arrived_during_read =
            life.steps_in(queue).any(|step| step.kind == StepKind::Enqueued && step.event > state.last);
        let is_wanted = consumers.iter().any(|it| !is_starting(state, *it) && ledger.context.selects(*it, life));
        is_wanted && !may_be_elsewhere && !arrived_during_read && !before_read().any(|step| is_recent(step.at))
    };
    let is_in_progress = |life: &MessageLife| {
        life.steps_in(queue)
            .any(|step| step.event < state.last && is_recent(step.at) && trace::broker_id(step.node).is_none())
            || (ledger.holders(life, queue, state.last).iter())
                .any(|it| ledger.context.ack_mode(it.node) != plan::Ack::Auto)
    };
    let waiting = ctx.left_in(queue).find(|life| is_waiting(life))?;
    (!ctx.tally.messages_in(queue).any(is_in_progress)).then_some(waiting)
}

/// Reports held dead letters that had no step during two retry intervals. A target that refuses one leaves a step.
/// Letters may wait behind the worker's prefetch, while the worker publishes the earlier ones again.
fn check_dead_letters(ctx: &FinalContext, findings: &mut Findings) {
    let state = ctx.ledger.settled();
    let window = ctx.ledger.context.dead_letter_retry_ns.map(|retry| 2 * retry + MAX_STALL_NS);
    let Some(window) = window.filter(|it| 2 * it <= ctx.context.bounds.settle_ns && ctx.ledger.context.sees_brokers())
    else {
        return;
    };
    let (mut idle, mut retried) = (Vec::new(), Set::new());
    for life in ctx.ledger.messages.values() {
        let before_read = || life.steps.iter().take_while(|step| step.event < state.last);
        let is_holding = |step: &&MessageStep| matches!(step.kind, StepKind::Removed(_, DeadLetter::AtLeastOnce));
        let Some((removal, queue)) = before_read().filter(is_holding).last().and_then(|it| Some((it, it.queue?)))
        else {
            continue;
        };
        findings.count_check();
        let was_released =
            life.steps_in(queue).any(|step| step.kind == StepKind::Released && step.event > removal.event);
        let is_idle = before_read().all(|step| step.at + window < state.at);
        if is_idle && !was_released && state.queue(queue.as_str()).is_some_and(|it| it.held() > 0) {
            idle.push((life, removal, queue));
        }
        retried.extend((!is_idle).then_some(queue));
    }
    let mut violations = Grouped::default();
    for (life, removal, queue) in idle {
        if !(ctx.ledger.stalled_dead_letters.contains(&queue) && retried.contains(&queue)) {
            violations.add(queue, "dead-letter-held", &|kind| {
                let summary = format!("{} is still held as a dead letter, and is not published again", life.label());
                ctx.draft(kind, summary, Default::default()).with_evidence([removal.event])
            });
        }
    }
    violations.raise(findings);
}

fn check_publishers(ctx: &FinalContext, unavailable: &Set<Name>, findings: &mut Findings) {
    let (ledger, state) = (ctx.ledger, ctx.ledger.settled());
    let settle_began = state.phase.filter(|(phase, _)| *phase == Phase::Settle).map_or(state.at, |(_, at)| at);
    let (texts, flow_control) = (ledger.context.texts(), ctx.broker().flow_control(ctx));
    let (mut violations, mut last_messages) = (Grouped::default(), Map::new());
    // Only a message with an outcome is forgotten.
    findings.count_checks(ctx.tally.finished.totals.total.acked as usize);
    for life in ledger.messages.values().filter(|life| !life.queues.iter().any(|queue| unavailable.contains(queue))) {
        let (first, process) = (life.steps[0], state.nodes.get(&life.steps[0].node));
        let has_run_since = process.is_some_and(|it| it.up && it.started_at <= first.at);
        let Some(publisher) = life.publisher.filter(|_| has_run_since) else { continue };
        if ctx.broker_outside_core(publisher).is_some() {
            continue;
        }
        findings.count_check();
        // A program may publish until the very end, and may close its channel without waiting for the confirm.
        let is_program = ledger.context.is_program(publisher);
        if is_program && first.at + MAX_STALL_NS > state.at {
            continue;
        }
        if first.at >= settle_began && !is_program {
            last_messages.insert(publisher, life);
        }
        if !life.has_outcome() && !is_refused_by_rule(ctx, life) {
            let is_blocked = state.queueing.publishers.get(&publisher).is_some_and(|it| it.is_blocked_by_alarm);
            let (kind, reason) = match (flow_control, is_blocked) {
                (Some(limit), _) => ("flow-control", Some(format!(": {limit}, and stops producers"))),
                (None, true) => ("blocked-by-alarm", Some(": an alarm blocks the publisher".into())),
                (None, false) => (texts.no_outcome, None),
            };
            violations.add(life.queues.first().copied().unwrap_or(life.exchange), kind, &|kind| {
                let reason = reason.clone().or_else(|| ctx.broker().describe_send_backlog(ctx, publisher));
                let (response, reason) = (texts.response, reason.unwrap_or_default());
                let summary = format!("{} still has no {response} at the end of settle{reason}", life.label());
                draft(ctx, kind, summary).with_evidence([first.event])
            });
        }
    }
    for life in last_messages.into_values().filter(|life| life.acceptance().is_none() && !is_refused_by_rule(ctx, life))
    {
        let Some((reason, false)) = life.last_failure() else { continue };
        let (kind, reason) = match flow_control {
            Some(limit) => ("flow-control", limit.into()),
            None => (texts.last_failed, failure_label(&ledger.context, reason)),
        };
        violations.add(life.queues.first().copied().unwrap_or(life.exchange), kind, &|kind| {
            let summary = format!("{}, the last that it sent after healing, failed: {reason}", life.label());
            draft(ctx, kind, summary).with_evidence([life.steps[0].event])
        });
    }
    violations.raise(findings);
}

fn check_silence(ctx: &FinalContext, findings: &mut Findings) {
    let state = ctx.ledger.settled();
    let Some((Phase::Settle, healed)) = state.phase else { return };
    for &node in ctx.context.clients.keys() {
        let Some(process) = state.nodes.get(&node).filter(|it| it.up && !it.paused) else { continue };
        let mut last = (process.started_at, process.event);
        let latest = ctx.tally.published_by(node).next_back();
        if let Some(life) = latest.filter(|life| life.steps[0].at >= process.started_at) {
            // `check_publishers` judges a publisher that waits for an outcome.
            if life.acceptance().is_none() && !matches!(life.last_failure(), Some((_, false))) {
                continue;
            }
            last = life.steps.iter().rfind(|step| step.node == node).map_or(last, |step| (step.at, step.event));
        }
        if let Some(draft) = (ProducerActivity { node, last }).check(ctx.context, healed, &ctx.end.event()) {
            findings.raise(draft);
        }
    }
}

/// Whether a healthy cluster refuses the message too: a queue of its route is full, or it has no route.
fn is_refused_by_rule(ctx: &FinalContext, life: &MessageLife) -> bool {
    let context = &ctx.ledger.context;
    let may_be_full = |queue: &Name| {
        let was_full = |step: &MessageStep| matches!(step.kind, StepKind::Refused(it) if it.as_str() == "queue-full");
        context.queue(*queue).is_some_and(rejects_when_full)
            && (!context.sees_brokers() || life.steps_in(*queue).any(was_full))
    };
    match life.last_failure() {
        Some((PublishFailure::Returned, _)) => {
            life.queues.iter().all(|it| context.queue(*it).is_none_or(|it| it.owner.is_some()))
        }
        Some((PublishFailure::Nacked, _)) => life.queues.iter().any(may_be_full),
        // The buffer fills with messages that wait to be sent again.
        Some((PublishFailure::BufferFull, _)) => {
            life.queues.iter().any(|it| context.queue(*it).is_some_and(rejects_when_full))
        }
        Some((PublishFailure::ConnectionLost, _)) | None => false,
    }
}
