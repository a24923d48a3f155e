//! `unseen`: reports a confirmed message that is due to a consumer, and is not processed at the end of settle. It may wait in
//! its queue, in a client's prefetch buffer, or for a retry. Also reports a consumer whose selector matches no message.
//!
//! Sources: Jepsen's queue workload.
//! Legal: queues without consumers, or whose consumers a fault removed or left outside the live core; queues that provably
//! cannot recover; messages that arrived in the last second of settle; messages that match the selector of no consumer.
//! Not checked: messages that a consumer acknowledged or rejected (see `unprocessed`).

use judge::{Findings, Hindrance, is_due};
use plan::FaultType;
use sorted::{Map, Set};
use trace::Name;

use crate::accounting::Disposition;
use crate::judge::{FinalContext, Grouped, QueueOracle};
use crate::ledger::Ledger;
use crate::{MessageLife, MessageStep, StepKind};

const DELAYED_BY_CLOCK: &str = "retry-delay/clock";

pub(super) struct Unseen;

impl QueueOracle for Unseen {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let with_backlog = check_undelivered(ctx, findings);
        check_unfinished(ctx, with_backlog, findings);
        check_selectors(ctx, findings);
    }
}

/// Reports the messages that running consumers never got. Returns the queues in which only the consumers are to blame.
fn check_undelivered(ctx: &FinalContext, findings: &mut Findings) -> Set<Name> {
    let context = &ctx.ledger.context;
    let queues = context.consumers.keys().filter(|queue| !ctx.tally.excused.contains(queue));
    let with_consumers = |queue: &Name| {
        let consumers = ctx.served_consumers(*queue);
        (*queue, (ctx.broker().is_blocked_by_unselected(ctx, *queue, &consumers), consumers))
    };
    let consumed: Map<Name, (bool, Vec<Name>)> = queues.map(with_consumers).collect();
    let is_partitioned = ctx.broker().lasting_partition(ctx).is_some();
    let (mut violations, mut with_backlog) = (Grouped::default(), Set::new());
    for (account, life) in ctx.accounts().filter(|(it, _)| !it.is_dead_letter) {
        let is_selected = |(_, consumers): &&(bool, Vec<Name>)| consumers.iter().any(|it| context.selects(*it, life));
        let Some((is_hidden, _)) = consumed.get(&account.queue).filter(is_selected) else { continue };
        let Some(accepted) = life.acceptance().filter(|it| is_due(it.at, ctx.ledger.settled().at)) else {
            continue;
        };
        findings.count_check();
        if matches!(account.disposition, Some(Disposition::Left))
            && !life.steps_in(account.queue).any(|it| it.is_receipt())
        {
            let (kind, why) = match is_hidden {
                true => ("behind-unselected", ": selectors see only maxPageSize messages, and none of those matches"),
                false if is_partitioned => ("left-in-queue/partitioned", ": the brokers are still partitioned"),
                false => {
                    with_backlog.insert(account.queue);
                    ("left-in-queue", "")
                }
            };
            violations.add(account.queue, kind, &|kind| {
                let summary =
                    format!("{} is still in the queue, and its running consumers never got it{why}", life.label());
                ctx.draft(kind, summary, Default::default()).with_evidence([accepted.event])
            });
        }
    }
    violations.raise(findings);
    with_backlog
}

/// Reports the other unfinished messages, except in queues whose consumers are `reported` already.
fn check_unfinished(ctx: &FinalContext, mut reported: Set<Name>, findings: &mut Findings) {
    let consumed = &ctx.ledger.context.consumers;
    reported.extend(consumed.keys().copied().filter(|queue| ctx.is_stuck && ctx.find_poison(*queue).is_some()));
    let is_partitioned = ctx.broker().lasting_partition(ctx).is_some();
    let mut violations = Grouped::default();
    for (account, life) in ctx.accounts().filter(|(it, _)| !reported.contains(&it.queue)) {
        let Some(unfinished) = ctx.unfinished(account, life) else { continue };
        let kind = match unfinished.hindrance {
            Hindrance::Undelivered if !account.is_dead_letter && consumed.contains_key(&account.queue) => continue,
            _ if is_partitioned && ctx.final_holder(life, account.queue).is_none() => "left-in-queue/partitioned",
            Hindrance::AwaitsRetry(_) if is_delayed_by_clock(ctx.ledger, life) => DELAYED_BY_CLOCK,
            hindrance => hindrance.kind(),
        };
        findings.count_check();
        violations.add(account.queue, kind, &|kind| {
            let mut draft = unfinished.draft(ctx.end, None, &life.label());
            draft.kind = kind.into();
            if kind == DELAYED_BY_CLOCK {
                draft.summary += ", behind a message whose time to live began on a clock that a fault had moved";
            }
            if let Hindrance::AwaitsRetry(queue) = unfinished.hindrance { draft.about(queue) } else { draft }
        });
    }
    violations.raise(findings);
}

/// Whether a delay queue of the message still had, at the end of settle, an entry that a broker took while its clock was wrong.
/// The time to live counts from that clock, and only the head of a queue expires.
fn is_delayed_by_clock(ledger: &Ledger, life: &MessageLife) -> bool {
    let settled = ledger.settled();
    let has_wrong_clock = |step: &MessageStep| {
        let mut faults = settled.faults.values().filter(|fault| fault.fault_type == Some(FaultType::Clock));
        faults.any(|it| it.target.contains(step.node) && (it.began..=it.ended.unwrap_or(u64::MAX)).contains(&step.at))
    };
    let is_held_up = |life: &MessageLife, queue: Name| {
        let steps = || life.steps_in(queue).filter(|step| step.event <= settled.last);
        let removed = steps().rfind(|step| matches!(step.kind, StepKind::Removed(..))).map(|step| step.event);
        steps().any(|step| step.kind == StepKind::Enqueued && Some(step.event) > removed && has_wrong_clock(step))
    };
    let delays = |queue: &Name| ledger.context.queue(*queue).is_some_and(|it| it.integer("x-message-ttl").is_some());
    let queues: Set<Name> = life.steps.iter().filter_map(|step| step.queue).filter(delays).collect();
    queues.into_iter().any(|queue| ledger.messages.values().any(|other| is_held_up(other, queue)))
}

/// Reports each consumer whose selector matches none of the messages that were sent to its queues and topics.
fn check_selectors(ctx: &FinalContext, findings: &mut Findings) {
    let context = &ctx.ledger.context;
    for consumer in &context.router.consumers {
        let Some(receiver) = &consumer.receiver else { continue };
        let Some(selector) = receiver.selector.as_ref().map(|it| it.text()) else { continue };
        let (service, node) = (Name::new(&consumer.name), Name::new(&format!("{}-0", consumer.name)));
        let is_offered = |life: &&MessageLife| {
            receiver.topics.iter().any(|topic| topic == life.exchange.as_str())
                || life.queues.iter().any(|queue| context.consumers_of(*queue).contains(&service))
        };
        // The headers of a program's message are in no event.
        let is_selected = |life: &MessageLife| context.selects(node, life) || context.is_from_program(life);
        let mut offered = ctx.ledger.messages.values().filter(|life| life.acceptance().is_some()).filter(is_offered);
        let count = offered.clone().count();
        if count > 0 && !offered.any(is_selected) {
            findings.count_check();
            let summary = format!(
                "{service} got no message: its selector `{selector}` matches none of the {count} that were sent"
            );
            findings.raise(ctx.draft("unselected", summary, Default::default()));
        }
    }
}
