//! A rolling restart: nodes end and come back one after another.

use std::cell::RefCell;
use std::rc::Rc;

use scenario::FaultKind;
use trace::{EventId, Name};

use super::{Healing, Injector};

/// How far a rolling restart has come.
#[derive(Default)]
pub(super) struct Roll {
    /// The node that is down now.
    pub down: RefCell<Vec<Name>>,
    /// Which node must wait, and for what.
    pub waits: RefCell<Option<String>>,
}

impl Injector {
    /// Restarts nodes one after another, until the fault is over with the last one.
    pub(super) fn roll(&self, place: usize, begun: EventId, nodes: &[Name]) -> Healing {
        let roll = Rc::new(Roll::default());
        let (injector, mine, nodes) = (self.clone(), roll.clone(), nodes.to_vec());
        self.0.run.world.spawn(async move { injector.restart_each(place, begun, &mine, nodes).await });
        Healing::Rolling(roll)
    }

    async fn restart_each(&self, place: usize, begun: EventId, roll: &Rc<Roll>, nodes: Vec<Name>) {
        let FaultKind::RollingRestart { down, gap, wait_for, .. } = &self.0.run.plan.faults[place].kind else { return };
        let world = &self.0.run.world;
        for node in nodes {
            if let Some(condition) = wait_for {
                let reason = format!("{node} was not restarted, because `{condition}` did not become true");
                roll.waits.replace(Some(reason));
                self.0.judge.catch_up();
                self.until(condition).await;
                roll.waits.take();
            }
            if !self.rolls(place, roll) {
                return;
            }
            if !world.is_up(node) {
                continue;
            }
            if !self.0.run.stops.ask(node, begun) {
                world.kill(node, begun);
            }
            roll.down.borrow_mut().push(node);
            world.sleep(down.nanos()).await;
            if !self.rolls(place, roll) {
                return;
            }
            roll.down.borrow_mut().clear();
            // It was asked to end, and took too long.
            world.kill(node, begun);
            self.start_node(node, begun);
            world.sleep(gap.nanos()).await;
        }
        self.heal(place);
    }

    fn rolls(&self, place: usize, mine: &Rc<Roll>) -> bool {
        let active = self.0.active.borrow();
        let own = |healing: &Healing| matches!(healing, Healing::Rolling(roll) if Rc::ptr_eq(roll, mine));
        active.get(&place).is_some_and(|active| own(&active.healing))
    }
}
