//! Replaces the parts of a private file's status that depend on the real file system or the real time.

use std::fs::Metadata;
use std::io;
use std::os::unix::fs::MetadataExt;

use syscalls::Sysno::{fstat, lstat, newfstatat, stat, statx};

use super::durability::descriptor_path;
use super::{Call, Response, SUCCESS};
use crate::linux::LiveProgram;
use crate::linux::clock::SECOND;
use crate::linux::inject::checked;
use crate::linux::layout::PAGE_SIZE;
use crate::linux::memory::words;
use crate::linux::x86_64::FileStatus;

/// The major number of the simulated devices, from the range that Linux reserves for local use. The minor number is 0
/// for the disk, and 1 for `/dev/shm`: MariaDB never syncs a log that is on the same device as that folder.
const DEVICE_MAJOR: u64 = 240;
/// The size and the free space of the file system, in pages: 100 GiB and 80 GiB.
const TOTAL_PAGES: u64 = (100 << 30) / PAGE_SIZE;
const FREE_PAGES: u64 = (80 << 30) / PAGE_SIZE;
const NAME_MAX: u64 = 255;
/// The flag that marks `f_flags` as valid.
const ST_VALID: u64 = 0x20;

/// The address of the buffer for a file's status, if the call returns one.
fn status_buffer(call: Call) -> Option<u64> {
    match call.name? {
        stat | lstat | fstat => Some(call.arguments[1]),
        newfstatat => Some(call.arguments[2]),
        statx => Some(call.arguments[4]),
        _ => None,
    }
}

pub fn reads_status(call: Call) -> bool {
    status_buffer(call).is_some()
}

impl LiveProgram {
    /// Handles a call that returns the status of a descriptor's file.
    pub(super) fn status_of_descriptor(&mut self, call: Call, fd: i32) -> io::Result<Response> {
        let file = match fd {
            libc::AT_FDCWD => {
                let (real, tree) = (call.tracee.path_of(fd)?, self.overlay.tree());
                tree.strip_storage(&real).map(|path| (real, tree.is_in_memory(&path)))
            }
            _ => self.open_file(call, fd)?.map(|file| (descriptor_path(call, fd), file.is_in_memory)),
        };
        let Some((path, is_in_memory)) = file else { return Ok(Response::Execute) };
        checked(self.inject(call.thread, call.name.expect("the call is known"), &call.arguments)?)?;
        self.replace_status(call, || path.metadata(), is_in_memory).map(|()| SUCCESS)
    }

    /// Edits the status that the kernel has returned for a file in the storage folder.
    pub(super) fn replace_status(
        &self,
        call: Call,
        read: impl FnOnce() -> io::Result<Metadata>,
        is_in_memory: bool,
    ) -> io::Result<()> {
        let (address, mut disk) = (status_buffer(call).expect("the call returns a status"), self.disk());
        // A commit that was due has removed the journal's links, so an earlier status would count too many.
        let file = read()?;
        let number = disk.number(&file);
        let inode = disk.inode(number);
        let (links, times) = (file.nlink().saturating_sub(inode.retained_links), inode.times);
        // A mirror lacks the subfolders that no path has led through. As on overlayfs, one link tells `find` not to count.
        let (size, links) = if file.is_dir() { (PAGE_SIZE, links.min(1)) } else { (file.len(), links) };
        let sectors = size.next_multiple_of(PAGE_SIZE) / 512;
        let minor = u64::from(is_in_memory);
        let split = |time: i64| [time.div_euclid(SECOND) as u64, time.rem_euclid(SECOND) as u64];
        if call.is(statx) {
            // The words with the links and the owner, and with the group and the mode.
            let [owner, mode] = call.tracee.read_words(address + 16)?;
            let mask = u64::from(libc::STATX_BASIC_STATS | libc::STATX_BTIME);
            let mut fields = vec![mask | PAGE_SIZE << 32, 0, owner >> 32 << 32 | links, mode, number, size, sectors, 0];
            fields.extend([times.accessed, times.created, times.changed, times.modified].into_iter().flat_map(split));
            fields.extend([0, DEVICE_MAJOR | minor << 32]);
            fields.resize(size_of::<libc::statx>() / 8, 0);
            return call.tracee.write(address, &words(&fields));
        }
        let status = FileStatus {
            device: DEVICE_MAJOR << 8 | minor,
            inode: number,
            links,
            mode: file.mode(),
            owner: [file.uid(), file.gid()],
            size,
            block_size: PAGE_SIZE,
            sectors,
            times: [times.accessed, times.modified, times.changed].map(split),
        };
        call.tracee.write(address, &status.encode())
    }

    /// Handles `fstatfs`.
    pub(super) fn file_system_of_descriptor(&mut self, call: Call) -> io::Result<Response> {
        let path = self.overlay.tree().canonical(&call.tracee.path_of(call.int(0))?);
        if self.overlay.is_private(&path) { self.describe_file_system(call, &path) } else { Ok(Response::Execute) }
    }

    /// Writes the `struct statfs` for a private path. The free space changes only with a fault.
    pub(super) fn describe_file_system(&self, call: Call, path: &std::path::Path) -> io::Result<Response> {
        let is_in_memory = self.overlay.tree().is_in_memory(path);
        let kind = if is_in_memory { libc::TMPFS_MAGIC } else { libc::EXT4_SUPER_MAGIC } as u64;
        let free = if !is_in_memory && self.disk().device.is_full() { 0 } else { FREE_PAGES };
        let (inodes, free_inodes) = (TOTAL_PAGES / 4, FREE_PAGES / 4);
        let mut fields = vec![kind, PAGE_SIZE, TOTAL_PAGES, free, free, inodes, free_inodes, DEVICE_MAJOR, NAME_MAX];
        fields.extend([PAGE_SIZE, ST_VALID | libc::ST_NOATIME, 0, 0, 0, 0]);
        call.tracee.write(call.arguments[1], &words(&fields)).map(|()| SUCCESS)
    }
}
