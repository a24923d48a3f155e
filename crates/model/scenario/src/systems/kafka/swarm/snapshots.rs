//! The family `snapshots`: sizes and intervals so small that a short run writes snapshots, rolls segments and fetches in parts.

use plan::Plan;

use super::parts::{cluster, has_groups, is_kraft, readers};
use crate::draw::swarm::Draw;

pub(super) fn draw(plan: &Plan, draw: &mut Draw<'_>) {
    if is_kraft(plan) {
        draw.number(cluster("metadata.log.max.record.bytes.between.snapshots"), 256, 16_384);
        // A node that is behind the start of the log must fetch a snapshot.
        draw.number(cluster("metadata.max.retention.bytes"), 1, 16_384);
        if draw.stream.one_in(2) {
            draw.duration(cluster("metadata.log.max.snapshot.interval.ms"), 2_000, 30_000);
        }
    } else {
        draw.number(cluster("snapCount"), 2, 200);
    }
    draw_segments(plan, draw);
    if draw.stream.one_in(2) {
        draw.duration(cluster("replica.high.watermark.checkpoint.interval.ms"), 500, 60_000);
        draw.duration(cluster("log.flush.offset.checkpoint.interval.ms"), 1_000, 60_000);
    }
    // A response has at least one batch, whatever the limit (KIP-74).
    if draw.stream.one_in(2) {
        draw.number(cluster("replica.fetch.max.bytes"), 64, 65_536);
    }
    if draw.stream.one_in(4) {
        draw.number(cluster("replica.fetch.response.max.bytes"), 256, 65_536);
    }
    if draw.stream.one_in(4) {
        draw.choice().set(cluster("num.replica.fetchers"), 2);
    }
    if draw.stream.one_in(3) {
        let slots = draw.stream.below(4);
        draw.choice().set(cluster("max.incremental.fetch.session.cache.slots"), slots);
    }
    // A processor commits after each poll, and cannot keep up with small fetches.
    for (_, settings) in readers(plan).filter(|(it, _)| it.output.is_none()) {
        if draw.stream.one_in(3) {
            draw.number(settings.path("fetch.max.bytes"), 1_024, 65_536);
        }
    }
}

fn draw_segments(plan: &Plan, draw: &mut Draw<'_>) {
    // Brokers refuse a batch that is larger than a segment.
    let largest_batch = super::parts::writers(plan).iter().map(|it| it.settings.config.integer("batch.size")).max();
    let values = plan.producers.iter().filter_map(|it| match it.payload {
        // A fetch ends at a segment's end, so a consumer catches up only if a segment holds a second of records or more.
        plan::Payload::Bytes(size) => Some(size.0 * 1_000_000_000u64.div_ceil(it.rate.interval().nanos().max(1))),
        _ => None,
    });
    let min = values.chain(largest_batch.map(|bytes| bytes as u64)).max().unwrap_or(0).max(1_024) * 2;
    if !plan.has_programs() && draw.stream.one_in(2) {
        draw.number(cluster("log.segment.bytes"), min, min * 4);
    }
    if !draw.gives(&cluster("log.roll.hours")) && draw.stream.one_in(2) {
        draw.duration(cluster("log.roll.ms"), 2_000, 30_000);
    }
    if draw.stream.one_in(2) {
        draw.number(cluster("log.index.interval.bytes"), 64, 4_096);
    }
    if has_groups(plan) && draw.stream.one_in(2) {
        draw.number(cluster("offsets.load.buffer.size"), 64, 4_096);
        draw.duration(cluster("log.cleaner.backoff.ms"), 1_000, 15_000);
    }
}
