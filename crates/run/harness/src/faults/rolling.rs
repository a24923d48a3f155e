//! Restarts nodes one after another (the `rolling-restart` fault).

use std::cell::RefCell;
use std::rc::Rc;

use plan::FaultKind;
use trace::{EventId, Name};

use super::{HealAction, Injector};

/// The progress of a rolling restart.
#[derive(Default)]
pub(super) struct RollingRestartState {
    /// The node that is down now.
    pub down: RefCell<Vec<Name>>,
    /// While `wait_for` is false, describes the node and the condition that it waits for.
    pub blocked_reason: RefCell<Option<String>>,
}

impl Injector {
    /// Starts the rolling restart. The fault ends after the last node.
    pub(super) fn start_rolling_restart(&self, fault_index: usize, begun: EventId, nodes: &[Name]) -> HealAction {
        let restart = Rc::new(RollingRestartState::default());
        let (injector, this_restart, nodes) = (self.clone(), restart.clone(), nodes.to_vec());
        self.0.run.world.spawn(async move { injector.restart_each(fault_index, begun, &this_restart, nodes).await });
        HealAction::Rolling(restart)
    }

    async fn restart_each(
        &self,
        fault_index: usize,
        begun: EventId,
        restart: &Rc<RollingRestartState>,
        nodes: Vec<Name>,
    ) {
        let FaultKind::RollingRestart { down, gap, wait_for, .. } = &self.0.run.plan.faults[fault_index].kind else {
            return;
        };
        let world = &self.0.run.world;
        for node in nodes {
            if let Some(condition) = wait_for {
                let reason = format!("{node} was not restarted, because `{condition}` did not become true");
                restart.blocked_reason.replace(Some(reason));
                self.0.judge.catch_up();
                self.wait_until(condition).await;
                restart.blocked_reason.take();
            }
            if !self.is_rolling(fault_index, restart) {
                return;
            }
            // A node that is down gets the new release at its next start.
            self.nodes().upgrade(&self.0.run, &self.0.run.plan.faults[fault_index], &[node]);
            if !world.is_up(node) {
                continue;
            }
            if !self.request_shutdown(node, begun) {
                world.kill(node, begun);
            }
            restart.down.borrow_mut().push(node);
            world.sleep(down.nanos()).await;
            self.wait_for_program(node).await;
            if !self.is_rolling(fault_index, restart) {
                return;
            }
            restart.down.borrow_mut().clear();
            // Kill the node in case its controlled shutdown has not finished.
            world.kill(node, begun);
            self.start_node(node, begun);
            world.sleep(gap.nanos()).await;
        }
        self.heal(fault_index);
    }

    fn is_rolling(&self, fault_index: usize, this_restart: &Rc<RollingRestartState>) -> bool {
        let active = self.0.active.borrow();
        let is_same = |heal_action: &HealAction| matches!(heal_action, HealAction::Rolling(restart) if Rc::ptr_eq(restart, this_restart));
        active.get(&fault_index).is_some_and(|active| is_same(&active.heal_action))
    }
}
