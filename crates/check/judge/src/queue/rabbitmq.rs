//! Reads the settings of RabbitMQ that oracles depend on.

use plan::{Consumer, Plan, Subscriber};

use super::timeouts::{MILLISECOND, SECOND, longest_setting};
use super::{QueueContext, RecoveryTimeouts};

/// A context with only the fields that follow from the settings of the brokers.
pub(super) fn context(plan: Option<&Plan>) -> QueueContext {
    let retry_ns = |plan| longest_setting(plan, "dead_letter_worker_publisher_confirm_timeout") * MILLISECOND;
    let (dead_letter_retry_ns, recovery) = (plan.map(retry_ns), plan.and_then(recovery_timeouts));
    QueueContext { dead_letter_retry_ns, recovery, ..QueueContext::default() }
}

fn recovery_timeouts(plan: &Plan) -> Option<RecoveryTimeouts> {
    // Nodes of version 3.10 stay partitioned after healing, and wait for each other when they start, so no deadline holds.
    if plan.queueing().is_rabbitmq_3() {
        return None;
    }
    let has_heartbeats =
        (1..=plan.machines().brokers).all(|id| plan.machines().broker_config(id).integer("heartbeat") > 0);
    let heartbeat = |_: &Consumer, subscriber: &Subscriber| match subscriber.heartbeat {
        Some(heartbeat) => heartbeat.nanos(),
        None if has_heartbeats => longest_setting(plan, "heartbeat") * SECOND,
        None => 0,
    };
    let shared = RecoveryTimeouts::of(plan, &heartbeat)?;
    Some(RecoveryTimeouts {
        poll_interval: longest_setting(plan, "raft.adaptive_failure_detector.poll_interval") * MILLISECOND,
        net_tick: longest_setting(plan, "net_ticktime") * SECOND / 4 * 5,
        ..shared
    })
}
