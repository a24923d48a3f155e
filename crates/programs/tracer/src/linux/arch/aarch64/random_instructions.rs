//! Finds, replaces and emulates reads of `RNDR` and `RNDRRS`, for programs that do not ask whether the processor has them.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

use rand::Rng;

use crate::linux::LiveProgram;
use crate::linux::random_instructions::Sites;
use crate::linux::thread::Id;

/// The signal that a replaced instruction raises.
pub const SIGNAL: i32 = libc::SIGILL;
/// `mrs x0, RNDR`.
const READ: u32 = 0xd53b_2400;
/// The undefined instruction that remains when the upper half of [`READ`] is cleared.
const REPLACED: u32 = READ & 0xffff;
/// The bits that select the target, and one of the two registers.
const OPERANDS: u32 = 0x3f;
const SHF_EXECINSTR: u64 = 4;
/// The number of bytes that are searched at once.
const CHUNK: usize = 1 << 20;

pub fn need_replacing() -> bool {
    std::arch::is_aarch64_feature_detected!("rand")
}

/// Changes the instruction with which `code` begins.
pub fn replace(code: &mut [u8]) {
    code[2..4].fill(0);
}

/// Whether a position in an ELF file is in a section of code, since constants share its segment. `None` without sections.
fn is_code(file: &File, offset: u64) -> Option<bool> {
    let header_at = |position| {
        let mut words = [[0; 8]; 8];
        file.read_exact_at(words.as_flattened_mut(), position).ok().map(|()| words.map(u64::from_le_bytes))
    };
    let [.., table, _, counts] = header_at(0)?;
    let count = Some(counts >> 32 & 0xffff).filter(|count| *count > 0)?;
    (0..count).try_fold(false, |is_found, index| {
        let [_, flags, _, start, size, ..] = header_at(table.checked_add(64 * index)?)?;
        Some(is_found || (flags & SHF_EXECINSTR != 0 && offset.wrapping_sub(start) < size))
    })
}

impl Sites {
    pub fn find(file: &File) -> Sites {
        let (mut sites, mut bytes) = (Sites::default(), vec![0; CHUNK]);
        for start in (0..file.metadata().map_or(0, |it| it.len())).step_by(CHUNK) {
            let length = file.read_at(&mut bytes, start).unwrap_or(0);
            let words = bytes[..length].as_chunks().0.iter().zip((start..).step_by(4));
            for (_, offset) in words.filter(|(word, _)| u32::from_le_bytes(**word) & !OPERANDS == READ) {
                match is_code(file, offset) {
                    Some(is_code) => sites.offsets.extend(is_code.then_some(offset)),
                    None => sites.may_be_incomplete = true,
                }
            }
        }
        sites
    }
}

impl LiveProgram {
    /// Emulates the instruction at which a thread got [`SIGNAL`]. Returns false if it is none of the replaced ones.
    pub(in crate::linux) fn emulate_random_instruction(&mut self, id: Id) -> io::Result<bool> {
        let tracee = self.thread(id).tracee;
        let mut registers = tracee.registers()?;
        let instruction = tracee.read(registers.instruction_pointer()).map_or(0, u32::from_le_bytes);
        if instruction & !OPERANDS != REPLACED {
            return Ok(false);
        }
        registers.complete_read(instruction, self.random.next_u64());
        // Cleared flags report success.
        registers.clear_condition_flags();
        tracee.set_registers(&registers).map(|()| true)
    }
}
