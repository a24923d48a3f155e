//! The rules in which queue brokers differ. Each broker's module implements them, and [`of`] chooses one for a run.

use std::panic::RefUnwindSafe;

use judge::{Context, Fate, QueueContext, RecoveryTimeouts};
use plan::{Queue, QueueOracleId, Terms};
use state::{ClusterState, Router};
use trace::{EventId, Name};

use crate::accounting::Account;
use crate::judge::FinalContext;
use crate::ledger::Ledger;
use crate::recovery::{ServingBrokers, TimedHealth, Wait};
use crate::{BrokerContext, MessageLife, MessageStep, activemq, rabbitmq};

/// The rules of the broker that the context describes.
pub(crate) fn of(context: &QueueContext) -> &'static dyn Broker {
    if context.activemq.is_some() { &activemq::ActiveMqBroker } else { &rabbitmq::RabbitMqBroker }
}

/// The signature, the description and the evidence of a violation.
pub(crate) type Problem = (&'static str, String, EventId);

/// The rules of one kind of queue broker. No method is called for each event: the code for events reads [`Properties`].
pub(crate) trait Broker: Sync + RefUnwindSafe {
    fn properties(&self) -> Properties;

    fn terms(&self) -> Terms;

    fn texts(&self) -> &'static Texts;

    /// Whether the oracle can check anything on this broker. The conditions that all brokers share apply as well.
    fn supports(&self, oracle: QueueOracleId, context: &Context, queues: &BrokerContext) -> bool;

    /// Adds the accounts of the published message with this index in the ledger.
    fn add_accounts(&self, ledger: &Ledger, message: usize, accounts: &mut Vec<Account>);

    /// The steps that prove a copy of the message in the queue, without those that it got as a dead letter.
    fn copies<'a>(&self, ledger: &Ledger, life: &'a MessageLife, queue: Name) -> Vec<&'a MessageStep>;

    /// Whether the message can get to a queue outside its planned route. `reduced` routes without the queues that may be
    /// absent.
    fn can_reach(
        &self,
        ledger: &Ledger,
        reduced: &Router,
        life: &MessageLife,
        queue: Name,
        may_be_dead_letter: bool,
    ) -> bool;

    /// The delivery limit that the broker gives a queue for which the scenario sets none.
    fn default_delivery_limit(&self, _context: &BrokerContext, _queue: &Queue) -> Option<u64> {
        None
    }

    /// Whether the broker must recognise the message when its producer sends it again.
    fn is_audited(&self, _ledger: &Ledger, _life: &MessageLife) -> bool {
        false
    }

    /// The fate of an account and its explanation; `None` if the general ones fit.
    fn fate(&self, _ledger: &Ledger, _account: &Account) -> Option<(Fate, String)> {
        None
    }

    /// The description of a step in a message's history; `None` if the general one fits.
    fn describe_step(&self, _life: &MessageLife, _step: &MessageStep) -> Option<String> {
        None
    }

    /// Proves that no broker of the live core can serve the queue.
    fn prove_unrecoverable(&self, ctx: &FinalContext, queue: Name) -> Option<String>;

    /// The problem, if the cluster can serve no queue at the end of settle.
    fn check_cluster(&self, _ctx: &FinalContext) -> Option<Problem> {
        None
    }

    /// A clause that names two brokers which are still partitioned at the end of settle, and need a restart to join.
    fn lasting_partition(&self, _ctx: &FinalContext) -> Option<String> {
        None
    }

    /// A clause that says why flow control stops all producers at the end of settle, if it does.
    fn flow_control(&self, _ctx: &FinalContext) -> Option<&'static str> {
        None
    }

    /// The end of a sentence about unanswered messages, if the broker was still storing older ones of the producer.
    fn describe_send_backlog(&self, _ctx: &FinalContext, _producer: Name) -> Option<String> {
        None
    }

    /// Whether messages that none of the `consumers` selects hide the later ones in the queue.
    fn is_blocked_by_unselected(&self, _ctx: &FinalContext, _queue: Name, _consumers: &[Name]) -> bool {
        false
    }

    /// Adds the elections or takeovers that are due, and returns the brokers that must serve clients now.
    fn find_serving(
        &self,
        state: &ClusterState,
        health: &TimedHealth,
        timeouts: &RecoveryTimeouts,
        waits: &mut Vec<Wait>,
    ) -> Option<ServingBrokers>;

    /// The time in nanoseconds for which a synchronous command may wait for a deposed leader, which never responds.
    fn command_timeout(&self, _timeouts: &RecoveryTimeouts) -> u64 {
        0
    }
}

/// The behaviour of a broker on which shared rules depend.
#[derive(Clone, Copy)]
pub(crate) struct Properties {
    /// Whether the brokers share one store, from which a new primary recovers the messages of an earlier one.
    pub has_shared_store: bool,
    /// Whether a producer may send some messages without waiting for a response, whose arrival only later ones prove.
    pub has_async_sends: bool,
    /// Whether a message may wait for one consumer, because that has its group or is exclusive.
    pub has_message_groups: bool,
    /// Whether every repeated delivery of a message has the flag `redelivered`.
    pub marks_redeliveries: bool,
    /// Whether a consumer is notified when its queue no longer knows it.
    pub cancels_consumers: bool,
    /// Whether a consumer that subscribes to a deleted queue creates it again.
    pub creates_queues_on_demand: bool,
    /// Whether the broker that reports a queue's deletion drops its own entries with it, and reports no removals.
    pub deletion_drops_entries: bool,
    /// The time in nanoseconds for which a queue that has ended with its consumer may stay in the metadata.
    pub deletion_timeout: u64,
}

/// The signatures and the parts of sentences that differ between brokers.
pub(crate) struct Texts {
    /// The signature for a message without an outcome, in `liveness`.
    pub no_outcome: &'static str,
    /// The signature for a last message that failed, in `liveness`.
    pub last_failed: &'static str,
    /// The noun for the broker's response to a message.
    pub response: &'static str,
    /// The name of `PublishFailure::Nacked` in results.
    pub nacked: &'static str,
    /// The outcome of a message whose publisher has no response.
    pub never_accepted: &'static str,
    /// Follows the name of a consumer that its queue has forgotten.
    pub forgotten: &'static str,
    /// Describes a delivered message that nobody sent.
    pub unsent: &'static str,
    /// Describes a message that was delivered from a queue outside its route.
    pub misrouted: &'static str,
    /// Explains a message with more copies than attempts.
    pub not_resent: &'static str,
    /// Explains a copy for each attempt.
    pub resent: &'static str,
    /// Ends the sentence about a late message whose publisher made several attempts.
    pub reordered: &'static str,
}
