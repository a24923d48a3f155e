//! Chooses the addresses of new memory, which the kernel would choose at random.

use std::io;

use super::{Call, Response, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::{MAP_32BIT, Sysno};
use crate::linux::layout::{HEAP, LOADER_CACHE_ADDRESS, MAPPINGS, PAGE_SIZE};
use crate::linux::machine::LOADER_CACHE;
use crate::linux::thread::Id;

/// The distance to skip when an address is in use because the program has chosen it itself.
const SKIP: u64 = 1 << 30;
const IN_USE: i64 = -libc::EEXIST as i64;
const PERSISTENT: i32 = libc::MAP_SHARED_VALIDATE | libc::MAP_SYNC;

impl LiveProgram {
    pub(super) fn map(&mut self, call: Call) -> io::Result<Response> {
        if self.replaces_random && call.has_flag(2, libc::PROT_EXEC) {
            self.map_code(call)
        } else {
            self.map_data(call)
        }
    }

    fn map_data(&mut self, call: Call) -> io::Result<Response> {
        let [hint, length, ..] = call.arguments;
        // No simulated disk is persistent memory. MariaDB tries such a mapping of its log, and then writes to the file.
        if call.int(3) & PERSISTENT == PERSISTENT {
            return Ok(super::failure(libc::EOPNOTSUPP));
        }
        self.before_mapping(call)?;
        if call.int(3) & (libc::MAP_FIXED | libc::MAP_FIXED_NOREPLACE | MAP_32BIT) != 0 {
            return Ok(Response::Execute);
        }
        let is_loader_cache = call.int(2) == libc::PROT_READ
            && call.int(3) == libc::MAP_PRIVATE
            && call.tracee.path_of(call.int(4)).is_ok_and(|path| path == *LOADER_CACHE);
        let hint = if is_loader_cache { LOADER_CACHE_ADDRESS } else { hint - hint % PAGE_SIZE };
        if hint > 0 && hint.saturating_add(length) <= MAPPINGS.end {
            let result = self.map_at(call.thread, hint, call.arguments)?;
            if result >= 0 {
                return Ok(Response::Return(result));
            }
        }
        self.map_anywhere(call.thread, call.arguments).map(Response::Return)
    }

    /// Maps executable memory, and replaces the instructions for random numbers in it.
    fn map_code(&mut self, call: Call) -> io::Result<Response> {
        let result = match self.map_data(call)? {
            Response::Execute => self.inject(call.thread, Sysno::mmap, &call.arguments)?,
            Response::Return(result) => result,
            other => return Ok(other),
        };
        if let (Ok(start), 0) = (u64::try_from(result), call.int(3) & libc::MAP_ANONYMOUS)
            && self.may_have_random_instructions(call.thread, call.int(4))
        {
            self.replace_random_instructions(call.thread, start..start + call.arguments[1])?;
        }
        Ok(Response::Return(result))
    }

    /// Runs `mmap` at an address, unless that is in use.
    pub(super) fn map_at(&mut self, id: Id, address: u64, mut arguments: [u64; 6]) -> io::Result<i64> {
        (arguments[0], arguments[3]) = (address, arguments[3] | libc::MAP_FIXED_NOREPLACE as u64);
        self.inject(id, Sysno::mmap, &arguments)
    }

    pub(super) fn map_anywhere(&mut self, id: Id, arguments: [u64; 6]) -> io::Result<i64> {
        let mut address = self.process_of(id).memory.next_mapping;
        while arguments[1] < MAPPINGS.end.saturating_sub(address) {
            let result = self.map_at(id, address, arguments)?;
            if result >= 0 {
                self.process_of(id).memory.next_mapping = address + arguments[1].next_multiple_of(PAGE_SIZE);
            }
            if result != IN_USE {
                return Ok(result);
            }
            address += SKIP;
        }
        Ok(-i64::from(libc::ENOMEM))
    }

    pub(super) fn remap(&mut self, call: Call) -> io::Result<Response> {
        let [old, old_length, length, ..] = call.arguments;
        if call.int(3) != libc::MREMAP_MAYMOVE || length <= old_length {
            return Ok(Response::Execute);
        }
        // The move replaces a placeholder, which has found a free range.
        let target = self.map_anywhere(call.thread, anonymous(length, libc::PROT_NONE))?;
        if target < 0 {
            return Ok(failure(libc::ENOMEM));
        }
        let flags = (libc::MREMAP_MAYMOVE | libc::MREMAP_FIXED) as u64;
        self.inject(call.thread, Sysno::mremap, &[old, old_length, length, flags, target as u64]).map(Response::Return)
    }

    /// Simulates `brk`, which returns the end of the heap whether or not it could move it.
    pub(super) fn set_heap_end(&mut self, call: Call) -> io::Result<Response> {
        let (old, new) = (self.process_of(call.thread).memory.heap_end, call.arguments[0]);
        if !(HEAP..MAPPINGS.start).contains(&new) {
            return Ok(Response::Return(old as i64));
        }
        let (from, to) = (old.next_multiple_of(PAGE_SIZE), new.next_multiple_of(PAGE_SIZE));
        let result = match to.cmp(&from) {
            std::cmp::Ordering::Greater => {
                self.map_at(call.thread, from, anonymous(to - from, libc::PROT_READ | libc::PROT_WRITE))?
            }
            std::cmp::Ordering::Less => self.inject(call.thread, Sysno::munmap, &[to, from - to])?,
            std::cmp::Ordering::Equal => 0,
        };
        let end = if result < 0 { old } else { new };
        self.process_of(call.thread).memory.heap_end = end;
        Ok(Response::Return(end as i64))
    }
}

/// The arguments of `mmap` for private, zeroed memory.
fn anonymous(length: u64, protection: i32) -> [u64; 6] {
    [0, length, protection as u64, (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS) as u64, u64::MAX, 0]
}
