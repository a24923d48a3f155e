//! Replaces the parts of a private file's status that depend on the real file system or the real time.

use std::fs::Metadata;
use std::io;
use std::mem::offset_of;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use rustix::fs::{major, makedev, minor};

use super::durability::descriptor_path;
use super::{Call, Response, SUCCESS};
use crate::Attributes;
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno::{fstat, lstat, newfstatat, stat, statx};
use crate::linux::arch::encode_status;
use crate::linux::clock::SECOND;
use crate::linux::disk::{Number, Times};
use crate::linux::layout::PAGE_SIZE;
use crate::linux::memory::{halves, words};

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

/// Replaces the size in the status that a call has returned.
pub fn set_size(call: Call, size: u64) -> io::Result<()> {
    let offset = if call.is(statx) { offset_of!(libc::statx, stx_size) } else { offset_of!(libc::stat, st_size) };
    call.tracee.write(status_buffer(call).expect("the call returns a status") + offset as u64, &size.to_le_bytes())
}

/// The fields that `stat` and `statx` return.
#[derive(Default)]
pub struct FileStatus {
    pub device: u64,
    pub inode: u64,
    pub links: u64,
    pub mode: u32,
    pub owner: [u32; 2],
    /// The device that the file stands for.
    pub special_device: u64,
    pub size: u64,
    pub block_size: u64,
    pub sectors: u64,
    /// The seconds and nanoseconds of the last access, modification and change, and of the creation.
    pub times: [[u64; 2]; 4],
}

impl FileStatus {
    /// A file with one name on the simulated disk.
    fn of(file: &Metadata, inode: Number, attributes: Attributes, times: Times) -> FileStatus {
        let size = if file.is_dir() { PAGE_SIZE } else { file.len() };
        let split = |time: i64| [time.div_euclid(SECOND) as u64, time.rem_euclid(SECOND) as u64];
        FileStatus {
            device: makedev(DEVICE_MAJOR as u32, 0),
            inode,
            links: 1,
            mode: file.mode() & libc::S_IFMT | attributes.mode,
            owner: attributes.owner,
            special_device: 0,
            size,
            block_size: PAGE_SIZE,
            sectors: size.next_multiple_of(PAGE_SIZE) / 512,
            times: [times.accessed, times.modified, times.changed, times.created].map(split),
        }
    }

    /// Completes a call of the `stat` family.
    pub(super) fn respond(&self, call: Call) -> io::Result<Response> {
        let fields = if call.is(statx) { self.encode_statx() } else { encode_status(self) };
        call.tracee.write(status_buffer(call).expect("the call returns a status"), &words(&fields)).map(|()| SUCCESS)
    }

    fn encode_statx(&self) -> Vec<u64> {
        let ([user, group], [accessed, modified, changed, created]) = (self.owner, self.times);
        let mask = halves(libc::STATX_BASIC_STATS | libc::STATX_BTIME, self.block_size as u32);
        let mut fields = vec![mask, 0, halves(self.links as u32, user), halves(group, self.mode)];
        fields.extend([self.inode, self.size, self.sectors, 0]);
        fields.extend([accessed, created, changed, modified].as_flattened());
        fields.extend([self.special_device, self.device].map(|device| halves(major(device), minor(device))));
        fields.resize(size_of::<libc::statx>() / 8, 0);
        fields
    }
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
        match file {
            Some((path, is_in_memory)) => self.status_of_copy(call, || path.metadata(), is_in_memory),
            None if self.identity.container().is_none() || fd == libc::AT_FDCWD => Ok(Response::Execute),
            None => self.status_in_container(call, &call.tracee.path_of(fd)?, &descriptor_path(call, fd).metadata()?),
        }
    }

    /// Returns the status of a file in the storage folder.
    pub(super) fn status_of_copy(
        &self,
        call: Call,
        read: impl FnOnce() -> io::Result<Metadata>,
        is_in_memory: bool,
    ) -> io::Result<Response> {
        let mut disk = self.disk();
        // A commit that was due has removed the journal's links, so an earlier status would count too many.
        let file = read()?;
        let (number, usual) =
            (disk.number(&file), self.identity.container().map(|_| Attributes::usual(file.file_type())));
        let attributes =
            disk.attributes(&file).or(usual).unwrap_or(Attributes::new(file.mode(), [file.uid(), file.gid()]));
        let inode = disk.inode(number);
        // A mirror lacks the subfolders that no path has led through. As on overlayfs, one link tells `find` not to count.
        let links = file.nlink().saturating_sub(inode.retained_links).min(if file.is_dir() { 1 } else { u64::MAX });
        let device = makedev(DEVICE_MAJOR as u32, is_in_memory.into());
        FileStatus { device, links, ..FileStatus::of(&file, number, attributes, inode.times) }.respond(call)
    }

    /// Returns the status of a container's file that is no copy: an original, a device, a pipe or a socket.
    pub(super) fn status_in_container(&self, call: Call, real: &Path, file: &Metadata) -> io::Result<Response> {
        let tree = self.overlay.tree();
        if let Some(it) = tree.container.as_ref().and_then(|container| container.original(real, file)) {
            return FileStatus::of(file, it.number, it.attributes, Times::all(it.time)).respond(call);
        }
        let owner = if real.starts_with("/dev") { [0; 2] } else { self.shown_ids(call.thread) };
        let status = FileStatus::of(file, file.ino(), Attributes::new(file.mode(), owner), Times::all(0));
        FileStatus { device: file.dev(), special_device: file.rdev(), ..status }.respond(call)
    }

    /// Handles `fstatfs`.
    pub(super) fn file_system_of_descriptor(&mut self, call: Call) -> io::Result<Response> {
        let path = self.overlay.tree().canonical(&call.tracee.path_of(call.int(0))?);
        if self.overlay.is_private(&path) { self.describe_file_system(call, &path) } else { Ok(Response::Execute) }
    }

    /// Writes the `struct statfs` for a private path. The free space changes only with a fault.
    pub(super) fn describe_file_system(&self, call: Call, path: &Path) -> io::Result<Response> {
        let is_in_memory = self.overlay.tree().is_in_memory(path);
        let kind = if is_in_memory { libc::TMPFS_MAGIC } else { libc::EXT4_SUPER_MAGIC } as u64;
        let free = if !is_in_memory && self.disk().device.is_full() { 0 } else { FREE_PAGES };
        let (inodes, free_inodes) = (TOTAL_PAGES / 4, FREE_PAGES / 4);
        let mut fields = vec![kind, PAGE_SIZE, TOTAL_PAGES, free, free, inodes, free_inodes, DEVICE_MAJOR, NAME_MAX];
        fields.extend([PAGE_SIZE, ST_VALID | libc::ST_NOATIME, 0, 0, 0, 0]);
        call.tracee.write(call.arguments[1], &words(&fields)).map(|()| SUCCESS)
    }
}
