//! Finds the address of the loop in which a thread has used `Options::spin_limit`.
//!
//! Real time decides where the search begins. So it chooses among the instructions that the loop runs again and again, which two runs
//! nearly always agree on. The caller keeps the address, so that a stored run does not depend on that.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::io;

use super::Probe;
use crate::linux::LiveProgram;
use crate::linux::sys::wait::Stop;
use crate::linux::thread::Id;

/// The number of instructions that are examined.
const STEPS: usize = 16_000;
/// An instruction belongs to the loop if it runs in each of this many parts of the steps.
const PARTS: usize = 8;
/// The number of calls that are examined, if the loop makes calls that take no time.
const CALLS: usize = 64;

/// An instruction that a thread has run. Those of outer functions come first, and then those at lower addresses.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    stack_pointer: Reverse<u64>,
    address: u64,
}

/// Chooses the first place that recurs throughout. That is usually the head of the loop, which other code does not pass.
fn choose(places: &[Place]) -> Option<Place> {
    let parts =
        places.chunks(places.len().div_ceil(PARTS).max(1)).map(|part| BTreeSet::from_iter(part.iter().copied()));
    let recurring = parts.reduce(|common, part| &common & &part)?;
    recurring.first().or(places.iter().min()).copied()
}

impl LiveProgram {
    /// Handles an overdue thread that has stopped between two instructions.
    pub(super) fn on_overdue_loop(&mut self, id: Id) -> io::Result<Probe> {
        let mut places = Vec::new();
        let mut end = self.trace_steps(id, None, &mut places)?;
        if end.is_some() {
            // The instruction that ends the steps, such as a call, is the same wherever they began.
            places.drain(..places.len() - 1);
        }
        let has_passed = |address: &u64| places.iter().any(|place| place.address == *address);
        let known = self.spins.loops().iter().map(|it| it.address).find(has_passed);
        let address = known.unwrap_or_else(|| choose(&places).expect("there is a place").address);
        if end.is_none() {
            // There, the stack begins with the function that has the loop.
            end = self.trace_steps(id, Some(address), &mut Vec::new())?;
        }
        if let Some(ended @ Probe::Stopped(Stop::Ended(_))) = end {
            return Ok(ended);
        }
        let probe = self.on_overdue(id, address)?;
        // A signal at which the thread has stopped must not get lost.
        Ok(if let Some(stopped @ Probe::Stopped(_)) = end { stopped } else { probe })
    }

    /// Adds the places of up to [`STEPS`] instructions, and stops early at `target`. Returns the reason if a step was not possible.
    fn trace_steps(&mut self, id: Id, target: Option<u64>, places: &mut Vec<Place>) -> io::Result<Option<Probe>> {
        let mut is_complete = false;
        let end = self.with_steps(id, |program| {
            while places.len() < STEPS {
                let registers = program.thread(id).tracee.registers()?;
                let address = registers.instruction_pointer();
                places.push(Place { stack_pointer: Reverse(registers.stack_pointer()), address });
                if target == Some(address) {
                    break;
                }
                if let Some(end) = program.step(id, address)? {
                    return Ok(end);
                }
            }
            is_complete = true;
            Ok(Probe::Continues)
        })?;
        Ok(if is_complete { None } else { Some(end) })
    }

    /// Notes the call at which a thread has stopped, if its turn is overdue. Calls on files take no time, and do not end a turn.
    pub(in crate::linux) fn probe_at_call(&mut self, id: Id) -> io::Result<Probe> {
        if !self.watchdog.is_overdue() {
            return Ok(Probe::Continues);
        }
        let address = self.thread(id).registers.instruction_pointer();
        self.spins.late_calls.push(address);
        match self.spins.late_calls.iter().min() {
            Some(&lowest) if self.spins.late_calls.len() == CALLS => self.on_overdue(id, lowest),
            _ => Ok(Probe::Continues),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_head_of_the_outer_function_is_chosen_wherever_the_steps_begin_and_despite_a_rare_branch() {
        let place = |(stack_pointer, address)| Place { stack_pointer: Reverse(stack_pointer), address };
        let pass = [(90, 50), (90, 51), (80, 10), (80, 11), (80, 10), (80, 11), (90, 52)].map(place);
        for start in 0..pass.len() {
            let mut places = Vec::from_iter(pass.into_iter().cycle().skip(start).take(400));
            places[100] = place((99, 1));
            assert_eq!(choose(&places).map(|it| it.address), Some(50));
        }
    }
}
