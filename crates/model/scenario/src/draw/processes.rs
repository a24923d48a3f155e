//! The generator of faults on real processes and stubs, which have no roles in a cluster.

use plan::events::Role;
use plan::random::Stream;
use plan::{Chaos, Fault, FaultKind, FaultType, Plan, Selector, Trigger};

use super::generator::{Generator, fault_stream, other};
use super::programs::MAX_JUMP;

/// The nodes that a [`ProcessGenerator`] chooses from, and the faults that can act on them.
pub(crate) trait Targets {
    /// Draws a fault of this kind. Returns `None` if the plan has no target for it.
    fn kind(&self, generator: &mut ProcessGenerator<'_>, plan: &Plan, kind: FaultType) -> Option<FaultKind>;
    /// See [`Generator::machine`].
    fn machine(&self, plan: &Plan, stream: &mut Stream) -> Selector;
    /// See [`Generator::link_sides`].
    fn link_sides(&self, plan: &Plan, stream: &mut Stream) -> (Selector, Selector);
    /// The key of `max_down` that limits the fault, if any.
    fn limited_group(&self, kind: &FaultKind) -> Option<&'static str>;
}

/// Draws the faults of one plan on `targets`.
pub(crate) struct ProcessGenerator<'a> {
    pub targets: &'static dyn Targets,
    pub chaos: &'a Chaos,
    pub seed: u64,
    pub stream: Stream,
    /// The id of the current fault.
    pub id: String,
}

impl Generator for ProcessGenerator<'_> {
    fn begin(&mut self, id: &str) {
        (self.id, self.stream) = (id.to_owned(), fault_stream(self.seed, id));
    }

    fn stream(&mut self) -> &mut Stream {
        &mut self.stream
    }

    fn conditional_trigger(&mut self, _: &Plan) -> Option<Trigger> {
        None
    }

    fn fault(&mut self, plan: &Plan, kind: &str, trigger: Trigger) -> Option<Fault> {
        let targets = self.targets;
        let mut kind = targets.kind(self, plan, FaultType::parse(kind)?)?;
        if let FaultKind::Clock { jump, .. } = &mut kind {
            *jump = MAX_JUMP.min(*jump);
        }
        let max_down = targets.limited_group(&kind).and_then(|group| self.chaos.max_down.get(group).copied());
        Some(Fault { id: self.id.clone(), trigger, step: None, kind, upgrade_to: None, optional: true, max_down })
    }

    fn machine(&mut self, plan: &Plan) -> Selector {
        self.targets.machine(plan, &mut self.stream)
    }

    fn link_sides(&mut self, plan: &Plan) -> (Selector, Selector) {
        self.targets.link_sides(plan, &mut self.stream)
    }

    /// Selects all other nodes, because the role does not tell a program from a stub.
    fn peers(&self, plan: &Plan, _: Role, _: &mut Stream) -> Selector {
        let groups = ["clients"].into_iter().chain(plan.stubs.iter().map(|stub| stub.name.as_str()));
        Selector::List(groups.map(other).collect())
    }

    fn has_role(&self, role: Role) -> bool {
        role == Role::Program
    }

    /// Every fault is drawn for a process or a stub already.
    fn aim_at_programs(&self, _: &Chaos, _: &Plan, fault: Fault) -> Option<Fault> {
        Some(fault)
    }
}
