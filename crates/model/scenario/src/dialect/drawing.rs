//! Declares the part of `[chaos]` that depends on the kind of broker.

use crate::chaos::Weights;
use crate::chaos::generator::Generator;
use crate::chaos::swarm::Step;
use crate::random::Stream;
use crate::{Chaos, Plan, System};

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

    /// Draws the machines of `core = "random"`.
    fn draw_core(&self, plan: &Plan, stream: &mut Stream) -> Vec<String> {
        crate::chaos::draw_majorities(plan, stream)
    }
}
