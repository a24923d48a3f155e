//! Passes writes and syncs of open files to the disk's model. A sync waits in simulated time.

use std::cell::RefMut;
use std::fs;
use std::io;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::transfer::Buffers;
use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno::*;
use crate::linux::clock::UPTIME_NS;
use crate::linux::disk::{Disk, Mapping, Number};
use crate::linux::inject::checked;
use crate::linux::overlay::errno;
use crate::linux::thread::{Id, Wait};

/// The interval at which a sync checks whether the device is still stalled.
const STALL_INTERVAL_NS: i64 = 10_000_000;
/// The modes of `fallocate` that every file system under the storage folder supports.
const ALLOCATION_MODES: [i32; 3] = [0, libc::FALLOC_FL_KEEP_SIZE, PUNCH_HOLE];
const PUNCH_HOLE: i32 = libc::FALLOC_FL_KEEP_SIZE | libc::FALLOC_FL_PUNCH_HOLE;

/// A descriptor of a file or folder in the storage folder.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct OpenFile {
    pub number: Number,
    /// Whether the file is in `/dev/shm`.
    pub is_in_memory: bool,
    /// Whether the file is in the mounted folder, so that `number` is one of the server's disk.
    pub is_mounted: bool,
    /// The flags of `open`, which are read at the first write.
    flags: Option<i32>,
}

/// The path under which the tracer reaches the file of a descriptor, even a removed one.
pub fn descriptor_path(call: Call, fd: i32) -> PathBuf {
    format!("/proc/{}/fd/{fd}", call.tracee.0).into()
}

/// The offset and the flags of a descriptor.
fn offset_and_flags(call: Call, fd: i32) -> io::Result<(u64, i32)> {
    let text = fs::read_to_string(format!("/proc/{}/fdinfo/{fd}", call.tracee.0))?;
    let field = |name, radix| {
        let value = text.lines().find_map(|line| u64::from_str_radix(line.strip_prefix(name)?.trim(), radix).ok());
        value.ok_or_else(|| io::Error::other(format!("/proc/PID/fdinfo has no `{name}`")))
    };
    Ok((field("pos:", 10)?, field("flags:", 8)? as i32))
}

impl LiveProgram {
    /// The disk's model, at the time of its machine.
    pub(super) fn disk(&self) -> RefMut<'_, Disk> {
        let mut disk = RefMut::map(self.overlay.tree(), |tree| &mut tree.disk);
        match self.entered_mount().map(|it| it.server.clock()) {
            Some(server) => {
                disk.set_time(server.now_ns as i64 + UPTIME_NS, server.now_ns as i64 + server.wall_offset_ns)
            }
            None => disk.set_time(self.clock.now(), self.clock.read(libc::CLOCK_REALTIME)),
        }
        disk
    }

    /// Examines a descriptor. Returns `None` unless its file is in the storage folder.
    pub(super) fn open_file(&mut self, call: Call, fd: i32) -> io::Result<Option<OpenFile>> {
        if let Some(known) = self.process_of(call.thread).open_files.get(&fd) {
            return Ok(*known);
        }
        let Ok(real) = fs::read_link(descriptor_path(call, fd)) else { return Ok(None) };
        let path = self.overlay.tree().strip_storage(&real);
        let mut file = None;
        if let Some(path) = path {
            let number = self.disk().number(&descriptor_path(call, fd).metadata()?);
            let (is_in_memory, is_mounted) = (self.overlay.tree().is_in_memory(&path), self.entered_mount().is_some());
            file = Some(OpenFile { number, is_in_memory, is_mounted, flags: None });
        }
        self.process_of(call.thread).open_files.insert(fd, file);
        Ok(file)
    }

    /// Drops the state of a process's descriptors that are about to be closed.
    pub(in crate::linux) fn close_files(&mut self, process: Id, is_closed: impl Fn(i32) -> bool) {
        let Some(process) = self.processes.get_mut(&process) else { return };
        process.open_files.retain(|fd, file| {
            if let Some(OpenFile { number, flags: Some(_), is_mounted: false, .. }) = file.filter(|_| is_closed(*fd)) {
                self.overlay.tree().disk.on_closed(number);
            }
            !is_closed(*fd)
        });
    }

    /// Returns the error with which the device refuses a change. `new_bytes` is `None` if the change needs no space, and
    /// zero for a new name. `path` looks up the file's canonical path.
    pub(super) fn check_device(&self, new_bytes: Option<u64>, path: impl Fn() -> Option<PathBuf>) -> io::Result<()> {
        let device = self.disk().device.clone();
        let relative = || Some(path()?.strip_prefix(&self.overlay.tree().dir).ok()?.to_owned());
        if device.has_failed() || device.has_failed_at(&relative) {
            return errno(libc::EIO);
        }
        match new_bytes {
            Some(_) if device.is_full() => errno(libc::ENOSPC),
            Some(bytes) => self.overlay.tree().check_real_space(bytes),
            None => Ok(()),
        }
    }

    /// The canonical path of the file in a call's first argument. `sync` and `msync` have none.
    fn changed_path(&self, call: Call) -> Option<PathBuf> {
        let real = call.tracee.path_of(call.int(0)).ok().filter(|_| !call.is(sync) && !call.is(msync))?;
        self.overlay.tree().strip_storage(&real)
    }

    /// Returns the wait for a sync of this many bytes, or `None` once the sync has succeeded.
    fn wait_for_sync(&mut self, call: Call, bytes: u64) -> io::Result<Option<Response>> {
        let (device, now) = (self.disk().device.clone(), self.clock.now());
        let end = || now.saturating_add_unsigned(device.sync_time(bytes));
        let deadline = match device.is_stalled() {
            true => now + STALL_INTERVAL_NS,
            false => *self.thread(call.thread).attempt.deadline.get_or_insert_with(end),
        };
        if deadline <= now {
            return self.check_device(None, || self.changed_path(call)).map(|()| None);
        }
        Ok(Some(Response::Wait(Wait { is_uninterruptible: true, ..Wait::until(Some(deadline)) })))
    }

    /// Handles the calls that write to the file in their first argument. A synchronous write waits before it writes.
    pub(super) fn write_file(&mut self, call: Call) -> io::Result<Response> {
        let fd = call.int(0);
        let Some(file) = self.open_file(call, fd)? else { return Ok(Response::Execute) };
        let is_positioned = call.is(pwrite64) || call.is(pwritev);
        let (offset, flags) = match file.flags {
            Some(flags) if is_positioned => (call.arguments[3], flags),
            _ => offset_and_flags(call, fd)
                .map(|(at, flags)| (if is_positioned { call.arguments[3] } else { at }, flags))?,
        };
        let count = if call.is(sendfile) { bytes_to_send(call)? } else { Buffers::of(call)?.length() };
        let path = descriptor_path(call, fd);
        let status = path.metadata()?;
        let start = if flags & libc::O_APPEND != 0 { status.len() } else { offset };
        let end = start.checked_add(count).filter(|end| i64::try_from(*end).is_ok());
        let is_valid = status.is_file() && flags & libc::O_ACCMODE != libc::O_RDONLY && count > 0;
        let Some(end) = end.filter(|_| is_valid) else { return Ok(Response::Execute) };
        self.process_of(call.thread).open_files.insert(fd, Some(OpenFile { flags: Some(flags), ..file }));
        if file.is_in_memory {
            self.disk().on_modified(file.number);
            return Ok(Response::Execute);
        }
        self.check_device((end > status.len()).then_some(count), || self.changed_path(call))?;
        // O_SYNC includes this bit.
        let is_synchronous = flags & libc::O_DSYNC != 0;
        if is_synchronous && let Some(wait) = self.wait_for_sync(call, count)? {
            return Ok(wait);
        }
        let mut disk = self.disk();
        if disk.writes_to_hole(file.number, start..end) && disk.device.is_full() {
            return errno(libc::ENOSPC);
        }
        // An error without a number ends the run, so that it does not look like an error of the write.
        disk.before_write(file.number, &path, status.len(), start..end).map_err(io::Error::other)?;
        if is_synchronous {
            disk.sync_range(file.number, start..end);
        }
        Ok(Response::Execute)
    }

    /// Handles `ftruncate` and `fallocate`.
    pub(super) fn resize_file(&mut self, call: Call) -> io::Result<Response> {
        let Some(file) = self.open_file(call, call.int(0))? else { return Ok(Response::Execute) };
        let path = descriptor_path(call, call.int(0));
        let (before, mode) = (path.metadata()?.len(), call.is(fallocate).then(|| call.int(1)));
        if mode.is_some_and(|mode| !ALLOCATION_MODES.contains(&mode)) {
            return errno(libc::EOPNOTSUPP);
        }
        if !file.is_in_memory {
            let grows = call.arguments[2].saturating_add(call.arguments[3]) > before;
            let needs_space = mode.is_some_and(|mode| mode != PUNCH_HOLE && grows);
            self.check_device(needs_space.then_some(call.arguments[3]), || self.changed_path(call))?;
        }
        checked(self.inject(call.thread, call.name.expect("the call is known"), &call.arguments)?)?;
        let (after, mut disk) = (path.metadata()?.len(), self.disk());
        match mode {
            _ if file.is_in_memory => disk.on_modified(file.number),
            Some(PUNCH_HOLE) => disk.sync(file.number),
            Some(_) if after == before => {}
            _ => disk.on_resized(file.number, after),
        }
        Ok(SUCCESS)
    }

    /// Handles `fsync` and `fdatasync`. A file outside the model loses nothing, so the kernel need not sync it.
    pub(super) fn sync_file(&mut self, call: Call) -> io::Result<Response> {
        let Some(file) = self.open_file(call, call.int(0))?.filter(|file| !file.is_in_memory) else {
            return Ok(if self.descriptor(call.thread, call.int(0))?.is_some() {
                SUCCESS
            } else {
                failure(libc::EBADF)
            });
        };
        let bytes = self.disk().dirty_bytes(Some(file.number));
        Ok(self.wait_for_sync(call, bytes)?.unwrap_or_else(|| {
            self.disk().sync(file.number);
            self.synced = Some(descriptor_path(call, call.int(0)));
            SUCCESS
        }))
    }

    /// Handles `sync`, `syncfs` and `msync`.
    pub(super) fn sync_files(&mut self, call: Call) -> io::Result<Response> {
        if call.is(msync) && call.int(2) & libc::MS_SYNC == 0 {
            return Ok(Response::Execute);
        }
        let bytes = if call.is(msync) { 0 } else { self.disk().dirty_bytes(None) };
        match self.wait_for_sync(call, bytes) {
            Ok(Some(wait)) => return Ok(wait),
            Ok(None) if call.is(msync) => self.disk().sync_mapped(),
            Ok(None) => self.disk().sync_all(),
            // `sync` cannot fail.
            Err(_) if call.is(sync) => {}
            Err(error) => return Err(error),
        }
        if !call.is(msync) {
            return Ok(SUCCESS);
        }
        // The kernel checks the range, and writes nothing.
        let arguments = [call.arguments[0], call.arguments[1], libc::MS_ASYNC as u64];
        self.inject(call.thread, msync, &arguments).map(Response::Return)
    }

    /// Records a call of `mmap`, if it shares a file.
    pub(super) fn before_mapping(&mut self, call: Call) -> io::Result<()> {
        if call.int(3) & (libc::MAP_SHARED | libc::MAP_ANONYMOUS) == libc::MAP_SHARED
            && let Some(file) = self.open_file(call, call.int(4))?
        {
            let mapping = if call.int(2) & libc::PROT_WRITE != 0 { Mapping::Writable } else { Mapping::Readable };
            self.disk().on_mapped(file.number, mapping);
        }
        Ok(())
    }

    /// Handles `F_SETFL`. `O_DIRECT` is ignored, because its rules depend on the real file system.
    pub(super) fn set_flags(&mut self, call: Call) -> io::Result<Response> {
        let Some(file) = self.open_file(call, call.int(0))? else { return Ok(Response::Execute) };
        let arguments = [call.arguments[0], call.arguments[1], (call.int(2) & !libc::O_DIRECT) as u64];
        checked(self.inject(call.thread, fcntl, &arguments)?)?;
        let flags = file.flags.map(|flags| flags & !libc::O_APPEND | call.int(2) & libc::O_APPEND);
        self.process_of(call.thread).open_files.insert(call.int(0), Some(OpenFile { flags, ..file }));
        Ok(SUCCESS)
    }
}

/// The number of bytes that a call of `sendfile` copies.
fn bytes_to_send(call: Call) -> io::Result<u64> {
    let Ok(source) = descriptor_path(call, call.int(1)).metadata() else { return Ok(0) };
    let offset = match call.arguments[2] {
        0 => offset_and_flags(call, call.int(1))?.0,
        address => call.tracee.read_words::<1>(address)?[0],
    };
    Ok(if source.is_file() { call.arguments[3].min(source.len().saturating_sub(offset)) } else { call.arguments[3] })
}
