//! Narrows the planned route of a message to the queue that an `x-local-random` exchange chose.

use trace::Name;

use crate::ledger::Ledger;
use crate::{MessageLife, StepKind};

/// Removes the queues that the exchange passed over. If none has the message, one stays, so that the loss is reported.
pub fn keep_chosen(ledger: &Ledger, life: &MessageLife, queues: &mut Vec<Name>) {
    let is_candidate = |queue: &Name| ledger.context.router.topology.is_chosen_at_random(queue.as_str());
    let passed_over: Vec<Name> =
        queues.extract_if(.., |it| is_candidate(it) && life.steps_in(*it).next().is_none()).collect();
    // Without a local queue, an alternate exchange may have taken the message.
    let is_elsewhere = || life.steps.iter().any(|step| step.kind == StepKind::Enqueued || step.is_receipt());
    queues.extend(passed_over.first().filter(|_| queues.is_empty() && !is_elsewhere()));
}
