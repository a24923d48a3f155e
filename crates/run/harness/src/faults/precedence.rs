//! Gives a written fault precedence over drawn ones, so that it does not find its server or program down or idle.

use std::rc::Rc;

use plan::{Fault, FaultType, Trigger};
use trace::{EventId, Name};

use super::Injector;
use crate::conclude::is_drawn;

/// The time before and after the start of a written fault in which no drawn fault may preempt it.
const MARGIN_NS: u64 = 1_000_000_000;

fn ends_process(fault: &Fault) -> bool {
    use FaultType::*;
    matches!(fault.kind.fault_type(), Crash | KillClient | Shutdown | PowerLoss | ReplaceDisk)
}

/// Whether the fault can keep a program down. A program may exit when its disk fails.
fn keeps_down(fault: &Fault) -> bool {
    ends_process(fault) || matches!(fault.kind.fault_type(), FaultType::FullDisk | FaultType::DiskError)
}

/// Whether the fault can stop all traffic of a program, and of the programs that depend on it.
fn stops_traffic(fault: &Fault) -> bool {
    use FaultType::*;
    keeps_down(fault) || matches!(fault.kind.fault_type(), Pause | StallDisk | Partition | Isolate)
}

impl Injector {
    /// The nodes of servers and programs that a fault names. The other side of `isolate` is not named.
    fn program_targets(&self, fault: &Fault) -> Vec<String> {
        let (first, second) = self.targets(fault);
        let second = second.filter(|_| fault.kind.fault_type() != FaultType::Isolate);
        let nodes = first.into_iter().chain(second.into_iter().flatten());
        nodes.filter(|node| self.nodes().is_application(&self.run, Name::new(node))).collect()
    }

    /// Whether `drawn` can leave nothing for `written` to hit. A fault that ends a process needs only that process. Any
    /// other needs traffic, which may depend on every server and program.
    fn can_preempt(&self, drawn: &Fault, written: &Fault) -> bool {
        let (of_drawn, of_written) = (self.program_targets(drawn), self.program_targets(written));
        match ends_process(written) {
            true => keeps_down(drawn) && of_drawn.iter().any(|node| of_written.contains(node)),
            false => stops_traffic(drawn) && !of_drawn.is_empty() && !of_written.is_empty(),
        }
    }

    /// The start of the next written fault that this drawn one could preempt, in nanoseconds.
    fn next_written_start(&self, drawn: &Fault) -> Option<u64> {
        let (faults, now) = (&self.run.plan.faults, self.run.world.now_ns());
        let starts = faults.iter().filter(|written| !written.optional).filter_map(|written| {
            let Trigger::At(after) = written.trigger else { return None };
            let start = self.chaos_began_ns.get() + after.nanos();
            (now < start + MARGIN_NS && self.can_preempt(drawn, written)).then_some(start)
        });
        starts.min()
    }

    /// Makes a drawn fault that is about to begin end before the next written fault that it could preempt. If that is
    /// too near, postpones the drawn fault instead, and returns true.
    pub(super) fn yield_to_written(self: &Rc<Self>, fault_index: usize, cause: EventId) -> bool {
        let (world, fault) = (&self.run.world, self.fault(fault_index));
        let Some(start) = is_drawn(fault).then(|| self.next_written_start(fault)).flatten() else { return false };
        let (injector, is_too_near) = (self.clone(), start <= world.now_ns() + MARGIN_NS);
        world.spawn(async move {
            let world = &injector.run.world;
            if is_too_near {
                world.sleep_until(start + MARGIN_NS).await;
                injector.inject_during_chaos(fault_index, cause);
            } else {
                world.sleep_until(start - MARGIN_NS).await;
                injector.heal(fault_index);
            }
        });
        is_too_near
    }
}
