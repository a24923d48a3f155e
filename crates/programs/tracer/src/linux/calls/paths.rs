//! Runs the calls that take paths on the real paths of the overlay, and shows a program none of those.
//!
//! Real paths differ between runs, and a program that hashes one can take another course. A JVM does so for each jar.

use std::ffi::{OsStr, OsString};
use std::io;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};

use super::operands::{Effect, Operand, operands};
use super::status::{reads_status, set_size};
use super::{Call, Response, SUCCESS, failure};
use crate::linux::arch::Sysno::*;
use crate::linux::inject::checked;
use crate::linux::layout::{PAGE_SIZE, SCRATCH};
use crate::linux::overlay::{Caller, Entry, Kind, errno, in_dir, is_virtual};
use crate::linux::sys::tracee::Tracee;
use crate::linux::thread::{INIT_ID, Id};
use crate::linux::{LiveProgram, machine};

/// The room for each of a call's two paths in the scratch page.
const MAX_PATH: u64 = PAGE_SIZE / 2;

/// A path as a program has passed it.
pub struct Passed {
    pub operand: Operand,
    /// Empty if the call concerns the descriptor `operand.directory` itself.
    pub path: PathBuf,
    /// The canonical path at which `path` starts.
    pub base: PathBuf,
}

impl Passed {
    pub fn is_empty(&self) -> bool {
        self.path.as_os_str().is_empty()
    }
}

/// Makes an error of the file system the result of the program's call.
pub fn or_failure(result: io::Result<Response>) -> io::Result<Response> {
    result.or_else(|error| error.raw_os_error().map(failure).ok_or(error))
}

impl Tracee {
    /// The real path of a descriptor, or of the current directory for `AT_FDCWD`.
    pub(super) fn path_of(self, fd: i32) -> io::Result<PathBuf> {
        let name = if fd == libc::AT_FDCWD { "cwd".to_owned() } else { format!("fd/{fd}") };
        std::fs::read_link(format!("/proc/{}/{name}", self.0)).or_else(|_| errno(libc::EBADF))
    }

    fn read_path(self, address: u64) -> io::Result<PathBuf> {
        self.read_string(address).map(|bytes| OsString::from_vec(bytes).into())
    }

    /// Writes a path to slot 0 or 1 of the scratch page, and returns its address.
    pub(in crate::linux) fn write_path(self, slot: u64, path: &Path) -> io::Result<u64> {
        let (address, bytes) = (SCRATCH + slot * MAX_PATH, [path.as_os_str().as_bytes(), &[0]].concat());
        if bytes.len() as u64 > MAX_PATH {
            return errno(libc::ENAMETOOLONG);
        }
        self.write(address, &bytes).map(|()| address)
    }
}

impl LiveProgram {
    pub(super) fn caller(&self, id: Id) -> Caller<'_> {
        let thread = &self.threads[&id];
        Caller {
            tracee: Some(thread.tracee),
            init: self.processes.get(&INIT_ID).map(|process| process.leader),
            executable: self.processes[&thread.process].memory.executable.as_deref(),
            credentials: self.file_credentials(id),
        }
    }

    pub(super) fn read_operand(&self, call: Call, operand: Operand) -> io::Result<Passed> {
        let path = match call.arguments[operand.index] {
            0 => PathBuf::new(),
            address => match call.tracee.read_path(address)? {
                path if path.as_os_str().is_empty() && !operand.may_be_empty => return errno(libc::ENOENT),
                path => path,
            },
        };
        let mut passed = Passed { operand, path, base: "/".into() };
        if passed.path.is_relative() && !passed.is_empty() {
            passed.base = self.canonical(&call.tracee.path_of(operand.directory)?);
        }
        if passed.base.is_absolute() { Ok(passed) } else { errno(libc::ENOTDIR) }
    }

    pub(super) fn resolve(&self, call: Call, passed: &Passed) -> io::Result<Entry> {
        let (mut tree, Passed { operand, path, base }) = (self.overlay.tree(), passed);
        let entry = tree.resolve(self.caller(call.thread), base, path, operand.last_link)?;
        // A link must not lead to a file that the program does not find by its own path.
        if entry.path != *path && machine::is_hidden(&entry.path, &self.identity) {
            return errno(libc::ENOENT);
        }
        Ok(entry)
    }

    /// Reports a path with its links unresolved, so that a linked file counts as one of the working directory.
    pub(in crate::linux) fn report_read(&mut self, path: PathBuf) {
        let real = in_dir(&path, &self.overlay.tree().dir);
        self.report_opened(real.unwrap_or(path), false);
    }

    /// Runs a call on the real paths.
    pub(super) fn use_paths(&mut self, call: Call) -> io::Result<Response> {
        let paths = operands(call).into_iter().map(|operand| self.read_operand(call, operand));
        let paths = paths.collect::<io::Result<Vec<_>>>()?;
        self.use_passed(call, &paths)
    }

    pub(super) fn use_passed(&mut self, call: Call, paths: &[Passed]) -> io::Result<Response> {
        let passed = &paths[0];
        let tests_model =
            self.identity.container().is_some() && matches!(call.name, Some(access | faccessat | faccessat2));
        if passed.operand.effect != Effect::Read && !tests_model {
            return self.change_paths(call, paths);
        }
        if passed.is_empty() && reads_status(call) {
            return self.status_of_descriptor(call, passed.operand.directory);
        } else if passed.is_empty() {
            return Ok(Response::Execute);
        }
        let entry = self.resolve(call, passed)?;
        if call.is_open() {
            if let Some(response) = self.open_replacement(call, passed.operand, &entry.path)? {
                return Ok(response);
            }
            self.overlay.tree().on_read(&entry);
            if let Some(response) = self.open_translation(call, passed.operand, &entry)? {
                return Ok(response);
            }
        }
        self.check_permissions(call, passed, &entry)?;
        if let Some(response) = self.open_named_pipe(call, passed, &entry)? {
            return Ok(response);
        }
        let is_private = self.overlay.is_private(&entry.path);
        // A program may take the size of its buffer for `readlink` from the link's status.
        let mut link_size = None;
        if entry.kind == Kind::Link && reads_status(call) && !is_virtual(&entry.path) {
            link_size = Some(self.overlay.tree().shown_target(&entry.path, &entry.real.read_link()?).as_os_str().len());
        }
        let response = match entry {
            Entry { kind: Kind::Missing, .. } => errno(libc::ENOENT),
            Entry { path, .. } if is_private && call.is(statfs) => self.describe_file_system(call, &path),
            _ if tests_model => Ok(SUCCESS),
            Entry { is_original: false, path, real, .. } if is_private && reads_status(call) => {
                let is_in_memory = self.overlay.tree().is_in_memory(&path);
                self.status_of_copy(call, || real.symlink_metadata(), is_in_memory)
            }
            Entry { real, path, kind, .. } if self.identity.container().is_some() && reads_status(call) => {
                let own = self.caller(call.thread).own_path(&path).unwrap_or_else(|| real.clone());
                self.status_in_container(
                    call,
                    &real,
                    &if kind == Kind::Link { own.symlink_metadata() } else { own.metadata() }?,
                )
            }
            Entry { real, .. } if real.as_os_str() == passed.path.as_os_str() && link_size.is_none() => {
                Ok(Response::Execute)
            }
            entry => self.inject_on(call, &[(passed, entry)]).map(Response::Return),
        }?;
        link_size.map_or(Ok(()), |size| set_size(call, size as u64)).map(|()| response)
    }

    /// Runs a call with the real paths of these entries in place of the passed ones.
    pub(super) fn inject_on(&mut self, mut call: Call, entries: &[(&Passed, Entry)]) -> io::Result<i64> {
        for (slot, (passed, entry)) in (0..).zip(entries) {
            assert!(passed.operand.effect == Effect::Read || !entry.is_original, "an original is only read");
            call.arguments[passed.operand.index] = call.tracee.write_path(slot, &entry.real)?;
            // The rules of O_DIRECT depend on the real file system.
            if (call.is(open) || call.is(openat)) && self.overlay.is_private(&entry.path) {
                call.arguments[passed.operand.index + 1] &= !(libc::O_DIRECT as u64);
            }
        }
        checked(self.inject(call.thread, call.name.expect("only known calls have paths"), &call.arguments)?)
    }

    pub(super) fn read_link(&mut self, mut call: Call) -> io::Result<Response> {
        let passed = self.read_operand(call, operands(call)[0])?;
        if passed.is_empty() {
            return Ok(Response::Execute);
        }
        let (entry, index) = (self.resolve(call, &passed)?, passed.operand.index);
        let executable = self.caller(call.thread).executable_at(&entry.path);
        let (path, buffer, size) = (entry.path.clone(), call.arguments[index + 1], call.int(index + 2).max(0) as usize);
        (call.arguments[index + 1], call.arguments[index + 2]) = (SCRATCH + MAX_PATH, MAX_PATH);
        let length = self.inject_on(call, &[(&passed, entry)])?;
        let target = call.tracee.read_bytes(SCRATCH + MAX_PATH, length as usize)?;
        let target = self.overlay.tree().shown_target(&path, OsStr::from_bytes(&target).as_ref());
        let mut target = executable.unwrap_or(target).into_os_string().into_vec();
        target.truncate(size);
        call.tracee.write(buffer, &target).map(|()| Response::Return(target.len() as i64))
    }

    pub(super) fn current_directory(&mut self, call: Call) -> io::Result<Response> {
        checked(self.inject(call.thread, getcwd, &[SCRATCH, PAGE_SIZE])?)?;
        let canonical = self.canonical(&call.tracee.read_path(SCRATCH)?);
        let mut path = self.overlay.tree().with_alias(canonical).into_os_string().into_vec();
        path.push(0);
        if path.len() as u64 > call.arguments[1] {
            return errno(libc::ERANGE);
        }
        call.tracee.write(call.arguments[0], &path).map(|()| Response::Return(path.len() as i64))
    }
}
