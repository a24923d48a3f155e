//! Handles opening, closing and controlling descriptors. Files are the real ones, unless they describe the machine.

use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::Path;

use syscalls::Sysno;

use super::{Call, Response, SUCCESS, failure};
use crate::linux::Program;
use crate::linux::descriptors::Descriptor;
use crate::linux::layout::{MAX_FDS, SCRATCH};
use crate::linux::machine::{self, Replacement};

/// The requests of `ioctl` that concern network interfaces.
const INTERFACE_REQUESTS: std::ops::RangeInclusive<u32> = 0x8910..=0x89ff;

impl Program {
    pub(super) fn open(&mut self, call: Call) -> io::Result<Response> {
        let (directory, path, flags) = match call.name {
            Some(Sysno::openat) => (call.int(0), call.arguments[1], call.int(2)),
            Some(Sysno::open) => (libc::AT_FDCWD, call.arguments[0], call.int(1)),
            _ => (libc::AT_FDCWD, call.arguments[0], libc::O_WRONLY),
        };
        let path = call.tracee.read_string(path)?;
        let path = self.real_path(&path).unwrap_or(path);
        let mut path = Path::new(OsStr::from_bytes(&path)).to_owned();
        if path.is_relative() {
            let link = if directory == libc::AT_FDCWD { "cwd".to_owned() } else { format!("fd/{directory}") };
            let Ok(base) = std::fs::read_link(format!("/proc/{}/{link}", call.tracee.0)) else {
                return Ok(Response::Execute);
            };
            path = base.join(path);
        }
        let content = match machine::replacement(&path.to_string_lossy()) {
            None => {
                self.report_opened(path, flags & libc::O_ACCMODE != libc::O_RDONLY);
                return self.use_paths(call);
            }
            Some(Replacement::Missing) => return Ok(failure(libc::ENOENT)),
            Some(Replacement::Content(content)) => content,
            Some(Replacement::Hosts) => self.network.names.hosts_file().into_bytes(),
            Some(Replacement::AuxiliaryVector) => self.process_of(call.thread).memory.auxiliary_vector.clone(),
        };
        self.open_in_memory(call, &content, flags & libc::O_CLOEXEC != 0)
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
        if !call.is(Sysno::ioctl) || !INTERFACE_REQUESTS.contains(&request) {
            return Ok(Response::Execute);
        }
        if u64::from(request) == libc::SIOCGIFCONF {
            return call.tracee.write(call.arguments[2], &[0; 4]).map(|()| SUCCESS);
        }
        Ok(failure(libc::ENODEV))
    }

    /// Lets the kernel copy between files. For other descriptors, the error makes callers read and write instead.
    pub(super) fn copy_file(&mut self, call: Call) -> io::Result<Response> {
        for index in [0, if call.is(Sysno::sendfile) { 1 } else { 2 }] {
            if !matches!(self.descriptor(call.thread, call.int(index))?, Some(Descriptor::File) | None) {
                return Ok(failure(libc::EINVAL));
            }
        }
        Ok(Response::Execute)
    }
}
