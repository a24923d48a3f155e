//! `[chaos]`: draws a seed's settings and faults, before the run and apart from it.
//!
//! Swarm testing (Groce et al., ISSTA 2012): each seed disables a random subset of the fault kinds and varies the rest wildly,
//! because a mix of everything hides what only shows when something is missing. What is drawn is concrete: the plan holds
//! faults with times and targets, and shrinking edits them one by one.

mod settings;

use std::collections::BTreeMap;

use crate::kafka::chaos::Drawing;
use crate::random::Stream;
use crate::{Catalogue, Chaos, Core, Distribution, Duration, FaultType, Plan, Trigger};

pub(crate) use settings::{check_range, draw_settings, extremes};

/// Adds the faults that the plan's seed draws, and what they need of the cluster.
pub(crate) fn draw_faults(chaos: &Chaos, plan: &mut Plan) {
    let catalogue = plan.system.catalogue();
    let weights = swarm(chaos, catalogue, plan.seed);
    if weights.contains_key(FaultType::PowerLoss.name()) && !chaos.unrestricted {
        // With Kafka's default of never flushing, losing acknowledged data to power losses is real behaviour, not a bug.
        if !plan.cluster.config.gives("log.flush.interval.messages") {
            plan.cluster.config.set("log.flush.interval.messages", crate::Value::Integer(1));
        }
    }
    if chaos.unrestricted {
        plan.expect.always.push("-liveness".into());
        plan.expect.eventually.clear();
    }
    if chaos.buggify {
        plan.buggify = draw_marks(catalogue, plan.seed, &plan.name);
    }
    let mut times = Stream::new(plan.seed, "chaos/times");
    let mut drawing = Drawing::new(chaos, plan, &weights);
    // A seed's faults come thick or thin.
    let stretch = *times.pick(&[1_u64, 2, 4, 8]);
    let mut at = Duration::ZERO;
    let mut number = 0;
    while number < crate::limits::DRAWN_FAULTS {
        at = at.plus(gap(chaos.gap, stretch, &mut times));
        if times.one_in(12) {
            // A stability window: what was started may finish, and what goes wrong only in peace can.
            at = at.plus(times.duration(5_000, 20_000));
        }
        if at >= plan.phases.chaos {
            break;
        }
        number += 1;
        let kind = weighted(&weights, &mut times);
        drawing.begin(&format!("chaos-{number}"));
        let trigger = drawing.event(plan).unwrap_or(Trigger::At(at));
        if let Some(fault) = drawing.fault(plan, kind, trigger) {
            plan.faults.push(fault);
        }
    }
}

/// Names the machines of a random live core: a bare quorum of the ensemble, and a bare majority of the brokers.
pub(crate) fn draw_core(plan: &mut Plan) {
    if plan.core != Core::Random {
        return;
    }
    let mut stream = Stream::new(plan.seed, "chaos/core");
    let mut names = Vec::new();
    for group in ["brokers", plan.cluster.keepers().group] {
        let mut left = plan.group(group).unwrap_or_default();
        for _ in 0..left.len() / 2 + 1 {
            names.push(left.remove(stream.below(left.len() as u64) as usize));
        }
    }
    names.sort();
    plan.core = Core::Nodes(names);
}

/// The buggify marks of this seed: half of all seeds have none, the others each with a probability of a quarter. One seed draws
/// other marks in another scenario, so that a sweep over several sees more of their combinations.
fn draw_marks(catalogue: &Catalogue, seed: u64, scenario: &str) -> Vec<String> {
    let mut stream = Stream::new(seed, &format!("chaos/buggify/{scenario}"));
    if stream.one_in(2) {
        return Vec::new();
    }
    catalogue.buggify.iter().filter(|_| stream.one_in(4)).map(|mark| mark.name.to_owned()).collect()
}

/// The kinds of this seed with their weights.
fn swarm(chaos: &Chaos, catalogue: &Catalogue, seed: u64) -> BTreeMap<&'static str, u32> {
    let mut stream = Stream::new(seed, "chaos/kinds");
    let weight = |kind: &str, default: u32| match chaos.weights.is_empty() {
        true => default,
        false => chaos.weights.get(kind).copied().unwrap_or(0),
    };
    let mut all: BTreeMap<&'static str, u32> = catalogue
        .chaos_weights
        .iter()
        .map(|(kind, default)| (*kind, weight(kind, *default)))
        .filter(|(_, weight)| *weight > 0)
        .collect();
    let wanted = stream.between(chaos.kinds.low, chaos.kinds.high) as usize;
    let mut chosen = BTreeMap::new();
    while chosen.len() < wanted && !all.is_empty() {
        let kind = weighted(&all, &mut stream);
        let weight = all.remove(kind).expect("it was drawn from them");
        chosen.insert(kind, weight.saturating_mul(1 << stream.below(4)));
    }
    chosen
}

fn weighted(weights: &BTreeMap<&'static str, u32>, stream: &mut Stream) -> &'static str {
    let total: u64 = weights.values().map(|weight| u64::from(*weight)).sum();
    let mut left = stream.below(total.max(1));
    for (kind, weight) in weights {
        match left.checked_sub(u64::from(*weight)) {
            Some(rest) => left = rest,
            None => return kind,
        }
    }
    weights.keys().next().copied().unwrap_or(FaultType::Crash.name())
}

fn gap(gap: Distribution, stretch: u64, stream: &mut Stream) -> Duration {
    let drawn = match gap {
        Distribution::Constant(gap) => gap,
        Distribution::Exponential(mean) => {
            stream.exponential(Duration::from_nanos(mean.nanos().saturating_mul(stretch)))
        }
    };
    Duration::from_millis(drawn.millis().max(1))
}
