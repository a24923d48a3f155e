//! Makes `rdrand` and `rdseed` return seeded numbers on a processor whose `cpuid` cannot fault.
//!
//! A program sees these features there, and C++'s `std::random_device` and TLS libraries use them. Neither instruction
//! can be made to fault, so the tracer replaces their opcode with `hlt` in the process's private mapping of the code.

mod length;
mod sites;

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::sync::Mutex;

use rand::Rng;

use self::sites::Sites;
use super::Registers;
use crate::linux::LiveProgram;
use crate::linux::thread::Id;

/// `hlt`, which faults outside the kernel.
const HALT: u8 = 0xf4;
/// The flags that the instructions clear, and among them the one that they set on success.
const STATUS_FLAGS: u64 = 0x8d5;
const CARRY: u64 = 1;

/// The sites of a file, which is searched once.
fn sites_of(path: &str) -> io::Result<Sites> {
    static KNOWN: Mutex<BTreeMap<(u64, u64, i64, i64), Sites>> = Mutex::new(BTreeMap::new());
    let file = File::open(path)?;
    let key = file.metadata().map(|it| (it.dev(), it.ino(), it.ctime(), it.ctime_nsec()))?;
    let mut known = KNOWN.lock().expect("the lock is not poisoned");
    Ok(known.entry(key).or_insert_with(|| Sites::find(&file)).clone())
}

/// The addresses, the file offset and the path in a line of `/proc/PID/maps`, if it is a private mapping of code.
fn parse_code_mapping(line: &str) -> Option<(Range<u64>, u64, &str)> {
    let [addresses, permissions, offset, _, _, path] = line.splitn(6, ' ').collect::<Vec<_>>().try_into().ok()?;
    let (number, (start, end)) = (|text| u64::from_str_radix(text, 16).ok(), addresses.split_once('-')?);
    let path = Some(path.trim_start()).filter(|path| path.starts_with('/') && permissions.ends_with("xp"))?;
    Some((number(start)?..number(end)?, number(offset)?, path))
}

/// A general register, by its number in an instruction.
fn register(it: &mut libc::user_regs_struct, number: u8) -> &mut u64 {
    let libc::user_regs_struct { rax, rcx, rdx, rbx, rsp, rbp, rsi, rdi, r8, r9, r10, r11, r12, r13, r14, r15, .. } =
        it;
    let all = [rax, rcx, rdx, rbx, rsp, rbp, rsi, rdi, r8, r9, r10, r11, r12, r13, r14, r15];
    all.into_iter().nth(number.into()).expect("the number has four bits")
}

impl LiveProgram {
    /// Whether the file behind a thread's descriptor needs a look at the mappings, which few libraries do.
    pub(in crate::linux) fn may_have_random_instructions(&mut self, id: Id, fd: i32) -> bool {
        let sites = sites_of(&format!("/proc/{}/fd/{fd}", self.thread(id).tracee.0));
        !sites.is_ok_and(|sites| sites.offsets.is_empty() && !sites.may_be_incomplete)
    }

    /// Replaces the instructions in the code that has just been mapped at these addresses.
    pub(in crate::linux) fn replace_random_instructions(&mut self, id: Id, addresses: Range<u64>) -> io::Result<()> {
        let tracee = self.thread(id).tracee;
        let maps = std::fs::read(format!("/proc/{}/maps", tracee.0))?;
        for (mapping, offset, path) in String::from_utf8_lossy(&maps).lines().filter_map(parse_code_mapping) {
            if mapping.end <= addresses.start || addresses.end <= mapping.start {
                continue;
            }
            // A file that has been removed cannot be searched.
            let Ok(sites) = sites_of(path) else { continue };
            let path = self.overlay.tree().canonical(path.as_ref());
            if sites.may_be_incomplete && self.reported.insert(path.display().to_string()) {
                self.unseeded_files.push(path);
            }
            let in_memory = sites.offsets.iter().filter_map(|site| Some(mapping.start + site.checked_sub(offset)?));
            for address in in_memory.filter(|address| mapping.contains(address)) {
                let (word, index) = (address - address % 8, (address % 8) as usize);
                let mut code = tracee.read(word)?;
                code[index] = HALT;
                tracee.replace_code(word, code)?;
            }
        }
        Ok(())
    }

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
