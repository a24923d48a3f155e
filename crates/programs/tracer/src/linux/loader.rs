//! Prepares a process that has just executed a program, before its first instruction.
//!
//! The kernel has put the executable, the dynamic loader and the stack at random addresses, and containers do not let a process
//! switch that off. Nothing refers to these addresses yet, so the mappings are moved to fixed ones.

use std::io;

use rand::Rng;

use super::LiveProgram;
use super::arch::{STUB_CODE, Sysno};
use super::initial_stack::{InitialStack, Value};
use super::inject::{checked, unexpected};
use super::layout::{EXECUTABLE, HEAP, INTERPRETER, MAPPINGS, MEMORY_FD, SHARED, SHARED_SIZE, STACK_SIZE, STACK_TOP};
use super::sys::wait::Stop;
use super::thread::{AddressSpace, Id};

type Range = std::ops::Range<u64>;

/// The mappings of the file that has `address`, from the text of `/proc/PID/maps`. Those without a name hold the zeroed data of the
/// file before them.
pub fn mappings_of_file_at(maps: &str, address: u64) -> Vec<Range> {
    let mut owner = "";
    let parse = |line| {
        let mut fields = str::splitn(line, 6, ' ');
        let (start, end) = fields.next()?.split_once('-')?;
        owner = fields.nth(4).map(str::trim).filter(|name| !name.is_empty()).unwrap_or(owner);
        Some((u64::from_str_radix(start, 16).ok()?..u64::from_str_radix(end, 16).ok()?, owner))
    };
    let all: Vec<(Range, &str)> = maps.lines().filter_map(parse).collect();
    let file = all.iter().find(|(range, _)| range.contains(&address)).map(|(_, name)| *name);
    all.into_iter().filter(|(_, name)| Some(*name) == file).map(|(range, _)| range).collect()
}

impl LiveProgram {
    /// Handles [`Stop::Executed`] of the process `id`.
    pub(super) fn load(&mut self, id: Id) -> io::Result<()> {
        let tracee = self.thread(id).tracee;
        tracee.resume_until_return()?;
        match self.wait(id)? {
            Stop::CallReturned => self.thread(id).registers = tracee.registers()?,
            other => return Err(unexpected(other)),
        }
        let registers = self.thread(id).registers;
        if !registers.is_64_bit() {
            return Err(io::Error::other("it is a 32-bit program, and only 64-bit programs are supported"));
        }
        let maps = std::fs::read(format!("/proc/{}/maps", tracee.0))?;
        let maps = String::from_utf8_lossy(&maps);
        let path = self.overlay.tree().canonical(&std::fs::read_link(format!("/proc/{}/exe", tracee.0))?);
        self.report_opened(path, false);
        self.map_shared_memory(id)?;

        let mut stack = InitialStack::read(tracee, registers.stack_pointer())?;
        self.prepare_processor(id, &mut stack, &maps)?;
        let executable = self.thread(id).attempt.executable.take();
        executable.iter().for_each(|executable| executable.restore_arguments(&mut stack));
        if let Some(executable) = executable.as_ref().filter(|_| self.identity.container().is_some()) {
            self.inject(id, Sysno::prctl, &[libc::PR_SET_NAME as u64, tracee.write_path(0, executable.name())?])?;
        }
        let (mapped, attributes) = executable.map(|it| (it.mapped, it.attributes)).unwrap_or_default();
        let (mapped, executable) = mapped.unzip();
        let target = if mapped.is_some() { INTERPRETER } else { EXECUTABLE };
        let mut shift = self.move_file(id, &mappings_of_file_at(&maps, stack.number(libc::AT_ENTRY)), target)?;
        for key in [libc::AT_PHDR, libc::AT_ENTRY] {
            stack.set(key, Value::Number(stack.number(key) - shift));
        }
        // The first instruction is the dynamic loader's, if there is one.
        if let base @ 1.. = stack.number(libc::AT_BASE) {
            shift = self.move_file(id, &mappings_of_file_at(&maps, base), INTERPRETER)?;
            stack.set(libc::AT_BASE, Value::Number(base - shift));
        }
        mapped.iter().try_for_each(|elf| self.map_program(id, elf, &mut stack))?;
        if self.replaces_random {
            self.replace_random_instructions(id, 0..u64::MAX)?;
        }
        let mut random = vec![0; 16];
        self.random.fill_bytes(&mut random);
        stack.set(libc::AT_RANDOM, Value::Bytes(random));
        stack.set(libc::AT_SYSINFO_EHDR, Value::Number(SHARED));

        if let Some(credentials) = &mut self.thread(id).credentials {
            credentials.on_executed(attributes);
            let [user, group] = credentials.ids;
            let is_secure = user.real != user.effective || group.real != group.effective;
            let keys = [libc::AT_UID, libc::AT_EUID, libc::AT_GID, libc::AT_EGID, libc::AT_SECURE];
            for (key, value) in
                keys.into_iter().zip([user.real, user.effective, group.real, group.effective, is_secure.into()])
            {
                stack.set(key, Value::Number(value.into()));
            }
        }

        let image = stack.image(STACK_TOP);
        let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_GROWSDOWN | libc::MAP_FIXED_NOREPLACE;
        let protection =
            (libc::PROT_READ | libc::PROT_WRITE | mapped.and_then(|elf| elf.stack_protection()).unwrap_or(0)) as u64;
        checked(self.inject(
            id,
            Sysno::mmap,
            &[STACK_TOP - STACK_SIZE, STACK_SIZE, protection, flags as u64, u64::MAX],
        )?)?;
        tracee.write(image.pointer, &image.bytes)?;

        let auxiliary_vector = image.auxiliary_vector;
        self.process_of(id).memory = AddressSpace {
            heap_end: HEAP,
            next_mapping: MAPPINGS.start,
            auxiliary_vector,
            executable,
            ..AddressSpace::default()
        };
        let thread = self.thread(id);
        thread.registers.set_instruction_pointer(registers.instruction_pointer() - shift);
        thread.registers.set_stack_pointer(image.pointer);
        (thread.exit_futex, thread.robust_list) = (0, 0);
        thread.complete(0);
        Ok(())
    }

    /// Maps the memory with the vDSO and the stub for injected calls. Until then, the stub replaces the first instructions.
    fn map_shared_memory(&mut self, id: Id) -> io::Result<()> {
        let (tracee, entry) = (self.thread(id).tracee, self.thread(id).registers.instruction_pointer());
        let swap = |code: [[u8; 8]; 2]| -> io::Result<_> {
            Ok([tracee.replace_code(entry, code[0])?, tracee.replace_code(entry + 8, code[1])?])
        };
        let original = swap(STUB_CODE.as_chunks().0.try_into().expect("the stub has two words"))?;
        // The thread is leaving `execve`, so this first injection only takes it to a stop at a call.
        self.inject_with_stub(id, entry, Sysno::sched_yield, &[])?;
        let protection = (libc::PROT_READ | libc::PROT_WRITE | libc::PROT_EXEC) as u64;
        let flags = (libc::MAP_SHARED | libc::MAP_FIXED_NOREPLACE) as u64;
        checked(self.inject_with_stub(
            id,
            entry,
            Sysno::mmap,
            &[SHARED, SHARED_SIZE, protection, flags, MEMORY_FD as u64],
        )?)?;
        swap(original).map(drop)
    }

    /// Moves the mappings of a position-independent file down to `target`, and returns the distance.
    fn move_file(&mut self, id: Id, mappings: &[Range], target: u64) -> io::Result<u64> {
        // A file with a fixed address is far below the random ones.
        let Some(first) = mappings.first().filter(|first| first.start >= MAPPINGS.end) else { return Ok(0) };
        let (shift, flags) = (first.start - target, (libc::MREMAP_MAYMOVE | libc::MREMAP_FIXED) as u64);
        for Range { start, end } in mappings {
            checked(self.inject(id, Sysno::mremap, &[*start, end - start, end - start, flags, start - shift])?)?;
        }
        Ok(shift)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mapping_without_a_name_belongs_to_the_file_before_it() {
        let maps = "1000-2000 r--p 00000000 fe:00 7      /opt/my app\n2000-3000 rw-p 00001000 fe:00 7      /opt/my app\n\
                    3000-5000 rw-p 00000000 00:00 0 \n8000-9000 r-xp 00000000 fe:00 9      /lib/ld.so\n\
                    a000-b000 rw-p 00000000 00:00 0      [stack]\n";
        assert_eq!(mappings_of_file_at(maps, 0x2800), [0x1000..0x2000, 0x2000..0x3000, 0x3000..0x5000]);
        assert_eq!(mappings_of_file_at(maps, 0x8000).len(), 1);
    }
}
