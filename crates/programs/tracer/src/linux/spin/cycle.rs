//! Ends the turn of a thread that spins on memory until another thread changes it, as MongoDB does at its shutdown.
//!
//! The watchdog interrupts a long turn at a point that real time decides. The tracer then steps through the thread's
//! instructions. Only if its state repeats exactly does the thread yield, at a point of that cycle which the seed decides.
//! So the moment of the interruption leaves no trace. The state is the registers, and the memory near their values.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use rand::RngExt;

use super::Probe;
use crate::linux::LiveProgram;
use crate::linux::clock::call_time;
use crate::linux::sys::tracee::Tracee;
use crate::linux::thread::Id;

/// The number of instructions within which a cycle is found.
const MAX_STEPS: usize = 2000;
/// The number of turns that a thread may end in this way without waiting. They take about 0.25 s of simulated time.
const MAX_TURNS: u32 = 256;
/// The size of the pieces of memory that are compared. Three lie around each register's value.
const PIECE: u64 = 256;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    /// The general registers, of which the first is the instruction pointer.
    general: Vec<u64>,
    vector: Vec<u8>,
}

fn state_of(tracee: Tracee) -> io::Result<State> {
    Ok(State { general: tracee.registers()?.values(), vector: tracee.vector_registers()? })
}

/// The memory that the registers of a cycle point to, which shows a counter that never enters a register.
fn memory_near(tracee: Tracee, cycle: &[State]) -> Vec<Option<[u8; PIECE as usize]>> {
    let values = cycle.iter().flat_map(|state| state.general.iter().copied());
    let pieces: BTreeSet<u64> =
        values.flat_map(|it| [it.saturating_sub(PIECE), it, it.saturating_add(PIECE)]).map(|it| it / PIECE).collect();
    pieces.into_iter().map(|piece| tracee.read(piece * PIECE).ok()).collect()
}

impl LiveProgram {
    /// Ends the turn of a thread that has stopped between two instructions, if its state repeats.
    pub(super) fn yield_in_cycle(&mut self, id: Id) -> io::Result<Probe> {
        if self.thread(id).spinning_turns >= MAX_TURNS {
            return Ok(Probe::Continues);
        }
        let probe = self.with_steps(id, |program| program.find_cycle(id))?;
        if matches!(probe, Probe::Yields) {
            let thread = self.thread(id);
            thread.spinning_turns += 1;
            thread.is_in_cycle = true;
            self.clock.advance(call_time(self.threads[&id].spinning_turns));
        }
        Ok(probe)
    }

    fn find_cycle(&mut self, id: Id) -> io::Result<Probe> {
        let tracee = self.thread(id).tracee;
        let (mut states, mut indexes, mut state) = (Vec::new(), BTreeMap::new(), state_of(tracee)?);
        let mut cycle = loop {
            if let Some(index) = indexes.insert(state.clone(), states.len()) {
                break states.split_off(index);
            } else if states.len() == MAX_STEPS {
                return Ok(Probe::Continues);
            }
            states.push(state.clone());
            if let Some(probe) = self.advance(id, &mut state)? {
                return Ok(probe);
            }
        };
        let memory = memory_near(tracee, &cycle);
        for expected in cycle[1..].iter().chain(&cycle[..1]) {
            match self.advance(id, &mut state)? {
                None if state == *expected => {}
                other => return Ok(other.unwrap_or(Probe::Continues)),
            }
        }
        if memory != memory_near(tracee, &cycle) {
            return Ok(Probe::Continues);
        }
        // A fixed point could always be one at which the thread holds a lock that the others need.
        cycle.sort_unstable();
        let target = &cycle[self.schedule.random_range(0..cycle.len())];
        for _ in 0..cycle.len() {
            if state == *target {
                break;
            } else if let Some(probe) = self.advance(id, &mut state)? {
                return Ok(probe);
            }
        }
        Ok(Probe::Yields)
    }

    /// Runs one instruction and updates `state`, or returns the reason why the probe ends.
    fn advance(&mut self, id: Id, state: &mut State) -> io::Result<Option<Probe>> {
        let end = self.step(id, state.general[0])?;
        if end.is_none() {
            *state = state_of(self.thread(id).tracee)?;
        }
        Ok(end)
    }
}
