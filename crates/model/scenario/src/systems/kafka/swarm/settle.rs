//! Derives the length of the settle phase from a plan's timeouts, for a scenario that gives none.

use plan::{Commit, Duration, Network, Plan};

use super::parts::{is_kraft, members, readers, writers};
use crate::draw::swarm::Draw;

/// The time for elections, backoffs and backlogs, which no timeout bounds.
const MARGIN: Duration = Duration::from_secs(15);
/// The longest time that is added for a share consumer to catch up.
const MAX_CATCH_UP: Duration = Duration::from_secs(30);

/// After healing, the cluster waits for a retransmission, and for a session and a request to time out. Then each client waits for its own timeouts.
pub(super) fn derive(plan: &Plan, draw: &mut Draw<'_>) {
    // A program's timeouts are unknown.
    if plan.has_programs() {
        return;
    }
    let of_cluster = |setting| plan.machines().config.duration(setting);
    let session = of_cluster(if is_kraft(plan) { "broker.session.timeout.ms" } else { "zookeeper.session.timeout.ms" });
    let between_brokers = ["replica.socket.timeout.ms", "controller.socket.timeout.ms", "request.timeout.ms"];
    let mut waits: Vec<Duration> = between_brokers.map(of_cluster).into();
    waits.push(of_cluster("replica.lag.time.max.ms"));
    for writer in writers(plan) {
        let config = writer.settings.config;
        let request = config.duration("request.timeout.ms");
        waits.push(request.plus(request));
        if writer.is_transactional {
            let check = of_cluster("transaction.abort.timed.out.transaction.cleanup.interval.ms");
            waits.push(config.duration("transaction.timeout.ms").plus(check).plus(request));
        }
    }
    for (consumer, _) in readers(plan) {
        let request = consumer.config.duration("request.timeout.ms");
        waits.push(request.plus(request));
        if let Some(group) = consumer.share_group() {
            let config = plan.group_config(group);
            let lock = config.duration("share.record.lock.duration.ms");
            let max_poll_records = consumer.config.integer("max.poll.records").unsigned_abs();
            // A poll that outlasts its locks is delivered and processed again, until its records reach their delivery limit.
            let records = max_poll_records.min(config.integer("share.partition.max.record.locks").unsigned_abs());
            let poll = Duration::from_nanos(consumer.process.nanos().saturating_mul(records));
            let rounds = if poll > lock { config.integer("share.delivery.count.limit").unsigned_abs() } else { 0 };
            let repeated = Duration::from_nanos(poll.min(MAX_CATCH_UP).nanos() * rounds);
            // Each poll of a backlog may wait for an idle broker's `fetch.max.wait.ms`.
            let per_second = plan.producers.iter().map(|it| 1_000 / it.rate.interval().millis().max(1)).sum::<u64>();
            let polls = plan.phases.chaos.millis() / 1_000 * per_second / max_poll_records.max(1);
            let backlog = Duration::from_secs(polls).min(MAX_CATCH_UP);
            waits.push(config.duration("share.session.timeout.ms").plus(lock).plus(repeated.max(backlog)));
        }
    }
    for (consumer, _) in members(plan) {
        let session = match &consumer.group {
            Some(group) if consumer.uses_consumer_protocol() => {
                plan.group_config(group).duration("consumer.session.timeout.ms")
            }
            _ => consumer.config.duration("session.timeout.ms"),
        };
        // A rebalance waits for a member that is gone, and a lost JoinGroup is repeated only after the rebalance timeout.
        let rebalance = session.plus(consumer.config.duration("max.poll.interval.ms"));
        waits.push(rebalance.plus(consumer.restart.unwrap_or_default()));
        // A commit for a partition that no longer exists is retried to the end of its timeout.
        if draw.gives("chaos.weights.delete-topic") && consumer.commit != Commit::Auto {
            waits.push(consumer.config.duration("default.api.timeout.ms"));
        }
    }
    // After an outage, TCP tries again only after up to as long again.
    let retransmission = plan.phases.chaos.min(Network::MAX_RETRANSMISSION);
    let settle = retransmission.plus(session).plus(waits.into_iter().max().unwrap_or_default()).plus(MARGIN);
    draw.settle_within(plan, settle.millis().div_ceil(1_000));
}
