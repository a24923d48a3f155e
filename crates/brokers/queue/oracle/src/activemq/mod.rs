//! The rules by which the oracles of queues judge ActiveMQ, and the oracle `one-primary`.
//!
//! A topic's subscriptions are queues. `accounting` says whether a message is safe, `loss` why it is not, and `fates`
//! describes the outcome.

mod accounting;
pub(crate) mod async_sends;
mod fates;
mod liveness;
mod loss;
mod one_primary;
mod recovery;
pub(crate) mod removals;
mod steps;
mod stored_entries;

use judge::{ActiveMqSettings, Context, Fate, RecoveryTimeouts};
use plan::{DEAD_LETTER_QUEUE, QueueOracleId as Id, System, Terms};
use state::{ClusterState, Router};
use trace::{DeadLetter, Name};

pub(crate) use self::one_primary::OnePrimary;
pub(crate) use self::stored_entries::StoredEntries;
use crate::accounting::Account;
use crate::broker::{Broker, Problem, Properties, Texts};
use crate::judge::FinalContext;
use crate::ledger::Ledger;
use crate::recovery::{ServingBrokers, TimedHealth, Wait};
use crate::{BrokerContext, MessageLife, MessageStep, StepKind};

const TEXTS: Texts = Texts {
    no_outcome: "unanswered",
    last_failed: "not-accepted",
    response: "response",
    nacked: "rejected",
    never_accepted: "its producer never learned that it is accepted",
    forgotten: "has not noticed the end of its connection,",
    unsent: "which no producer sent",
    misrouted: "which was not sent there",
    not_resent: "its producer sent it less often",
    resent: "its producer got no response and sent it again, and the broker does not recognise such a repeat",
    reordered: ", because the producer sent messages again or reconnected",
};

pub(crate) struct ActiveMqBroker;

impl Broker for ActiveMqBroker {
    fn properties(&self) -> Properties {
        Properties {
            has_shared_store: true,
            has_async_sends: true,
            has_message_groups: true,
            // Nothing is marked after a change of primary, a release or a detach.
            marks_redeliveries: false,
            cancels_consumers: false,
            creates_queues_on_demand: true,
            deletion_drops_entries: true,
            deletion_timeout: 0,
        }
    }

    fn terms(&self) -> Terms {
        Terms::of(System::ActiveMq)
    }

    fn texts(&self) -> &'static Texts {
        &TEXTS
    }

    fn supports(&self, oracle: Id, context: &Context, queues: &BrokerContext) -> bool {
        match oracle {
            // A link has credit in place of a prefetch count, and only its client limits that.
            Id::SingleActiveConsumer | Id::Prefetch | Id::Raft => false,
            // Clients cannot tell a second copy from a delivery by a new primary.
            Id::Duplicate => queues.sees_brokers() || context.is_requested(oracle.slug()),
            _ => true,
        }
    }

    fn add_accounts(&self, ledger: &Ledger, message: usize, accounts: &mut Vec<Account>) {
        accounting::add_accounts(ledger, message, accounts);
    }

    fn copies<'a>(&self, ledger: &Ledger, life: &'a MessageLife, queue: Name) -> Vec<&'a MessageStep> {
        accounting::copies(ledger, life, queue)
    }

    fn can_reach(&self, ledger: &Ledger, _: &Router, life: &MessageLife, queue: Name, _: bool) -> bool {
        let was_moved = life.steps.iter().any(|step| matches!(step.kind, StepKind::Removed(_, DeadLetter::AtMostOnce)));
        queue == dead_letter_queue() && (was_moved || !ledger.context.sees_brokers())
    }

    fn is_audited(&self, ledger: &Ledger, life: &MessageLife) -> bool {
        accounting::is_audited(ledger, life)
    }

    fn fate(&self, ledger: &Ledger, account: &Account) -> Option<(Fate, String)> {
        fates::fate(ledger, account)
    }

    fn describe_step(&self, life: &MessageLife, step: &MessageStep) -> Option<String> {
        steps::describe(life, step)
    }

    fn prove_unrecoverable(&self, ctx: &FinalContext, queue: Name) -> Option<String> {
        liveness::prove_unrecoverable(ctx, queue)
    }

    fn check_cluster(&self, ctx: &FinalContext) -> Option<Problem> {
        liveness::check_primary(ctx)
    }

    fn flow_control(&self, ctx: &FinalContext) -> Option<&'static str> {
        liveness::flow_control(ctx)
    }

    fn describe_send_backlog(&self, ctx: &FinalContext, producer: Name) -> Option<String> {
        liveness::describe_send_backlog(ctx, producer)
    }

    fn is_blocked_by_unselected(&self, ctx: &FinalContext, queue: Name, consumers: &[Name]) -> bool {
        liveness::is_page_unselected(ctx, queue, consumers)
    }

    fn find_serving(
        &self,
        state: &ClusterState,
        health: &TimedHealth,
        timeouts: &RecoveryTimeouts,
        waits: &mut Vec<Wait>,
    ) -> Option<ServingBrokers> {
        recovery::find_serving(state, health, timeouts, waits)
    }
}

fn settings(context: &BrokerContext) -> ActiveMqSettings {
    context.activemq.expect("ActiveMQ's rules are chosen only with its settings")
}

fn dead_letter_queue() -> Name {
    Name::new(DEAD_LETTER_QUEUE)
}
