//! The family `timeouts`: timeouts and expirations that are short enough to pass within a run.
//!
//! No timeout is drawn above Kafka's default, so a settle phase that suffices for the defaults suffices for every seed.

use plan::{Duration, Plan};

use super::parts::{Writer, cluster, has_groups, has_transactions, is_kraft, members, readers, writers};
use crate::draw::swarm::Draw;

/// A third of a timeout: the usual interval of heartbeats.
fn third(timeout: Duration) -> Duration {
    Duration::from_millis(timeout.millis() / 3)
}

/// Draws the timeouts of brokers and metadata nodes.
pub(super) fn draw_cluster(plan: &Plan, draw: &mut Draw<'_>) {
    let session = draw.stream.duration(2_000, 9_000);
    if is_kraft(plan) {
        let heartbeat = Duration::from_millis(session.millis() / 5);
        let choice = draw.choice().set_text(cluster("broker.session.timeout.ms"), session);
        choice.set_text(cluster("broker.heartbeat.interval.ms"), heartbeat);
        draw.duration(cluster("controller.quorum.election.timeout.ms"), 300, 1_000);
        draw.duration(cluster("controller.quorum.fetch.timeout.ms"), 1_200, 2_000);
        draw.duration(cluster("controller.quorum.append.linger.ms"), 1, 25);
    } else {
        // The ensemble grants sessions of 2 to 20 ticks.
        let choice = draw.choice().set_text(cluster("zookeeper.session.timeout.ms"), session);
        choice.set_text(cluster("tickTime"), third(session));
    }
    draw.duration(cluster("replica.lag.time.max.ms"), 2_000, 15_000);
    for setting in ["replica.socket.timeout.ms", "controller.socket.timeout.ms", "request.timeout.ms"] {
        draw.duration(cluster(setting), 2_000, 8_000);
    }
    draw.duration(cluster("replica.fetch.backoff.ms"), 100, 1_000);
    draw.number(cluster("leader.imbalance.check.interval.seconds"), 3, 100);
    if has_groups(plan) {
        draw.duration(cluster("group.initial.rebalance.delay.ms"), 10, 3_000);
    }
    if has_transactions(plan) {
        draw.duration(cluster("transaction.abort.timed.out.transaction.cleanup.interval.ms"), 200, 5_000);
    }
    if members(plan).any(|(it, _)| it.uses_consumer_protocol()) {
        draw_group_session("consumer", draw);
    }
    if plan.has_share_groups() {
        draw_group_session("share", draw);
        let lock = draw.stream.duration(2_000, 15_000);
        let choice = draw.choice().set_text(cluster("group.share.record.lock.duration.ms"), lock);
        choice.set_text(cluster("group.share.min.record.lock.duration.ms"), lock);
    }
}

/// Draws the session of a kind of group whose coordinator sets it, and lowers the brokers' bounds to match.
fn draw_group_session(kind: &str, draw: &mut Draw<'_>) {
    let session = draw.stream.duration(4_000, 15_000);
    let choice = draw.choice();
    for (setting, value) in [("session.timeout.ms", session), ("heartbeat.interval.ms", third(session))] {
        choice.set_text(cluster(&format!("group.{kind}.{setting}")), value);
        choice.set_text(cluster(&format!("group.{kind}.min.{setting}")), value);
    }
}

/// Draws the timeouts of the built-in services.
pub(super) fn draw_clients(plan: &Plan, draw: &mut Draw<'_>) {
    for writer in writers(plan) {
        draw_producer(&writer, draw);
    }
    for (_, settings) in readers(plan) {
        draw.duration(settings.path("request.timeout.ms"), 2_000, 8_000);
        draw.duration(settings.path("metadata.max.age.ms"), 3_000, 15_000);
    }
    for (consumer, settings) in members(plan) {
        // Brokers accept no session below 6 s by default.
        let session = draw.stream.duration(6_000, 12_000);
        if !consumer.uses_consumer_protocol() {
            let choice = draw.choice().set_text(settings.path("session.timeout.ms"), session);
            choice.set_text(settings.path("heartbeat.interval.ms"), third(session).min(Duration::from_secs(3)));
        }
        // A member needs time for the largest poll.
        let records = consumer.config.integer("max.poll.records") as u64;
        let poll = consumer.process.millis().saturating_mul(2 * records).max(5_000);
        if poll < 20_000 {
            draw.duration(settings.path("max.poll.interval.ms"), poll, 20_000);
        }
        if consumer.commit == plan::Commit::Auto {
            draw.duration(settings.path("auto.commit.interval.ms"), 500, 5_000);
        }
    }
}

fn draw_producer(writer: &Writer<'_>, draw: &mut Draw<'_>) {
    let settings = &writer.settings;
    let request = draw.stream.duration(1_000, 6_000);
    draw.choice().set_text(settings.path("request.timeout.ms"), request);
    draw.duration(settings.path("metadata.max.age.ms"), 2_000, 15_000);
    let min_delivery = request.plus(settings.config.duration("linger.ms")).millis().min(30_000);
    let delivery = draw.stream.duration(min_delivery, 30_000);
    draw.choice().set_text(settings.path("delivery.timeout.ms"), delivery);
    if writer.is_transactional {
        // A transaction that no fault delays must be able to commit.
        let shortest = (writer.interval.millis() * u64::from(writer.transaction_size) + 1_000).max(3_000);
        draw.duration(settings.path("transaction.timeout.ms"), shortest, shortest.max(20_000));
    }
}

/// Draws the times after which brokers forget producers, transactional ids and offsets, each in a share of the seeds.
pub(super) fn draw_expirations(plan: &Plan, draw: &mut Draw<'_>) {
    // A flow counts the duplicates that follow, and a program's settings are unknown.
    if plan.has_programs() || !plan.expect.flows.is_empty() {
        return;
    }
    if draw.stream.one_in(5) {
        // A leader accepts any sequence number from a producer that it has forgotten (scenarios/hazards/producer-id-expires.toml).
        let anomalies = [
            "duplicate",
            "out-of-order",
            "idempotence/appended-twice",
            "idempotence/sequence-gap",
            "idempotence/acked-elsewhere",
        ];
        expire(draw, 2_000, "producer.id.expiration.ms", "producer.id.expiration.check.interval.ms").allow(&anomalies);
    }
    if has_transactions(plan) && draw.stream.one_in(3) {
        // An id that expires between any two transactions makes each of them abort.
        let pauses = writers(plan).into_iter().filter(|it| it.is_transactional).map(|it| it.interval.millis() + 1_000);
        let shortest = pauses.max().unwrap_or(0).max(2_000);
        expire(
            draw,
            shortest,
            "transactional.id.expiration.ms",
            "transaction.remove.expired.transaction.cleanup.interval.ms",
        )
        .allow(&["transaction-atomicity/torn/aborted/id-expired"]);
    }
    // A group without offsets starts over (scenarios/hazards/offsets-expire.toml), which is harmless only for a plain reader.
    let starts_over =
        |it: &plan::Consumer| it.output.is_none() && it.config.text("auto.offset.reset").as_deref() == Some("earliest");
    if members(plan).next().is_some() && members(plan).all(|(it, _)| starts_over(it)) && draw.stream.one_in(2) {
        let interval = draw.stream.duration(1_000, 5_000);
        let choice = draw.choice().set(cluster("offsets.retention.minutes"), 1).allow(&["redelivery"]);
        choice.set_text(cluster("offsets.retention.check.interval.ms"), interval);
    }
}

fn expire<'a>(
    draw: &'a mut Draw<'_>,
    shortest_ms: u64,
    expiration: &str,
    interval: &str,
) -> &'a mut crate::draw::swarm::Choice {
    let time = draw.stream.duration(shortest_ms, shortest_ms.max(20_000));
    draw.choice().set_text(cluster(expiration), time).set_text(cluster(interval), third(time))
}
