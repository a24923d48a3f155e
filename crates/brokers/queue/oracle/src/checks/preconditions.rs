//! `preconditions` (Q6): checks at a confirm, a commit and a recovery that their preconditions hold. A broken rule is thus
//! reported without the further fault that would turn it into a loss.
//!
//! - `confirm/not-enqueued`: each queue that the scenario declares for a confirmed message has it. With a shared store, the
//!   primary has handled the message.
//! - [`Replicas`] and [`StoredEntries`] have the others.
//!
//! Legal: a confirm for a message that a broker has refused or taken for a duplicate, or whose queue was deleted.
//! Not checked: that a classic queue has written a message, or its mirrors have it; the messages of programs.

use judge::{Findings, ViolationDraft};
use trace::{Event, EventKind, Name};

use crate::activemq::StoredEntries;
use crate::broker::Problem;
use crate::judge::QueueOracle;
use crate::ledger::Ledger;
use crate::rabbitmq::{Replicas, local_random};
use crate::{MessageLife, MessageStep, StepKind};

#[derive(Default)]
pub(super) struct Preconditions {
    replicas: Replicas,
    stored: StoredEntries,
}

impl QueueOracle for Preconditions {
    fn observe(&mut self, event: &Event, ledger: &Ledger, findings: &mut Findings) {
        let problem = match event.kind {
            EventKind::MessageConfirmed { message } => {
                let life = ledger.messages.get(&message).filter(|life| !ledger.context.is_from_program(life));
                life.inspect(|_| findings.count_check()).and_then(|life| check_confirm(ledger, life))
            }
            _ if ledger.context.properties.has_shared_store => self.stored.observe(event, ledger, findings),
            _ => self.replicas.observe(event, ledger, findings),
        };
        if let Some((kind, summary, evidence)) = problem {
            findings.raise(ViolationDraft::at(event, None, kind, summary).with_evidence([evidence]));
        }
    }
}

fn check_confirm(ledger: &Ledger, life: &MessageLife) -> Option<Problem> {
    let mut handled = life.steps.iter().filter(|step| step.is_handling());
    let missing = if ledger.context.properties.has_shared_store {
        handled.next().is_none().then_some("the primary")?
    } else if handled.any(|step| step.kind != StepKind::Enqueued) {
        return None;
    } else {
        let is_permanent = |queue: &Name| {
            ledger.context.queue(*queue).is_some_and(|spec| spec.owner.is_none())
                && ledger.history(*queue).is_none_or(|history| history.deletions.is_empty())
        };
        let mut queues: Vec<Name> = life.queues.iter().copied().filter(is_permanent).collect();
        local_random::keep_chosen(ledger, life, &mut queues);
        queues.into_iter().find(|queue| !life.steps_in(*queue).any(MessageStep::is_handling))?.as_str()
    };
    Some((
        "confirm/not-enqueued",
        format!("{} is confirmed before {missing} has it", life.label()),
        life.steps[0].event,
    ))
}
