//! Heals faults at settle: all of them, or only their effects on the live core.

use plan::Core;
use sorted::Set;
use trace::{EventId, Name};

use super::{ActiveFault, HealAction, Injector};

/// The nodes that settle heals: all, including clients, except the cluster nodes outside the live core.
struct HealedNodes {
    excluded: Set<Name>,
}

impl HealedNodes {
    fn contains(&self, node: &Name) -> bool {
        !self.excluded.contains(node)
    }
}

impl Injector {
    /// Heals every fault in the live core and starts the core's nodes.
    pub fn settle(&self) {
        self.0.judge.triggers().disarm_actions();
        self.0.run.state.steps.triggers.disarm();
        let plan = &self.0.run.plan;
        let groups = self.0.components.node_groups(plan).into_iter();
        let nodes: Vec<String> = groups.flat_map(|group| plan.group(group).unwrap_or_default()).collect();
        let is_excluded = |node: &&String| matches!(&plan.core, Core::Nodes(core) if !core.contains(node));
        let healed = HealedNodes { excluded: nodes.iter().filter(is_excluded).map(|node| Name::new(node)).collect() };
        let active: Vec<usize> = self.0.active.borrow().keys().copied().collect();
        for fault_index in active {
            match self.acts_outside_core(fault_index, &healed) {
                true => self.heal_in_core(fault_index, &healed),
                false => self.heal(fault_index),
            }
        }
        // A process may have exited after its fault was healed. An init system would restart it.
        for node in nodes.iter().map(|node| Name::new(node)).filter(|node| healed.contains(node)) {
            self.start_node(node, EventId::ROOT);
        }
    }

    /// Whether a fault acts on nodes outside the core. Stepwise faults and held frames count as inside, because the
    /// core cannot be required to converge under them.
    fn acts_outside_core(&self, fault_index: usize, healed: &HealedNodes) -> bool {
        match &self.0.active.borrow()[&fault_index].heal_action {
            HealAction::Resume(nodes) | HealAction::Start(nodes) => !nodes.iter().all(|node| healed.contains(node)),
            HealAction::Disks(nodes)
            | HealAction::Directories(nodes)
            | HealAction::Clocks(nodes)
            | HealAction::Consumers(nodes) => !nodes.iter().any(|node| healed.contains(node)),
            HealAction::Links(links) => !links.iter().all(|(a, b)| healed.contains(a) && healed.contains(b)),
            HealAction::Release | HealAction::Steps(_) | HealAction::Rolling(_) | HealAction::Operator(..) => false,
            HealAction::Requests(_) | HealAction::Stall => false,
        }
    }

    /// Heals the part of a fault that acts on the core, and makes the rest permanent.
    fn heal_in_core(&self, fault_index: usize, healed: &HealedNodes) {
        self.0.permanent.borrow_mut().insert(fault_index);
        let Some(ActiveFault { begun, heal_action }) = self.0.active.borrow_mut().remove(&fault_index) else { return };
        let world = &self.0.run.world;
        self.0.effects.borrow_mut()[fault_index] = self.effect(
            &self.0.run.plan.faults[fault_index].kind,
            &ActiveFault { begun, heal_action: heal_action.clone() },
        );
        let remaining = match heal_action {
            HealAction::Resume(nodes) => {
                let (inside, outside) = split(nodes, healed);
                for node in inside {
                    world.resume(node, begun);
                }
                HealAction::Resume(outside)
            }
            HealAction::Start(nodes) => {
                let (inside, outside) = split(nodes, healed);
                // The fault is not in `active` here, so it no longer keeps these nodes down.
                inside.into_iter().for_each(|node| self.start_node(node, begun));
                HealAction::Start(outside)
            }
            HealAction::Links(links) => {
                let remaining_links =
                    links.into_iter().filter(|(a, b)| !(healed.contains(a) && healed.contains(b))).collect();
                world.heal(begun);
                self.apply_to_links(&self.0.run.plan.faults[fault_index].kind, begun, remaining_links)
            }
            unchanged => unchanged,
        };
        self.0.active.borrow_mut().insert(fault_index, ActiveFault { begun, heal_action: remaining });
    }
}

fn split(nodes: Vec<Name>, healed: &HealedNodes) -> (Vec<Name>, Vec<Name>) {
    nodes.into_iter().partition(|node| healed.contains(node))
}
