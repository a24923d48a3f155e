//! Saves and restores the address space of a process: its mappings, and those pages that no file has.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::fd::AsFd;
use std::os::unix::fs::{FileExt, MetadataExt};

use serde::{Deserialize, Serialize};

use super::memory_files::{MemoryFiles, is_anonymous, memfd_name};
use super::pages::{PageWriter, Pages};
use super::refuse;
use super::remote::Remote;
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::inject::checked;
use crate::linux::layout::{MAPPINGS, MEMORY_FD, PAGE_SIZE, SCRATCH, SHARED, SHARED_SIZE};
use crate::linux::memory::parse_words;
use crate::linux::overlay::{Location, Tree};
use crate::linux::thread::Id;

/// The bits of an entry of `/proc/PID/pagemap`, which need no privileges.
const PRESENT_OR_SWAPPED: u64 = 3 << 62;
const OF_FILE: u64 = 1 << 61;
const GUARD: u64 = 1 << 58;
/// The advice that makes pages fault without splitting their mapping.
const MADV_GUARD_INSTALL: u64 = 102;
/// The number of saved bytes from which a mapping gets huge pages. Most of a restore is page faults.
const MIN_HUGE_BYTES: u64 = 4 << 20;

/// The words of `VmFlags` in `/proc/PID/smaps`, with the protection, the flag of `mmap` or the advice that each stands for.
const PROTECTIONS: [(&str, i32); 3] = [("rd", libc::PROT_READ), ("wr", libc::PROT_WRITE), ("ex", libc::PROT_EXEC)];
const FLAGS: [(&str, i32); 3] = [("gd", libc::MAP_GROWSDOWN), ("nr", libc::MAP_NORESERVE), ("lo", libc::MAP_LOCKED)];
const ADVICE: [(&str, i32); 2] = [("dc", libc::MADV_DONTFORK), ("wf", libc::MADV_WIPEONFORK)];

#[derive(PartialEq, Serialize, Deserialize)]
enum Source {
    Anonymous,
    File {
        location: Location,
        is_writable: bool,
    },
    /// One of the [`MemoryFiles`].
    Memory(u64),
    /// A System V segment.
    Tracer,
}

#[derive(Serialize, Deserialize)]
pub struct Mapping {
    addresses: Range<u64>,
    protection: i32,
    flags: i32,
    advice: Vec<i32>,
    source: Source,
    offset: u64,
    pages: Pages,
    guards: Vec<Range<u64>>,
}

/// One mapping in `/proc/PID/smaps`.
#[derive(Default)]
struct Area<'a> {
    addresses: Range<u64>,
    is_shared: bool,
    offset: u64,
    inode: u64,
    path: &'a str,
    has_private_pages: bool,
    has_swapped_pages: bool,
    flags: &'a str,
}

impl<'a> Area<'a> {
    fn parse_all(smaps: &'a str) -> Option<Vec<Area<'a>>> {
        let (mut lines, mut areas) = (smaps.lines(), Vec::new());
        while let Some(first) = lines.next() {
            let mut fields = first.splitn(6, ' ');
            let ((start, end), hex) = (fields.next()?.split_once('-')?, |text| u64::from_str_radix(text, 16).ok());
            let (is_shared, offset) = (fields.next()?.ends_with('s'), hex(fields.next()?)?);
            let (inode, path) = (fields.nth(1)?.parse().ok()?, fields.next().unwrap_or_default().trim_start());
            let mut area =
                Area { addresses: hex(start)?..hex(end)?, is_shared, offset, inode, path, ..Area::default() };
            area.flags = lines.by_ref().find_map(|line| {
                area.has_private_pages |= line.starts_with("Anonymous:") && !line.ends_with(" 0 kB");
                area.has_swapped_pages |= line.starts_with("Swap:") && !line.ends_with(" 0 kB");
                line.strip_prefix("VmFlags:")
            })?;
            areas.push(area);
        }
        Some(areas)
    }

    fn has_flag(&self, word: &str) -> bool {
        self.flags.split(' ').any(|it| it == word)
    }

    fn values_of(&self, table: &[(&str, i32)]) -> Vec<i32> {
        table.iter().filter(|(word, _)| self.has_flag(word)).map(|(_, value)| *value).collect()
    }

    /// Whether every process has this mapping from its start: the tracer's own, and the kernel's unused stack and vDSO.
    fn is_given(&self) -> bool {
        self.addresses.start == SHARED || self.addresses.start >= MAPPINGS.end && self.path.starts_with('[')
    }
}

/// The ranges of the consecutive pages from `start` on that are selected.
fn ranges(start: u64, is_selected: impl Iterator<Item = bool>) -> Vec<Range<u64>> {
    let mut ranges: Vec<Range<u64>> = Vec::new();
    for (address, _) in (start..).step_by(PAGE_SIZE as usize).zip(is_selected).filter(|(_, is_selected)| *is_selected) {
        match ranges.last_mut() {
            Some(last) if last.end == address => last.end += PAGE_SIZE,
            _ => ranges.push(address..address + PAGE_SIZE),
        }
    }
    ranges
}

impl LiveProgram {
    /// Saves the address space of a process. `files` must have those that any process has a descriptor of.
    pub(super) fn save_mappings(
        &mut self,
        id: Id,
        files: &mut MemoryFiles,
        writer: &mut PageWriter<'_>,
    ) -> io::Result<Vec<Mapping>> {
        let tracee = self.thread(id).tracee;
        let path = |name: &str| format!("/proc/{}/{name}", tracee.0);
        let (smaps, memory, pagemap) =
            (fs::read_to_string(path("smaps"))?, File::open(path("mem"))?, File::open(path("pagemap"))?);
        let tracer_inode = fs::metadata(path(&format!("fd/{MEMORY_FD}")))?.ino();
        // Only the slower file reads pages without PROT_READ.
        let read = |address, buffer: &mut [u8]| {
            tracee.read_into(address, buffer).or_else(|_| memory.read_exact_at(buffer, address))
        };
        let Some(areas) = Area::parse_all(&smaps) else { return refuse("an unknown format of /proc/PID/smaps") };
        let mut mappings = Vec::new();
        for area in areas.into_iter().filter(|area| !area.is_given()) {
            let (Range { start, end }, is_removed) = (area.addresses.clone(), area.path.ends_with(" (deleted)"));
            let offsets = area.offset..area.offset + (end - start);
            let source = match area.is_shared {
                true if area.inode == tracer_inode && is_removed => Source::Tracer,
                true if is_anonymous(area.path) && !files.has(area.inode, &offsets) => {
                    let mut pages = writer.begin();
                    for range in self.used_shared_pages(id, &area)? {
                        let read = |offset, buffer: &mut [u8]| read(offset - area.offset + start, buffer);
                        writer.add(&mut pages, range, false, &read)?;
                    }
                    files.add_part(area.inode, offsets, pages);
                    Source::Memory(area.inode)
                }
                true if is_anonymous(area.path) => Source::Memory(area.inode),
                _ if memfd_name(area.path).is_some() && files.has(area.inode, &offsets) => Source::Memory(area.inode),
                true if is_removed && files.has(area.inode, &offsets) => Source::Memory(area.inode),
                true if is_removed => match self.overlay.tree().locate_by_inode(area.path.as_ref(), area.inode)? {
                    Some(location) => Source::File { location, is_writable: area.has_flag("sh") },
                    None => {
                        let (mut pages, read) =
                            (writer.begin(), |offset, buffer: &mut [u8]| read(offset - area.offset + start, buffer));
                        writer.add(&mut pages, offsets.clone(), false, &read)?;
                        files.add_part(area.inode, offsets, pages);
                        Source::Memory(area.inode)
                    }
                },
                _ if area.inode == 0 || is_removed => Source::Anonymous,
                _ => Source::File {
                    location: self.overlay.tree().locate(area.path.as_ref())?,
                    is_writable: area.has_flag("sh"),
                },
            };
            let (mut pages, mut guards) = (writer.begin(), Vec::new());
            if source == Source::Anonymous && is_removed {
                // A JVM removes the libraries that it has unpacked. The pages beyond the end of such a file cannot be read.
                let is_readable = (start..end).step_by(PAGE_SIZE as usize).map(|page| read(page, &mut [0]).is_ok());
                ranges(start, is_readable)
                    .into_iter()
                    .try_for_each(|range| writer.add(&mut pages, range, false, &read))?;
            } else if !area.is_shared && (area.has_private_pages || area.has_swapped_pages || area.has_flag("gu")) {
                let mut entries = vec![0; ((end - start) / PAGE_SIZE * 8) as usize];
                pagemap.read_exact_at(&mut entries, start / PAGE_SIZE * 8)?;
                let is_private = |entry| entry & PRESENT_OR_SWAPPED != 0 && entry & (OF_FILE | GUARD) == 0;
                for range in ranges(start, parse_words(&entries).map(is_private)) {
                    writer.add(&mut pages, range, source != Source::Anonymous, &read)?;
                }
                guards = ranges(start, parse_words(&entries).map(|entry| entry & GUARD != 0));
            }
            let sharing = if area.is_shared { libc::MAP_SHARED } else { libc::MAP_PRIVATE };
            mappings.push(Mapping {
                addresses: start..end,
                protection: area.values_of(&PROTECTIONS).into_iter().sum(),
                flags: area.values_of(&FLAGS).into_iter().sum::<i32>() | sharing,
                advice: area.values_of(&ADVICE),
                offset: if source == Source::Anonymous { 0 } else { area.offset },
                source,
                pages,
                guards,
            });
        }
        Ok(mappings)
    }

    /// The offsets of anonymous shared memory that any process has touched. Reading the others would allocate them.
    fn used_shared_pages(&mut self, id: Id, area: &Area<'_>) -> io::Result<Vec<Range<u64>>> {
        let (Range { start, end }, mut is_resident) = (area.addresses.clone(), Vec::new());
        // The scratch page has room for one byte for each of this many bytes.
        let step = PAGE_SIZE * PAGE_SIZE;
        for address in (start..end).step_by(step as usize) {
            let length = step.min(end - address);
            checked(self.inject(id, Sysno::mincore, &[address, length, SCRATCH])?)?;
            is_resident.extend(self.thread(id).tracee.read_bytes(SCRATCH, (length / PAGE_SIZE) as usize)?);
        }
        Ok(ranges(area.offset, is_resident.into_iter().map(|byte| byte & 1 == 1 || area.has_swapped_pages)))
    }
}

/// Removes all mappings that a process has from its executable.
pub fn clear(remote: &mut Remote<'_>) -> io::Result<()> {
    let after_shared = SHARED + SHARED_SIZE;
    remote.call(Sysno::munmap, &[0, SHARED])?;
    remote.call(Sysno::munmap, &[after_shared, MAPPINGS.end - after_shared]).map(drop)
}

/// Fills the address space of a process that has been cleared.
pub fn restore(
    remote: &mut Remote<'_>,
    mappings: &[Mapping],
    checkpoint: &File,
    (files, tree): (&BTreeMap<u64, File>, &Tree),
) -> io::Result<()> {
    for group in mappings.chunk_by(|one, next| one.source == next.source) {
        let opened = match &group[0].source {
            Source::Anonymous | Source::Tracer => None,
            Source::Memory(inode) => Some(remote.pass(files[inode].as_fd())?),
            Source::File { location, is_writable } => {
                let mode = if *is_writable { libc::O_RDWR } else { libc::O_RDONLY };
                let path = remote.put_path(&tree.real_path(location))?;
                Some(remote.call(Sysno::openat, &[libc::AT_FDCWD as u64, path, mode as u64])?)
            }
        };
        group.iter().try_for_each(|mapping| mapping.restore(remote, opened.unwrap_or(MEMORY_FD as u64), checkpoint))?;
        opened.map(|fd| remote.call(Sysno::close, &[fd])).transpose()?;
    }
    Ok(())
}

impl Mapping {
    /// `fd` is the process's descriptor of the mapped file.
    fn restore(&self, remote: &mut Remote<'_>, fd: u64, checkpoint: &File) -> io::Result<()> {
        let (start, length) = (self.addresses.start, self.addresses.end - self.addresses.start);
        let is_anonymous = self.source == Source::Anonymous;
        let protection = self.protection | if self.pages.bytes() == 0 { 0 } else { libc::PROT_WRITE };
        let flags = self.flags | libc::MAP_FIXED_NOREPLACE | if is_anonymous { libc::MAP_ANONYMOUS } else { 0 };
        remote.call(Sysno::mmap, &[start, length, protection as u64, flags as u64, fd, self.offset])?;
        if is_anonymous && self.pages.bytes() >= MIN_HUGE_BYTES {
            // Not every kernel has huge pages.
            _ = remote.call(Sysno::madvise, &[start, length, libc::MADV_HUGEPAGE as u64]);
        }
        self.pages.read(checkpoint, &|address, bytes| remote.tracee.write(address, bytes))?;
        if protection != self.protection {
            remote.call(Sysno::mprotect, &[start, length, self.protection as u64])?;
        }
        let advice = self.advice.iter().map(|advice| [start, length, *advice as u64]);
        let guards = self.guards.iter().map(|it| [it.start, it.end - it.start, MADV_GUARD_INSTALL]);
        advice.chain(guards).try_for_each(|arguments| remote.call(Sysno::madvise, &arguments).map(drop))
    }
}
