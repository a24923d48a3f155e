//! Runs the calls on a mounted folder: each waits for the [`FileServer`](crate::FileServer), and then runs as any other
//! call does, but on the server's overlay.

use std::io;
use std::path::{Path, PathBuf};

use super::locks::{is_locking, without_waiting};
use super::operands::operands;
use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno::*;
use crate::linux::overlay::Mount;
use crate::linux::thread::Wait;
use crate::{FileRequest, FileResponse};

/// The interval at which a call that waits for the lock requests it again.
const LOCK_INTERVAL_NS: i64 = 1_000_000_000;

/// The descriptor whose file a call without paths uses.
fn descriptor_of(call: Call) -> Option<i32> {
    match call.name? {
        read | readv | write | writev | pwrite64 | pwritev | sendfile | ftruncate | fallocate | fsync | fdatasync
        | fstat | fstatfs | getdents | getdents64 | fchmod | fchown | fsetxattr | flock | fcntl | close => {
            Some(call.int(0))
        }
        mmap if call.int(3) & libc::MAP_ANONYMOUS == 0 => Some(call.int(4)),
        _ => None,
    }
}

/// Whether a locking call releases its lock.
fn is_unlocking(call: Call) -> io::Result<bool> {
    Ok(match call.is(flock) {
        true => call.int(1) & libc::LOCK_UN != 0,
        // `struct flock` begins with the type, as a `short`.
        false => call.tracee.read_words::<1>(call.arguments[2])?[0] as i16 == libc::F_UNLCK as i16,
    })
}

impl LiveProgram {
    /// The canonical path for a real one, which may be in the mounted folder.
    pub(super) fn canonical(&self, real: &Path) -> PathBuf {
        let mounted = self.mount.as_ref().and_then(|it| it.other.tree().strip_storage(real));
        mounted.unwrap_or_else(|| self.overlay.tree().canonical(real))
    }

    /// Handles a call on the mounted folder. Returns `None` for any other call.
    pub(super) fn use_mount(&mut self, call: Call) -> io::Result<Option<Response>> {
        if self.mount.is_none() {
            return Ok(None);
        }
        let mut are_mounted = Vec::new();
        for operand in operands(call) {
            // The call's own handler reports the error.
            let Ok(passed) = self.read_operand(call, operand) else { return Ok(None) };
            are_mounted.push(match passed.is_empty() {
                true => self.is_mounted(call, operand.directory)?,
                false => self.mount().contains(&passed.base.join(&passed.path)),
            });
        }
        if let Some(fd) = descriptor_of(call) {
            are_mounted.push(self.is_mounted(call, fd)?);
        }
        if call.is(copy_file_range) {
            are_mounted.extend([self.is_mounted(call, call.int(0))?, self.is_mounted(call, call.int(2))?]);
        }
        match are_mounted[..] {
            [true] | [true, true] => self.use_server(call).map(Some),
            [true, false] | [false, true] => Ok(Some(failure(libc::EXDEV))),
            _ => Ok(None),
        }
    }

    fn mount(&mut self) -> &mut Mount {
        self.mount.as_mut().expect("the program has a mount")
    }

    fn is_mounted(&mut self, call: Call, fd: i32) -> io::Result<bool> {
        if let Some(known) = self.process_of(call.thread).open_files.get(&fd) {
            return Ok(known.is_some_and(|file| file.is_mounted));
        }
        let Ok(real) = call.tracee.path_of(fd) else { return Ok(false) };
        let is_mounted = self.mount().other.tree().strip_storage(&real).is_some();
        // This saves the next call from reading the link.
        if !is_mounted && fd >= 0 {
            self.open_file(call, fd)?;
        }
        Ok(is_mounted)
    }

    fn use_server(&mut self, call: Call) -> io::Result<Response> {
        let request = match call.name {
            _ if is_locking(call) && is_unlocking(call)? => FileRequest::Unlock,
            _ if is_locking(call) => FileRequest::Lock,
            Some(close) if self.mount().locked == Some(call.int(0)) => FileRequest::Unlock,
            Some(close | fcntl) => return self.run_on_server(call),
            // A sync with a deadline has had its response, and waits for the device.
            Some(fsync | fdatasync) if self.thread(call.thread).attempt.deadline.is_none() => FileRequest::Sync,
            _ => FileRequest::Access,
        };
        let now = self.clock.now();
        let next_try = self.thread(call.thread).attempt.deadline.filter(|at| request == FileRequest::Lock && now < *at);
        if next_try.is_some() {
            return Ok(Response::Wait(Wait::until(next_try)));
        }
        match (self.mount().server.poll(call.thread, request), request) {
            (None, _) => Ok(Response::Wait(Wait { is_for_lock: true, is_uninterruptible: true, ..Wait::default() })),
            (Some(_), FileRequest::Unlock) => {
                self.mount().locked = None;
                if call.is(close) { self.run_on_server(call) } else { Ok(SUCCESS) }
            }
            (Some(FileResponse::Failed), _) => Ok(failure(libc::EIO)),
            (Some(FileResponse::Denied), _) if without_waiting(call).is_none() => Ok(failure(libc::EAGAIN)),
            (Some(FileResponse::Denied), _) => {
                self.thread(call.thread).attempt.deadline = Some(now + LOCK_INTERVAL_NS);
                Ok(Response::Wait(Wait::until(Some(now + LOCK_INTERVAL_NS))))
            }
            (Some(FileResponse::Done), FileRequest::Lock) => {
                self.mount().locked = Some(call.int(0));
                Ok(SUCCESS)
            }
            (Some(FileResponse::Done), _) => self.run_on_server(call),
        }
    }

    fn run_on_server(&mut self, call: Call) -> io::Result<Response> {
        self.swap_overlays();
        let response = self.dispatch_for_user(call);
        // A server of NFS makes each change of a folder durable before it responds.
        self.disk().commit();
        self.swap_overlays();
        response
    }

    fn swap_overlays(&mut self) {
        let mounted = self.mount.as_mut().expect("the program has a mount");
        std::mem::swap(&mut self.overlay, &mut mounted.other);
        mounted.is_entered = !mounted.is_entered;
    }

    /// The mount, during a call on its folder.
    pub(super) fn entered_mount(&self) -> Option<&Mount> {
        self.mount.as_ref().filter(|it| it.is_entered)
    }
}
