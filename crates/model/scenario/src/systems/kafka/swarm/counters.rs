//! The family `counters`: epochs and sequence numbers that start near their limits, as in a cluster that has run for long.

use plan::Plan;

use super::parts::{cluster, writers};
use crate::draw::swarm::Draw;

/// The highest epoch that a coordinator gives to a producer.
const LAST_PRODUCER_EPOCH: u64 = i16::MAX as u64 - 1;
const LAST_NUMBER: u64 = i32::MAX as u64;

pub(super) fn draw(plan: &Plan, draw: &mut Draw<'_>) {
    // Each distance is up to the number of steps that the counter makes in a run.
    if draw.stream.one_in(2) {
        let distance = draw.stream.log_uniform(1, 64) - 1;
        draw.choice().set(cluster("odradek.initial.producer.epoch"), LAST_PRODUCER_EPOCH - distance);
    }
    if draw.stream.one_in(2) {
        let distance = draw.stream.between(0, 200);
        draw.choice().set(cluster("odradek.initial.fetch.session.epoch"), LAST_NUMBER - distance);
    }
    for writer in writers(plan).iter().filter(|it| !it.is_transactional && plan::is_idempotent(it.settings.config)) {
        if draw.stream.one_in(2) {
            let distance = draw.stream.log_uniform(4, 256);
            draw.choice().set(writer.settings.path("odradek.initial.sequence"), LAST_NUMBER - distance);
        }
    }
}
