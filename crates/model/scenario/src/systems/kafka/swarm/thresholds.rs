//! The settings of the family `thresholds`: limits that a short run does not reach with their defaults.

use plan::Plan;

use super::parts::{cluster, has_groups};
use crate::draw::swarm::Draw;

pub(super) fn draw(plan: &Plan, draw: &mut Draw<'_>) {
    let mut lower = |setting: &str, low, high| {
        if draw.stream.one_in(2) {
            draw.number(cluster(setting), low, high);
        }
    };
    lower("log.index.size.max.bytes", 24, 256);
    lower("log.segment.delete.delay.ms", 1, 5_000);
    lower("log.flush.start.offset.checkpoint.interval.ms", 1_000, 20_000);
    lower("producer.purgatory.purge.interval.requests", 1, 20);
    lower("fetch.purgatory.purge.interval.requests", 1, 20);
    lower("connections.max.idle.ms", 10_000, 30_000);
    lower("num.io.threads", 1, 4);
    if has_groups(plan) {
        // The cleaner compacts only segments that are rolled.
        lower("offsets.topic.segment.bytes", 8_192, 32_768);
        lower("offsets.commit.timeout.ms", 500, 5_000);
    }
    if plan.has_share_groups() {
        lower("share.coordinator.snapshot.update.records.per.snapshot", 1, 20);
        lower("share.coordinator.load.buffer.size", 64, 4_096);
    }
    if draw.stream.one_in(3) {
        let interval = draw.stream.duration(500, 10_000);
        let choice = draw.choice().set_text(cluster("log.flush.interval.ms"), interval);
        choice.set_text(cluster("log.flush.scheduler.interval.ms"), interval);
    }
}
