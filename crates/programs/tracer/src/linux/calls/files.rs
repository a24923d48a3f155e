//! Handles opening, closing and controlling descriptors. Files are the overlay's, unless they describe the machine.

use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

use super::operands::{Operand, operands};
use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::descriptors::Descriptor;
use crate::linux::layout::{MAX_FDS, SCRATCH};
use crate::linux::machine::{self, Replacement};
use crate::linux::overlay::{Entry, Kind};

/// The requests of `ioctl` that concern network interfaces.
const INTERFACE_REQUESTS: std::ops::RangeInclusive<u32> = 0x8910..=0x89ff;
/// The requests of `ioctl` that change a file through a descriptor for reading: `FS_IOC_SETFLAGS`, `FS_IOC_FSSETXATTR`,
/// `FS_IOC_SETVERSION`, `EXT4_IOC_SETVERSION` and `FS_IOC_ENABLE_VERITY`.
pub const ATTRIBUTE_REQUESTS: [u32; 5] = [0x4008_6602, 0x401c_5820, 0x4008_7602, 0x4008_6604, 0x4080_6685];
/// `FICLONE` and `FICLONERANGE`, which only some file systems support.
const CLONE_REQUESTS: [u32; 2] = [0x4004_9409, 0x4020_940d];
const LOCK_COMMANDS: [i32; 4] = [libc::F_SETLK, libc::F_SETLKW, libc::F_OFD_SETLK, libc::F_OFD_SETLKW];

impl LiveProgram {
    pub(super) fn open(&mut self, call: Call) -> io::Result<Response> {
        if let Some(fd) = self.thread(call.thread).attempt.pipe_reader {
            return self.wait_for_writer(call, fd);
        }
        let passed = self.read_operand(call, operands(call)[0])?;
        let path = passed.base.join(&passed.path);
        if let Some(response) = self.open_replacement(call, passed.operand, &path)? {
            return Ok(response);
        }
        self.report_read(path);
        self.use_passed(call, &[passed])
    }

    /// Returns `None` unless the file would describe the real machine.
    pub(super) fn open_replacement(
        &mut self,
        call: Call,
        operand: Operand,
        path: &Path,
    ) -> io::Result<Option<Response>> {
        let content = match machine::replacement(&path.to_string_lossy(), &self.identity) {
            None => return Ok(None),
            Some(Replacement::Missing) => return Ok(Some(failure(libc::ENOENT))),
            Some(Replacement::Content(content)) => content,
            Some(Replacement::Hosts) => self.network.names.hosts_file().into_bytes(),
            Some(Replacement::HostName) => format!("{}\n", self.network.names.own_name()).into_bytes(),
            Some(Replacement::Status) => self.describe_status(call)?.into_bytes(),
            Some(Replacement::Mappings) => self.describe_mappings(call)?.into_bytes(),
            Some(Replacement::AuxiliaryVector) => self.process_of(call.thread).memory.auxiliary_vector.clone(),
        };
        let closes_on_exec = !call.is(Sysno::creat) && call.has_flag(operand.index + 1, libc::O_CLOEXEC);
        self.open_in_memory(call, &content, closes_on_exec).map(Some)
    }

    /// Returns `None` unless the overlay translates the content of the file that a call opens for reading.
    pub(super) fn open_translation(
        &mut self,
        call: Call,
        operand: Operand,
        entry: &Entry,
    ) -> io::Result<Option<Response>> {
        let flags = operand.index + 1;
        if !entry.is_original || entry.kind != Kind::File || call.has_flag(flags, libc::O_PATH | libc::O_DIRECTORY) {
            return Ok(None);
        }
        let translation = self.overlay.tree().aliases.translation.clone();
        let Some(content) = translation.and_then(|translate| translate(&entry.real)) else { return Ok(None) };
        self.open_in_memory(call, &content, call.has_flag(flags, libc::O_CLOEXEC)).map(Some)
    }

    fn open_in_memory(&mut self, call: Call, content: &[u8], closes_on_exec: bool) -> io::Result<Response> {
        call.tracee.write(SCRATCH, b"odradek\0")?;
        let flags = if closes_on_exec { libc::MFD_CLOEXEC } else { 0 };
        let fd = self.inject(call.thread, Sysno::memfd_create, &[SCRATCH, flags.into()])?;
        if fd >= 0 {
            std::fs::File::from(self.copy_descriptor(call.thread, fd as i32)?).write_all_at(content, 0)?;
        }
        Ok(Response::Return(fd))
    }

    /// Handles the calls that close descriptors, and spares those of the tracer.
    pub(super) fn close(&mut self, call: Call) -> io::Result<Response> {
        let (first, second) = (call.int(0), call.int(1));
        match call.name {
            Some(Sysno::close_range) if first as u32 >= MAX_FDS as u32 => return Ok(SUCCESS),
            Some(Sysno::close_range) => {
                let last = (second as u32).min(MAX_FDS as u32 - 1) as i32;
                if call.int(2) & libc::CLOSE_RANGE_CLOEXEC as i32 == 0 {
                    self.forget_descriptors(call.thread, |fd| (first..=last).contains(&fd));
                }
                let arguments = [first as u64, last as u64, call.arguments[2]];
                return self.inject(call.thread, Sysno::close_range, &arguments).map(Response::Return);
            }
            _ if first >= MAX_FDS => return Ok(failure(libc::EBADF)),
            Some(Sysno::close) => self.forget_descriptors(call.thread, |fd| fd == first),
            _ => self.forget_descriptors(call.thread, |fd| fd == second && first != second),
        }
        Ok(Response::Execute)
    }

    /// Handles `fcntl` and `ioctl`. The machine has no network interfaces.
    pub(super) fn control(&mut self, call: Call) -> io::Result<Response> {
        let request = call.int(1) as u32;
        if call.int(0) >= MAX_FDS {
            // A program that finds these descriptors in /proc/self/fd may try to mark them as close-on-exec.
            return Ok(SUCCESS);
        }
        if let Some(response) = self.use_owner(call)? {
            return Ok(response);
        }
        // An exclusive lock needs a descriptor for writing, which is never of an original.
        if call.is(Sysno::fcntl) && LOCK_COMMANDS.contains(&call.int(1)) {
            return self.lock_shared(call);
        }
        if call.is(Sysno::fcntl) && call.int(1) == libc::F_SETFL {
            return self.set_flags(call);
        }
        if call.is(Sysno::ioctl) && CLONE_REQUESTS.contains(&request) {
            return Ok(failure(libc::EOPNOTSUPP));
        }
        if call.is(Sysno::ioctl) && ATTRIBUTE_REQUESTS.contains(&request) {
            return self.change_open_file(call);
        }
        if !call.is(Sysno::ioctl) || !INTERFACE_REQUESTS.contains(&request) {
            return Ok(Response::Execute);
        }
        self.describe_interfaces(call)
    }

    /// Lets the kernel copy between files. Except for [`LiveProgram::send_file`], other descriptors get an error, which
    /// makes callers read and write instead.
    pub(super) fn copy_file(&mut self, call: Call) -> io::Result<Response> {
        if let Some(response) = self.send_file(call)? {
            return Ok(response);
        }
        for index in [0, if call.is(Sysno::sendfile) { 1 } else { 2 }] {
            if !matches!(self.descriptor(call.thread, call.int(index))?, Some(Descriptor::File) | None) {
                return Ok(failure(libc::EINVAL));
            }
        }
        if call.is(Sysno::sendfile) {
            return self.write_file(call);
        }
        // The kernel's result would depend on the file system of the storage folder.
        let is_private = self.open_file(call, call.int(0))?.or(self.open_file(call, call.int(2))?).is_some();
        Ok(if is_private { failure(libc::EXDEV) } else { Response::Execute })
    }
}
