//! Moves descriptors from an original to its copy. A reader then sees later writes, and a call such as `fchmod`, which
//! needs no descriptor for writing, spares the original.

use std::fs;
use std::io;
use std::os::fd::AsRawFd;
use std::path::Path;

use rustix::fs::{Mode, OFlags};

use super::{Call, Response, SUCCESS};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::inject::checked;
use crate::linux::overlay::{Content, Kind};

/// The size up to which a file is copied for a shared lock, in bytes. SQLite locks a database that it only reads.
const MAX_COPY_FOR_SHARED_LOCK: u64 = 16 << 20;

impl LiveProgram {
    /// Handles a call that changes the file of the descriptor in its first argument.
    pub(super) fn change_open_file(&mut self, call: Call) -> io::Result<Response> {
        Ok(if self.detach_from_original(call, call.int(0))? { Response::Execute } else { SUCCESS })
    }

    /// Handles a call that changes the mode, the owner or an extended attribute of a descriptor's file.
    pub(super) fn change_attributes(&mut self, call: Call) -> io::Result<Response> {
        if !self.detach_from_original(call, call.int(0))? {
            return Ok(SUCCESS);
        }
        let Some(file) = self.open_file(call, call.int(0))? else { return Ok(Response::Execute) };
        checked(self.inject(call.thread, call.name.expect("the call is known"), &call.arguments)?)?;
        self.after_attribute_change(call, file.number).map(|()| SUCCESS)
    }

    /// Handles a call that takes or releases a shared lock, which the user's own processes would notice.
    pub(super) fn lock_shared(&mut self, call: Call) -> io::Result<Response> {
        match fs::metadata(format!("/proc/{}/fd/{}", call.tracee.0, call.int(0))) {
            Ok(file) if file.len() <= MAX_COPY_FOR_SHARED_LOCK => self.change_open_file(call),
            _ => Ok(Response::Execute),
        }
    }

    /// Ensures that a descriptor is not of an original. Returns false if it stays so, as a removed file or a device does.
    pub(super) fn detach_from_original(&mut self, call: Call, fd: i32) -> io::Result<bool> {
        let (real, mut tree) = (call.tracee.path_of(fd)?, self.overlay.tree());
        // A file of `memfd_create` has no path, and is the program's own.
        if tree.is_protected(&real, false) && real.exists() {
            return Ok(false);
        }
        if tree.strip_storage(&real).is_some() || !tree.is_private(&real) {
            return Ok(true);
        }
        let path = tree.canonical(&real);
        let Ok(mut entry) = tree.find(&path) else { return Ok(false) };
        if entry.real == real {
            tree.copy(&mut entry, Content::Original)?;
        } else if entry.kind != Kind::Directory || !real.is_dir() {
            return Ok(false);
        }
        drop(tree);
        self.on_copied(call, &real, &entry.real)?;
        Ok(call.tracee.path_of(fd)? != real)
    }

    /// Reopens the caller's descriptors of an original. Other processes reopen theirs at their next call.
    pub(super) fn on_copied(&mut self, call: Call, original: &Path, copy: &Path) -> io::Result<()> {
        for process in self.processes.values_mut().filter(|process| process.exit.is_none()) {
            let links = fs::read_dir(format!("/proc/{}/fd", process.leader.0)).into_iter().flatten().flatten();
            let links = links.filter(|link| fs::read_link(link.path()).is_ok_and(|target| target == original));
            for fd in links.filter_map(|link| link.file_name().to_str()?.parse().ok()) {
                let flags = OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC;
                process.outdated.push((fd, rustix::fs::open(copy, flags, Mode::empty())?));
            }
        }
        self.reopen_outdated(call)
    }

    pub(super) fn reopen_outdated(&mut self, call: Call) -> io::Result<()> {
        while let Some((fd, copy)) = self.process_of(call.thread).outdated.pop() {
            self.process_of(call.thread).open_files.remove(&fd);
            let path = fs::read_link(format!("/proc/self/fd/{}", copy.as_raw_fd()))?;
            let (fd, path) = (fd as u64, call.tracee.write_path(0, &path)?);
            let mut run = |name, arguments: &[u64]| self.inject(call.thread, name, arguments);
            let flags = checked(run(Sysno::fcntl, &[fd, libc::F_GETFL as u64])?)?;
            // If the copy has been removed or made unreadable since, the descriptor keeps the original's content.
            let Ok(new) = u64::try_from(run(Sysno::openat, &[libc::AT_FDCWD as u64, path, flags as u64])?) else {
                continue;
            };
            let offset = run(Sysno::lseek, &[fd, 0, libc::SEEK_CUR as u64])?;
            run(Sysno::lseek, &[new, offset as u64, libc::SEEK_SET as u64])?;
            let closes_on_exec = run(Sysno::fcntl, &[fd, libc::F_GETFD as u64])? != 0;
            checked(run(Sysno::dup3, &[new, fd, if closes_on_exec { libc::O_CLOEXEC as u64 } else { 0 }])?)?;
            run(Sysno::close, &[new])?;
        }
        Ok(())
    }
}
