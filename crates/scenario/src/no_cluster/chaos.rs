//! Draws the faults of `[chaos]` on programs, stubs and the links between them.

use super::NoCluster;
use crate::chaos::Weights;
use crate::chaos::generator::{Generator, draw_kind, fault_stream, other};
use crate::chaos::swarm::Step;
use crate::dialect::Drawing;
use crate::events::Role;
use crate::program::chaos::MAX_JUMP;
use crate::random::Stream;
use crate::{Chaos, Fault, FaultGroup, FaultKind, FaultType, Plan, Selector, System, Trigger};

static WEIGHTS: &[(&str, u32)] = &[
    (FaultType::Crash.name(), 3),
    (FaultType::Shutdown.name(), 1),
    (FaultType::Pause.name(), 3),
    (FaultType::KillClient.name(), 3),
    (FaultType::Partition.name(), 3),
    (FaultType::Isolate.name(), 1),
    (FaultType::Flap.name(), 1),
    (FaultType::SlowLink.name(), 2),
    (FaultType::LossyLink.name(), 2),
    (FaultType::ResetConnections.name(), 2),
    (FaultType::Clock.name(), 1),
    // Only a plan with servers or services has these by default.
    (FaultType::PowerLoss.name(), 0),
    (FaultType::SlowDisk.name(), 0),
    (FaultType::StallDisk.name(), 0),
    (FaultType::FullDisk.name(), 0),
    (FaultType::DiskError.name(), 0),
];

impl Drawing for NoCluster {
    fn weights(&self, _: System) -> &'static [(&'static str, u32)] {
        WEIGHTS
    }

    fn limited_groups(&self) -> &'static [&'static str] {
        &["clients"]
    }

    fn swarm_steps(&self) -> &'static [Step] {
        &[]
    }

    fn generator<'a>(&self, chaos: &'a Chaos, plan: &Plan, _: &Weights) -> Box<dyn Generator + 'a> {
        Box::new(FaultGenerator { chaos, seed: plan.seed, stream: fault_stream(plan.seed, ""), id: String::new() })
    }
}

/// Draws the faults of one plan.
struct FaultGenerator<'a> {
    chaos: &'a Chaos,
    seed: u64,
    stream: Stream,
    id: String,
}

impl FaultGenerator<'_> {
    /// Draws a stub. The plan must have one.
    fn stub(&mut self, plan: &Plan) -> Selector {
        Selector::Group(self.stream.pick(&plan.stubs).name.clone())
    }

    fn kind(&mut self, plan: &Plan, kind: FaultType) -> Option<FaultKind> {
        plan.clients().next()?;
        let time = self.stream.duration(200, 30_000);
        let drawn = match kind {
            // Programs connect only to stubs.
            _ if kind.group() == FaultGroup::Link && plan.stubs.is_empty() => return None,
            FaultType::Shutdown => FaultKind::Shutdown { node: self.machine(plan), down: Some(time) },
            FaultType::Isolate => FaultKind::Isolate { node: self.machine(plan), except: None, lasts: Some(time) },
            _ => draw_kind(self, plan, kind, time)?,
        };
        Some(match drawn {
            // `max_down` limits the kills of clients only in this form.
            FaultKind::Crash { node: node @ Selector::Node(_), down } => FaultKind::KillClient { node, down },
            FaultKind::Clock { jump, drift, back, lasts, .. } => {
                FaultKind::Clock { node: self.stream.client(plan), jump: jump.min(MAX_JUMP), drift, back, lasts }
            }
            _ => drawn,
        })
    }
}

impl Generator for FaultGenerator<'_> {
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
        let kind = self.kind(plan, FaultType::parse(kind)?)?;
        let max_down = self.chaos.max_down.get("clients").copied();
        let max_down = max_down.filter(|_| kind.fault_type() == FaultType::KillClient);
        Some(Fault { id: self.id.clone(), trigger, kind, optional: true, max_down })
    }

    /// Draws a stub, or one node of a program.
    fn machine(&mut self, plan: &Plan) -> Selector {
        if !plan.stubs.is_empty() && self.stream.one_in(2) { self.stub(plan) } else { self.stream.client(plan) }
    }

    fn link_sides(&mut self, plan: &Plan) -> (Selector, Selector) {
        (self.stream.client(plan), self.stub(plan))
    }

    /// Selects all other nodes, because the role does not tell a program from a stub.
    fn peers(&self, plan: &Plan, _: Role, _: &mut Stream) -> Selector {
        let groups = ["clients"].into_iter().chain(plan.stubs.iter().map(|stub| stub.name.as_str()));
        Selector::List(groups.map(other).collect())
    }

    fn has_role(&self, role: Role) -> bool {
        role == Role::Program
    }

    /// Every fault is drawn for a program or a stub already.
    fn aim_at_programs(&self, _: &Chaos, _: &Plan, fault: Fault) -> Option<Fault> {
        Some(fault)
    }
}
