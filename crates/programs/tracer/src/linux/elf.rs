//! Maps a dynamically linked program of a container. The kernel would take its dynamic loader from the host, so it executes the
//! container's loader instead, and the tracer adds the program before the first instruction.

use std::ffi::OsStr;
use std::fs::File;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use super::LiveProgram;
use super::arch::{ELF_MACHINE, Sysno};
use super::initial_stack::{InitialStack, Value};
use super::inject::checked;
use super::layout::{EXECUTABLE, HEAP, INTERPRETER, PAGE_SIZE};
use super::overlay::errno;
use super::thread::Id;

/// The size of a program header, in bytes.
const HEADER_SIZE: u64 = 56;
/// The default of `vm.mmap_min_addr`.
const MIN_ADDRESS: u64 = 64 << 10;

/// A program header.
#[derive(Clone, Copy)]
struct Segment {
    kind: u32,
    protection: i32,
    offset: u64,
    address: u64,
    file_size: u64,
    size: u64,
}

/// The headers of a program for this processor.
pub struct Elf {
    real: PathBuf,
    /// The path of the dynamic loader, unless the program is linked statically.
    pub interpreter: Option<PathBuf>,
    /// The distance between the addresses in the headers and those in memory.
    base: u64,
    entry: u64,
    table_offset: u64,
    segments: Vec<Segment>,
}

fn words_at<const N: usize>(file: &File, offset: u64) -> Option<[u64; N]> {
    let mut words = [[0; 8]; N];
    file.read_exact_at(words.as_flattened_mut(), offset).ok().map(|()| words.map(u64::from_le_bytes))
}

impl Segment {
    fn parse([kind_and_flags, offset, address, _, file_size, size]: [u64; 6]) -> Segment {
        let flags = [(libc::PF_R, libc::PROT_READ), (libc::PF_W, libc::PROT_WRITE), (libc::PF_X, libc::PROT_EXEC)];
        let protection =
            flags.iter().filter(|(flag, _)| (kind_and_flags >> 32) as u32 & flag != 0).map(|it| it.1).sum();
        Segment { kind: kind_and_flags as u32, protection, offset, address, file_size, size }
    }

    /// Whether the segment lies within its file, and cannot replace any other memory of the process.
    fn is_valid(self, base: u64, file_length: u64) -> bool {
        self.file_size <= self.size
            && (self.file_size == 0
                || self.offset.saturating_add(self.file_size) <= file_length
                    && self.offset % PAGE_SIZE == self.address % PAGE_SIZE)
            && self.address.saturating_add(self.size) < HEAP - EXECUTABLE
            && base + self.address >= MIN_ADDRESS
    }
}

impl Elf {
    /// Reads the file at a real path. Any but a valid program gives `ENOEXEC`, so that no emulator of the host runs it.
    pub fn read(real: &Path) -> io::Result<Elf> {
        Elf::parse(&File::open(real)?, real).map_or_else(|| errno(libc::ENOEXEC), Ok)
    }

    fn parse(file: &File, real: &Path) -> Option<Elf> {
        let [magic, _, kind_and_machine, entry, table_offset, _, sizes, count] = words_at(file, 0)?;
        let is_native =
            magic.to_le_bytes().starts_with(b"\x7fELF\x02\x01") && kind_and_machine >> 16 & 0xffff == ELF_MACHINE;
        let base = match kind_and_machine as u16 {
            _ if !is_native || sizes >> 48 != HEADER_SIZE => return None,
            libc::ET_DYN => EXECUTABLE,
            libc::ET_EXEC => 0,
            _ => return None,
        };
        let segment = |index| words_at(file, table_offset.checked_add(HEADER_SIZE * index)?).map(Segment::parse);
        let segments = (0..count & 0xffff).map(segment).collect::<Option<_>>()?;
        let mut elf = Elf { real: real.to_owned(), interpreter: None, base, entry, table_offset, segments };
        let Some(segment) = elf.of_kind(libc::PT_INTERP).next() else { return Some(elf) };
        let (mut name, length) = (vec![0; segment.file_size.min(PAGE_SIZE) as usize], file.metadata().ok()?.len());
        file.read_exact_at(&mut name, segment.offset).ok()?;
        elf.interpreter = Some(OsStr::from_bytes(name.split(|byte| *byte == 0).next()?).into());
        let is_valid = elf.of_kind(libc::PT_LOAD).all(|segment| segment.is_valid(base, length));
        is_valid.then_some(elf)
    }

    fn of_kind(&self, kind: u32) -> impl Iterator<Item = Segment> {
        self.segments.iter().copied().filter(move |segment| segment.kind == kind)
    }

    /// The protection that the program wants for its stack.
    pub fn stack_protection(&self) -> Option<i32> {
        self.of_kind(libc::PT_GNU_STACK).next().map(|segment| segment.protection)
    }
}

impl LiveProgram {
    /// Maps a program into a process that has executed its dynamic loader, as `load_elf_binary` of Linux does.
    pub(super) fn map_program(&mut self, id: Id, elf: &Elf, stack: &mut InitialStack) -> io::Result<()> {
        let (tracee, fixed) = (self.thread(id).tracee, (libc::MAP_PRIVATE | libc::MAP_FIXED) as u64);
        let mut run = |name, arguments: &[u64]| self.inject(id, name, arguments).and_then(checked);
        let fd = run(Sysno::openat, &[libc::AT_FDCWD as u64, tracee.write_path(0, &elf.real)?])? as u64;
        for Segment { protection, offset, address, file_size, size, .. } in elf.of_kind(libc::PT_LOAD) {
            let (address, padding) = (elf.base + address, address % PAGE_SIZE);
            let (start, file_end) = (address - padding, address + file_size);
            if size > file_size {
                run(
                    Sysno::mmap,
                    &[start, padding + size, protection as u64, fixed | libc::MAP_ANONYMOUS as u64, u64::MAX],
                )?;
            }
            if file_size > 0 {
                run(Sysno::mmap, &[start, padding + file_size, protection as u64, fixed, fd, offset - padding])?;
            }
            if size > file_size && protection & libc::PROT_WRITE != 0 {
                tracee.write(file_end, &vec![0; (file_end.next_multiple_of(PAGE_SIZE) - file_end) as usize])?;
            }
            if (offset..offset + file_size).contains(&elf.table_offset) {
                stack.set(libc::AT_PHDR, Value::Number(address + elf.table_offset - offset));
            }
        }
        stack.set(libc::AT_PHNUM, Value::Number(elf.segments.len() as u64));
        stack.set(libc::AT_ENTRY, Value::Number(elf.base.wrapping_add(elf.entry)));
        stack.set(libc::AT_BASE, Value::Number(INTERPRETER));
        run(Sysno::close, &[fd]).map(drop)
    }
}
