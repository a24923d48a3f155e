//! Reads the settings of ActiveMQ that oracles depend on.

use plan::Plan;

use super::timeouts::{MILLISECOND, longest_setting};
use super::{QueueContext, RecoveryTimeouts};

/// The settings of ActiveMQ that oracles depend on. Where brokers differ, each is the value that permits most.
#[derive(Clone, Copy, Debug, Default)]
pub struct ActiveMqSettings {
    /// `constantPendingMessageLimitStrategy.limit`.
    pub pending_limit: u64,
    /// `maxPageSize`.
    pub page_size: u64,
    /// `maxFailoverProducersToTrack`, or 0 for the original, whose audit does not know the ids of built-in services.
    pub audited_producers: u64,
}

impl ActiveMqSettings {
    fn of(plan: &Plan) -> ActiveMqSettings {
        let smallest = |key| {
            // A negative value means no limit.
            let value = |id| u64::try_from(plan.machines().broker_config(id).integer(key)).unwrap_or(u64::MAX);
            let values = (1..=plan.machines().brokers).map(value);
            values.min().unwrap_or(0)
        };
        ActiveMqSettings {
            pending_limit: smallest("constantPendingMessageLimitStrategy.limit"),
            page_size: smallest("maxPageSize"),
            audited_producers: if plan.original.is_selected() { 0 } else { smallest("maxFailoverProducersToTrack") },
        }
    }
}

/// A context with only the fields that follow from the settings of the brokers.
pub(super) fn context(plan: Option<&Plan>) -> QueueContext {
    let settings = plan.map(ActiveMqSettings::of).unwrap_or_default();
    QueueContext { activemq: Some(settings), recovery: plan.and_then(recovery_timeouts), ..QueueContext::default() }
}

fn recovery_timeouts(plan: &Plan) -> Option<RecoveryTimeouts> {
    let nanos = |key| longest_setting(plan, key) * MILLISECOND;
    let heartbeat = nanos("wireFormat.idleTimeout").max(nanos("wireFormat.maxInactivityDuration"));
    // A client of OpenWire or STOMP chooses the period itself.
    let period = |consumer: &plan::Consumer, subscriber: &plan::Subscriber| match consumer.activemq_client.is_native() {
        true => subscriber.heartbeat.unwrap_or(plan::Duration::from_secs(30)).nanos(),
        false => heartbeat,
    };
    let shared = RecoveryTimeouts::of(plan, &period)?;
    Some(RecoveryTimeouts { lock_interval: nanos("lockAcquireSleepInterval"), ..shared })
}
