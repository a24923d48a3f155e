//! Emulates the instructions that would show the real clock or the real processor, and therefore fault in a program.

use std::arch::x86_64::{__cpuid_count, CpuidResult};
use std::io;
use std::sync::LazyLock;

use super::{ARCH_SET_CPUID, Registers};
use crate::linux::LiveProgram;
use crate::linux::arch::{Emulated, Sysno};
use crate::linux::clock::READING_NS;
use crate::linux::initial_stack::InitialStack;
use crate::linux::thread::Id;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Instruction {
    Cpuid,
    Rdtsc,
    Rdtscp,
}

impl Instruction {
    /// Decodes an instruction, and reads no byte beyond its end.
    pub fn decode(byte: impl Fn(usize) -> Option<u8>) -> Option<Instruction> {
        match byte(0).filter(|first| *first == 0x0f).and_then(|_| byte(1))? {
            0xa2 => Some(Instruction::Cpuid),
            0x31 => Some(Instruction::Rdtsc),
            0x01 if byte(2)? == 0xf9 => Some(Instruction::Rdtscp),
            _ => None,
        }
    }

    fn length(self) -> u64 {
        if self == Instruction::Rdtscp { 3 } else { 2 }
    }
}

/// Runs `cpuid`, which faults in the tracer too. A JVM reads leaf 0 as a barrier after safepoints, so that is cached.
fn cpuid(leaf: u32, subleaf: u32) -> CpuidResult {
    static VENDOR: LazyLock<CpuidResult> = LazyLock::new(|| __cpuid_count(0, 0));
    if leaf == 0 { *VENDOR } else { __cpuid_count(leaf, subleaf) }
}

/// Removes the core's number, and the features whose results cannot be repeated.
fn mask_cpuid(leaf: u32, subleaf: u32, mut result: CpuidResult) -> CpuidResult {
    const RDRAND: u32 = 1 << 30;
    const RDSEED_AND_RTM: u32 = 1 << 18 | 1 << 11;
    const RDPID: u32 = 1 << 22;
    match (leaf, subleaf) {
        (1, _) => (result.ebx, result.ecx) = (result.ebx & 0x00ff_ffff, result.ecx & !RDRAND),
        (7, 0) => (result.ebx, result.ecx) = (result.ebx & !RDSEED_AND_RTM, result.ecx & !RDPID),
        (0xb | 0x1f | 0x8000_0026, _) => result.edx = 0,
        (0x8000_001e, _) => (result.eax, result.ebx, result.ecx) = (0, 0, 0),
        _ => {}
    }
    result
}

impl LiveProgram {
    /// Prepares a process before its first instruction.
    pub(in crate::linux) fn prepare_processor(&mut self, id: Id, _: &mut InitialStack, _maps: &str) -> io::Result<()> {
        // Not every processor can make `cpuid` fault. The program then sees the real one, with `rdrand`.
        self.inject(id, Sysno::arch_prctl, &[ARCH_SET_CPUID, 0]).map(drop)
    }

    /// Emulates the instruction at which a thread got SIGSEGV, or returns `None` if it is not one of ours.
    pub(in crate::linux) fn emulate_instruction(&mut self, id: Id) -> io::Result<Option<Emulated>> {
        let tracee = self.thread(id).tracee;
        let Registers(mut registers) = tracee.registers()?;
        let byte = |index| tracee.read::<1>(registers.rip + index as u64).ok().map(|[byte]| byte);
        let Some(instruction) = Instruction::decode(byte) else { return Ok(None) };
        if instruction == Instruction::Cpuid {
            let (leaf, subleaf) = (registers.rax as u32, registers.rcx as u32);
            let CpuidResult { eax, ebx, ecx, edx } = mask_cpuid(leaf, subleaf, cpuid(leaf, subleaf));
            (registers.rax, registers.rbx, registers.rcx, registers.rdx) =
                (eax.into(), ebx.into(), ecx.into(), edx.into());
        } else {
            // The counter runs at 1 GHz.
            self.clock.advance(READING_NS);
            let ticks = self.clock.now() as u64;
            (registers.rax, registers.rdx) = (ticks & 0xffff_ffff, ticks >> 32);
            if instruction == Instruction::Rdtscp {
                registers.rcx = 0;
            }
        }
        registers.rip += instruction.length();
        tracee.set_registers(&Registers(registers))?;
        Ok(Some(if instruction == Instruction::Cpuid { Emulated::ProcessorQuery } else { Emulated::ClockReading }))
    }
}
