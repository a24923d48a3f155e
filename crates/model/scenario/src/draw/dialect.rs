//! Declares the part of `[chaos]` that depends on the kind of broker.

use plan::random::Stream;
use plan::{Chaos, Plan, System};

use super::generator::Generator;
use super::swarm::Step;
use super::weights::Weights;

/// Draws a seed's settings and faults.
pub(crate) trait Drawing {
    /// The kinds that can be drawn, each with its weight in a scenario that gives no `weights`.
    fn weights(&self, system: System) -> &'static [(&'static str, u32)] {
        system.catalogue().chaos_weights
    }

    /// The keys of `[chaos] max_down`.
    fn limited_groups(&self) -> &'static [&'static str];

    /// The steps of `[chaos] swarm`, in the order in which they run.
    fn swarm_steps(&self) -> &'static [Step];

    /// Changes the settings without which a correct cluster would not tolerate the `kinds` of fault that the seed has drawn.
    fn adapt_settings(&self, _chaos: &Chaos, _kinds: &Weights, _plan: &mut Plan) {}

    /// The generator of the plan's faults. `kinds` are the kinds of fault that the seed has drawn.
    fn generator<'a>(&self, chaos: &'a Chaos, plan: &Plan, kinds: &Weights) -> Box<dyn Generator + 'a>;

    /// Declares the topics that drawn faults act on, and that the scenario does not have.
    fn declare_scratch_topics(&self, _plan: &mut Plan) {}

    /// Removes those topics again, so that further draws do not choose them.
    fn remove_scratch_topics(&self, _plan: &mut Plan) {}

    /// Draws the machines of `core = "random"`.
    fn draw_core(&self, plan: &Plan, stream: &mut Stream) -> Vec<String> {
        draw_majorities(plan, stream)
    }
}

/// Draws a bare majority of the metadata nodes and of the brokers.
fn draw_majorities(plan: &Plan, stream: &mut Stream) -> Vec<String> {
    let mut names = Vec::new();
    for group in ["brokers", plan.quorum().nodes().group] {
        let mut candidates = plan.group(group).unwrap_or_default();
        for _ in 0..(candidates.len() / 2 + 1).min(candidates.len()) {
            names.push(candidates.remove(stream.below(candidates.len() as u64) as usize));
        }
    }
    names.sort();
    // A node with both roles may be in both majorities.
    names.dedup();
    names
}
