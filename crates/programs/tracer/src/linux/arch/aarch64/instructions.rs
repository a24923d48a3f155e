//! Emulates the instructions that would show the real clock, and therefore fault in a program.

use std::io;

use crate::linux::LiveProgram;
use crate::linux::arch::Emulated;
use crate::linux::clock::{READING_NS, SECOND};
use crate::linux::thread::Id;

/// The encodings of `mrs x0, REGISTER` for the counter's frequency, and for its two views.
const CNTFRQ_EL0: u32 = 0xd53b_e000;
const CNTVCT_EL0: u32 = 0xd53b_e040;
const CNTVCTSS_EL0: u32 = 0xd53b_e0c0;

impl LiveProgram {
    /// Emulates the instruction at which a thread got SIGSEGV, or returns `None` if it is not one of ours.
    pub(in crate::linux) fn emulate_instruction(&mut self, id: Id) -> io::Result<Option<Emulated>> {
        let tracee = self.thread(id).tracee;
        let mut registers = tracee.registers()?;
        let instruction = tracee.read(registers.instruction_pointer()).map_or(0, u32::from_le_bytes);
        let (value, kind) = match instruction & !31 {
            CNTFRQ_EL0 => (SECOND, Emulated::ProcessorQuery),
            CNTVCT_EL0 | CNTVCTSS_EL0 => {
                self.clock.advance(READING_NS);
                (self.clock.now(), Emulated::ClockReading)
            }
            _ => return Ok(None),
        };
        registers.complete_read(instruction, value as u64);
        tracee.set_registers(&registers).map(|()| Some(kind))
    }
}
