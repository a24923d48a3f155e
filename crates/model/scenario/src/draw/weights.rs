//! Decides the kinds of fault of a seed, and how often each is drawn.

use std::collections::BTreeMap;

use plan::random::Stream;
use plan::{Chaos, FaultType, Plan};

use super::dialect::Drawing;

/// The weight of each kind of fault, by its key in `[chaos] weights`.
pub(crate) type Weights = BTreeMap<&'static str, u32>;

/// The kinds that the scenario permits, with their weights.
pub(super) fn scenario_weights(dialect: &dyn Drawing, chaos: &Chaos, plan: &Plan) -> Weights {
    let weight = |kind: &str, default: u32| match chaos.weights.is_empty() {
        true => default_weight(plan, kind, default),
        false => chaos.weights.get(kind).copied().unwrap_or(0),
    };
    let weights = dialect.weights(plan.system()).iter().map(|(kind, default)| (*kind, weight(kind, *default)));
    weights.filter(|(_, weight)| *weight > 0).collect()
}

/// Draws the fault kinds of this seed and their weights.
pub(super) fn draw_kinds(dialect: &dyn Drawing, chaos: &Chaos, plan: &Plan) -> Weights {
    let mut stream = Stream::new(plan.seed, "chaos/kinds");
    let mut candidates = scenario_weights(dialect, chaos, plan);
    let kind_count = stream.between(chaos.kinds.low, chaos.kinds.high) as usize;
    let mut chosen = BTreeMap::new();
    while chosen.len() < kind_count && !candidates.is_empty() {
        let kind = pick_weighted(&candidates, &mut stream);
        let weight = candidates.remove(kind).expect("the kind was drawn from this map");
        chosen.insert(kind, weight.saturating_mul(1 << stream.below(4)));
    }
    chosen
}

pub(super) fn pick_weighted(weights: &Weights, stream: &mut Stream) -> &'static str {
    let total: u64 = weights.values().map(|weight| u64::from(*weight)).sum();
    let mut remaining = stream.below(total.max(1));
    for (kind, weight) in weights {
        match remaining.checked_sub(u64::from(*weight)) {
            Some(rest) => remaining = rest,
            None => return kind,
        }
    }
    weights.keys().next().copied().unwrap_or(FaultType::Crash.name())
}

/// The default weight of a kind, given that of the plan's dialect.
fn default_weight(plan: &Plan, kind: &str, of_dialect: u32) -> u32 {
    let of_files = FILE_WEIGHTS.iter().find(|(it, _)| it.name() == kind);
    match of_files {
        Some((_, weight)) if has_application(plan) && !plan.has_cluster() => *weight,
        _ => of_dialect,
    }
}

/// The kinds that act on a program's files, with their weights in a scenario that has servers or services and no cluster.
pub(super) const FILE_WEIGHTS: [(FaultType, u32); 5] = [
    (FaultType::PowerLoss, 2),
    (FaultType::SlowDisk, 1),
    (FaultType::StallDisk, 1),
    (FaultType::FullDisk, 1),
    (FaultType::DiskError, 1),
];

pub(super) fn has_application(plan: &Plan) -> bool {
    !plan.servers.is_empty() || !plan.services.is_empty()
}
