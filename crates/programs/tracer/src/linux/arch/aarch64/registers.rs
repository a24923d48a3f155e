//! Names the registers by their roles.

use std::io;

use serde::{Deserialize, Serialize};

use crate::linux::memory::words;
use crate::linux::sys::tracee::Tracee;

/// The length of every instruction, in bytes.
const INSTRUCTION_LENGTH: u64 = 4;
/// The set with the general registers, and its number of words.
const NT_PRSTATUS: (u64, usize) = (1, 34);
/// The set with the number of the current call. The kernel ignores later changes of x8.
const NT_ARM_SYSTEM_CALL: u64 = 0x404;
/// The bits N, Z, C and V of the processor's state.
const CONDITION_FLAGS: u64 = 0xf << 28;

/// A thread's general registers.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Registers {
    x: [u64; 31],
    sp: u64,
    pc: u64,
    pstate: u64,
    /// -1 outside a call.
    number: i32,
    /// The value of x0 before a result replaced it.
    first_argument: u64,
}

impl Tracee {
    pub fn registers(self) -> io::Result<Registers> {
        let bytes = self.register_set(NT_PRSTATUS.0, 8 * NT_PRSTATUS.1)?;
        // A 32-bit program has a smaller set, and so gets no stack pointer here.
        let word = |index: usize| bytes.as_chunks().0.get(index).map_or(0, |word| u64::from_le_bytes(*word));
        let [x @ .., sp, pc, pstate]: [u64; NT_PRSTATUS.1] = std::array::from_fn(word);
        let number = self.register_set(NT_ARM_SYSTEM_CALL, 4)?.try_into().map_or(-1, i32::from_le_bytes);
        Ok(Registers { x, sp, pc, pstate, number, first_argument: x[0] })
    }

    pub fn set_registers(self, it: &Registers) -> io::Result<()> {
        self.set_register_set(NT_PRSTATUS.0, &words(&[&it.x[..], &[it.sp, it.pc, it.pstate]].concat()))?;
        self.set_register_set(NT_ARM_SYSTEM_CALL, &it.number.to_le_bytes())
    }
}

impl Registers {
    pub fn is_64_bit(&self) -> bool {
        self.sp != 0
    }

    pub fn instruction_pointer(&self) -> u64 {
        self.pc
    }

    pub fn set_instruction_pointer(&mut self, address: u64) {
        self.pc = address;
    }

    pub fn stack_pointer(&self) -> u64 {
        self.sp
    }

    pub fn frame_pointer(&self) -> u64 {
        self.x[29]
    }

    pub fn set_stack_pointer(&mut self, address: u64) {
        self.sp = address;
    }

    /// The number of the call at which the thread has stopped.
    pub fn call_number(&self) -> u64 {
        self.number as u64
    }

    pub fn arguments(&self) -> [u64; 6] {
        std::array::from_fn(|index| if index == 0 { self.first_argument } else { self.x[index] })
    }

    /// Replaces the call at which the thread has stopped.
    pub fn set_call(&mut self, number: u64, arguments: [u64; 6]) {
        (self.number, self.first_argument) = (number as i32, arguments[0]);
        self.x[..6].copy_from_slice(&arguments);
    }

    /// Replaces the call with one that returns into the stub at this address.
    pub fn inject_call(&mut self, number: u64, arguments: [u64; 6], stub: u64) {
        // The kernel restarts a call with its own copy of x0, which ptrace cannot set. So the stub's call, which the thread's own
        // may replace, gets the same first argument.
        (self.x[9], self.pc) = (self.first_argument, stub);
        self.set_call(number, arguments);
    }

    /// Skips the call, and enters a function instead. `stack` is aligned to 16 bytes.
    pub fn enter_function(&mut self, function: u64, arguments: [u64; 2], stack: u64, return_address: u64) {
        self.skip_call(arguments[0] as i64);
        (self.pc, self.sp, self.x[1], self.x[30]) = (function, stack, arguments[1], return_address);
    }

    /// The result of an injected call, at the stop in the stub.
    pub fn injected_result(&self) -> i64 {
        self.x[1] as i64
    }

    /// The result of a call that has returned.
    pub fn result(&self) -> i64 {
        self.x[0] as i64
    }

    /// Makes the kernel skip the call, which then has this result.
    pub fn skip_call(&mut self, result: i64) {
        (self.number, self.x[0]) = (-1, result as u64);
    }

    /// Returns from a skipped call to its instruction, so that the thread makes the call with this number.
    pub fn restart_call(&mut self, number: u64) {
        (self.x[8], self.x[0], self.pc) = (number, self.first_argument, self.pc - INSTRUCTION_LENGTH);
    }

    /// The values that decide a thread's course, beginning with the instruction pointer.
    pub fn values(&self) -> Vec<u64> {
        [&[self.pc, self.pstate & CONDITION_FLAGS, self.sp], &self.x[..]].concat()
    }

    /// Completes the instruction `mrs` with this encoding, whose last five bits name the target. Number 31 discards the value.
    pub(super) fn complete_read(&mut self, instruction: u32, value: u64) {
        if let Some(target) = self.x.get_mut(instruction as usize & 31) {
            *target = value;
        }
        self.pc += INSTRUCTION_LENGTH;
    }

    pub(super) fn clear_condition_flags(&mut self) {
        self.pstate &= !CONDITION_FLAGS;
    }
}
