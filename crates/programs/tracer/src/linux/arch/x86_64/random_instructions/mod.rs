//! Makes `rdrand` and `rdseed` return seeded numbers on a processor whose `cpuid` cannot fault.
//!
//! A program sees these features there, and C++'s `std::random_device` and TLS libraries use them. Neither instruction
//! can be made to fault, so the tracer replaces their opcode with `hlt` in the process's private mapping of the code.

mod length;
mod sites;

use std::io;

use rand::Rng;

use super::Registers;
use crate::linux::LiveProgram;
use crate::linux::thread::Id;

/// The signal that a replaced instruction raises.
pub const SIGNAL: i32 = libc::SIGSEGV;
/// `hlt`, which faults outside the kernel.
const HALT: u8 = 0xf4;
/// The flags that the instructions clear, and among them the one that they set on success.
const STATUS_FLAGS: u64 = 0x8d5;
const CARRY: u64 = 1;

pub fn need_replacing() -> bool {
    !super::faulting::can_cpuid_fault()
}

/// Changes the opcode with which `code` begins.
pub fn replace(code: &mut [u8]) {
    code[0] = HALT;
}

/// A general register, by its number in an instruction.
fn register(it: &mut libc::user_regs_struct, number: u8) -> &mut u64 {
    let libc::user_regs_struct { rax, rcx, rdx, rbx, rsp, rbp, rsi, rdi, r8, r9, r10, r11, r12, r13, r14, r15, .. } =
        it;
    let all = [rax, rcx, rdx, rbx, rsp, rbp, rsi, rdi, r8, r9, r10, r11, r12, r13, r14, r15];
    all.into_iter().nth(number.into()).expect("the number has four bits")
}

impl LiveProgram {
    /// Emulates the instruction at which a thread got SIGSEGV. Returns false if it is none of the replaced ones.
    pub(in crate::linux) fn emulate_random_instruction(&mut self, id: Id) -> io::Result<bool> {
        let tracee = self.thread(id).tracee;
        let Registers(mut registers) = tracee.registers()?;
        let byte = |index| tracee.read::<1>(registers.rip + index).map_or(0, |[byte]| byte);
        let is_short = byte(0) == 0x66;
        let rex = Some(byte(is_short.into())).filter(|rex| rex & 0xf0 == 0x40);
        let start = u64::from(is_short) + u64::from(rex.is_some());
        let [HALT, 0xc7, operand @ 0xf0..=0xff] = [start, start + 1, start + 2].map(byte) else { return Ok(false) };
        let (rex, value) = (rex.unwrap_or(0), self.random.next_u64());
        let target = register(&mut registers, (rex & 1) << 3 | operand & 7);
        *target = match (rex & 8 != 0, is_short) {
            (true, _) => value,
            (false, true) => *target & !0xffff | value & 0xffff,
            (false, false) => value & 0xffff_ffff,
        };
        (registers.eflags, registers.rip) = (registers.eflags & !STATUS_FLAGS | CARRY, registers.rip + start + 3);
        tracee.set_registers(&Registers(registers)).map(|()| true)
    }
}
