//! `max_down`: a fault that may be left out waits, and is left out at last, while too many nodes are down.

use scenario::{Fault, FaultKind};
use sorted::Set;
use trace::{EventId, Name};

use super::{Healing, Injector};

/// How often a postponed fault looks again, ns.
const LOOK: u64 = 250_000_000;
/// For how long, ns.
const PATIENCE: u64 = 15_000_000_000;

impl Injector {
    /// Why a fault must wait: with it more nodes would be down than its limit allows.
    pub(super) fn exceeds_limit(&self, fault: &Fault) -> Option<String> {
        let limit = fault.max_down?;
        let (targets, _) = self.targets(fault);
        let clients = matches!(fault.kind, FaultKind::KillClient { .. }).then_some("clients");
        for group in self.0.system.node_groups(&self.0.run.plan).into_iter().rev().chain(clients) {
            let members = self.0.run.plan.group(group).unwrap_or_default();
            let hit: Set<&String> = targets.iter().filter(|node| members.contains(node)).collect();
            if hit.is_empty() {
                continue;
            }
            let is_down = if group == "clients" { Self::is_stopped_by_a_fault } else { Self::is_down };
            let down: Set<&String> = members.iter().filter(|node| is_down(self, node)).collect();
            let together = down.len() + hit.difference(&down).count();
            if together > limit as usize {
                return Some(format!("{} of {group} were down already, and at most {limit} may be", down.len()));
            }
        }
        None
    }

    /// Only a fault makes a client count as down: a member that has left its group, or has not joined yet, does not.
    fn is_stopped_by_a_fault(&self, node: &str) -> bool {
        self.0.active.borrow().values().any(|active| match &active.healing {
            Healing::Start(nodes) | Healing::Resume(nodes) => nodes.iter().any(|it| it.as_str() == node),
            _ => false,
        })
    }

    /// A broker is down until no partition misses it; a member of the ensemble until it leads or follows.
    fn is_down(&self, node: &str) -> bool {
        let world = &self.0.run.world;
        let disk = self.0.active.borrow().values().any(|active| match &active.healing {
            Healing::Disks(nodes) => nodes.iter().any(|it| it.as_str() == node),
            _ => false,
        });
        if disk || !world.is_up(node) || world.is_paused(node) {
            return true;
        }
        self.0.judge.view(|view| self.0.system.is_recovering(view.state, Name::new(node)))
    }

    /// Waits until the fault may begin; after a while, or at the end of chaos, it is left out.
    pub(super) async fn postpone(&self, place: usize, cause: EventId) {
        let deadline = self.0.run.world.now_ns() + PATIENCE;
        let fault = &self.0.run.plan.faults[place];
        loop {
            self.0.run.world.sleep(LOOK).await;
            if self.chaos_is_over() {
                return;
            }
            self.0.judge.catch_up();
            let Some(reason) = self.exceeds_limit(fault) else {
                self.live(place, cause);
                return;
            };
            if self.0.run.world.now_ns() >= deadline {
                self.without_effect(place, fault, cause, reason);
                return;
            }
        }
    }
}
