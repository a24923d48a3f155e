//! Simulates System V shared memory. The kernel's segments have keys that the whole machine shares, and would outlive
//! a killed program.
//!
//! A segment is a range of the anonymous file behind [`MEMORY_FD`], which ends with the program.

use std::collections::BTreeMap;
use std::io;

use serde::{Deserialize, Serialize};

use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::inject::checked;
use crate::linux::layout::{MEMORY_FD, PAGE_SIZE, SHARED_SIZE};
use crate::linux::memory::words;
use crate::linux::thread::Id;

/// The size of the largest segment, in bytes.
const MAX_SIZE: u64 = 1 << 36;
/// The flag in the mode of a segment that ends when it is last detached.
const SHM_DEST: u64 = 0o1000;

#[derive(Clone, Copy, Serialize, Deserialize)]
struct Segment {
    key: i32,
    mode: u64,
    creator: Id,
    /// The position in the file, in bytes.
    offset: u64,
    size: u64,
}

#[derive(Default, Serialize, Deserialize)]
pub struct Segments {
    by_id: BTreeMap<i32, Segment>,
    last_id: i32,
    /// The bytes of the file that segments have taken. They are not reused.
    used: u64,
}

impl LiveProgram {
    pub(super) fn use_segment(&mut self, call: Call) -> io::Result<Response> {
        self.free_segments(call)?;
        match (call.name, self.segments.by_id.get(&call.int(0)).copied()) {
            (Some(Sysno::shmget), _) => self.find_segment(call),
            (Some(Sysno::shmdt), _) => self.detach_segment(call),
            (_, None) => Ok(failure(libc::EINVAL)),
            (Some(Sysno::shmat), Some(segment)) => self.attach_segment(call, segment),
            (_, Some(segment)) => self.control_segment(call, segment),
        }
    }

    fn count_attachments(&self, id: i32) -> usize {
        let attached = self.processes.values().flat_map(|process| process.memory.segments.values());
        attached.filter(|other| **other == id).count()
    }

    /// Frees the removed segments that no process has attached.
    fn free_segments(&mut self, call: Call) -> io::Result<()> {
        for (id, segment) in self.segments.by_id.clone() {
            if segment.mode & SHM_DEST != 0 && self.count_attachments(id) == 0 {
                self.segments.by_id.remove(&id);
                let mode = (libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE) as u64;
                self.inject(call.thread, Sysno::fallocate, &[MEMORY_FD as u64, mode, segment.offset, segment.size])?;
            }
        }
        Ok(())
    }

    fn find_segment(&mut self, call: Call) -> io::Result<Response> {
        let (key, size, flags) = (call.int(0), call.arguments[1], call.int(2));
        let has = |wanted| flags & wanted == wanted;
        let found = self.segments.by_id.iter().find(|(_, segment)| segment.key == key && key != libc::IPC_PRIVATE);
        Ok(match found {
            Some(_) if has(libc::IPC_CREAT | libc::IPC_EXCL) => failure(libc::EEXIST),
            Some((_, segment)) if segment.size < size => failure(libc::EINVAL),
            Some((id, _)) => Response::Return((*id).into()),
            None if key != libc::IPC_PRIVATE && !has(libc::IPC_CREAT) => failure(libc::ENOENT),
            None if !(1..=MAX_SIZE).contains(&size) => failure(libc::EINVAL),
            // The machine has no huge pages.
            None if has(libc::SHM_HUGETLB) => failure(libc::ENOMEM),
            None => {
                let (offset, length) = (SHARED_SIZE + self.segments.used, size.next_multiple_of(PAGE_SIZE));
                checked(self.inject(call.thread, Sysno::ftruncate, &[MEMORY_FD as u64, offset + length])?)?;
                let (mode, creator) = (flags as u64 & 0o777, self.thread(call.thread).process);
                let segments = &mut self.segments;
                (segments.last_id, segments.used) = (segments.last_id + 1, segments.used + length);
                segments.by_id.insert(segments.last_id, Segment { key, mode, creator, offset, size });
                Response::Return(segments.last_id.into())
            }
        })
    }

    fn attach_segment(&mut self, call: Call, segment: Segment) -> io::Result<Response> {
        let has = |flag| call.int(2) & flag != 0;
        let address = call.arguments[1] - if has(libc::SHM_RND) { call.arguments[1] % PAGE_SIZE } else { 0 };
        let protection = libc::PROT_READ | if has(libc::SHM_RDONLY) { 0 } else { libc::PROT_WRITE };
        let arguments = [0, segment.size, protection as u64, libc::MAP_SHARED as u64, MEMORY_FD as u64, segment.offset];
        let result = match address {
            0 => self.map_anywhere(call.thread, arguments)?,
            _ => self.map_at(call.thread, address, arguments)?,
        };
        if result < 0 {
            return Ok(failure(if address == 0 { libc::ENOMEM } else { libc::EINVAL }));
        }
        self.process_of(call.thread).memory.segments.insert(result as u64, call.int(0));
        Ok(Response::Return(result))
    }

    fn detach_segment(&mut self, call: Call) -> io::Result<Response> {
        let address = call.arguments[0];
        let Some(id) = self.process_of(call.thread).memory.segments.remove(&address) else {
            return Ok(failure(libc::EINVAL));
        };
        self.inject(call.thread, Sysno::munmap, &[address, self.segments.by_id[&id].size]).map(Response::Return)
    }

    fn control_segment(&mut self, call: Call, segment: Segment) -> io::Result<Response> {
        let (id, Segment { key, mode, creator, size, .. }) = (call.int(0), segment);
        match call.int(1) {
            libc::IPC_RMID => {
                self.segments.by_id.insert(id, Segment { key: libc::IPC_PRIVATE, mode: mode | SHM_DEST, ..segment });
            }
            libc::IPC_STAT => {
                // A `shmid_ds`: the key, the owner, the creator and the mode; the size, three times, two processes and
                // the attachments.
                let [user, group] = self.shown_ids(call.thread);
                let permissions = [key as u32, user, group, user, group, mode as u32].map(u32::to_le_bytes);
                let rest = words(&[0, 0, 0, size, 0, 0, 0, creator as u64, self.count_attachments(id) as u64, 0, 0]);
                call.tracee.write(call.arguments[2], &[permissions.as_flattened(), &rest].concat())?;
            }
            libc::SHM_LOCK | libc::SHM_UNLOCK => {}
            other => return Ok(self.unsupported(format!("shmctl with command {other}"))),
        }
        Ok(SUCCESS)
    }
}
