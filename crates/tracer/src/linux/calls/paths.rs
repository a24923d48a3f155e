//! Shows the working directory to a program as [`WORKING_DIRECTORY`].
//!
//! The real path differs between runs, and a program that hashes it can take another course. A JVM does so with the path of each jar.

use std::io;
use std::os::unix::ffi::OsStrExt;

use syscalls::Sysno::{self, *};

use super::{Call, Response, failure};
use crate::WORKING_DIRECTORY;
use crate::linux::Program;
use crate::linux::layout::{PAGE_SIZE, SCRATCH};

/// The room for each of a call's two paths in the scratch page.
const MAX_PATH: u64 = PAGE_SIZE / 2;

/// The indexes of the arguments that are paths. Empty for a call without any, and for those of `execve`.
pub fn path_arguments(name: Sysno) -> &'static [usize] {
    match name {
        open | creat | stat | lstat | statfs | access | readlink | chdir | truncate | mkdir | rmdir | unlink
        | chmod | chown | lchown | utime | utimes | getxattr | lgetxattr | listxattr | llistxattr | setxattr
        | lsetxattr => &[0],
        openat | newfstatat | statx | faccessat | faccessat2 | readlinkat | mkdirat | unlinkat | fchmodat
        | fchownat | utimensat | inotify_add_watch => &[1],
        rename | link | symlink => &[0, 1],
        symlinkat => &[0, 2],
        renameat | renameat2 | linkat => &[1, 3],
        _ => &[],
    }
}

/// Replaces the directory `from` at the start of `path` by `to`. Returns `None` if the path is elsewhere.
fn replace_directory(path: &[u8], from: &[u8], to: &[u8]) -> Option<Vec<u8>> {
    let rest = path.strip_prefix(from).filter(|rest| matches!(rest.first(), None | Some(b'/')))?;
    Some([to, rest].concat())
}

impl Program {
    /// The real path for one that the program uses, if they differ.
    pub(super) fn real_path(&self, path: &[u8]) -> Option<Vec<u8>> {
        replace_directory(path, WORKING_DIRECTORY.as_bytes(), self.directory.as_os_str().as_bytes())
    }

    fn shown_path(&self, path: &[u8]) -> Vec<u8> {
        replace_directory(path, self.directory.as_os_str().as_bytes(), WORKING_DIRECTORY.as_bytes())
            .unwrap_or_else(|| path.to_vec())
    }

    /// The call's arguments, with those at `indexes` pointing to real paths. Fails with `EFAULT` if a path is too long.
    pub(super) fn real_arguments(&self, call: Call, indexes: &[usize]) -> io::Result<[u64; 6]> {
        let mut arguments = call.arguments;
        for (slot, index) in (0..).zip(indexes).filter(|(_, index)| call.arguments[**index] != 0) {
            let Some(mut path) = self.real_path(&call.tracee.read_string(arguments[*index])?) else { continue };
            path.push(0);
            if path.len() as u64 > MAX_PATH {
                return Err(io::Error::from_raw_os_error(libc::EFAULT));
            }
            arguments[*index] = SCRATCH + slot * MAX_PATH;
            call.tracee.write(arguments[*index], &path)?;
        }
        Ok(arguments)
    }

    /// Runs a call on the real paths.
    pub(super) fn use_paths(&mut self, call: Call) -> io::Result<Response> {
        let name = call.name.expect("only known calls have paths");
        match self.real_arguments(call, path_arguments(name))? {
            arguments if arguments == call.arguments => Ok(Response::Execute),
            arguments => self.inject(call.thread, name, &arguments).map(Response::Return),
        }
    }

    pub(super) fn read_link(&mut self, call: Call) -> io::Result<Response> {
        let (name, index) = if call.is(readlink) { (readlink, 0) } else { (readlinkat, 1) };
        let (buffer, size) = (call.arguments[index + 1], call.int(index + 2).max(0) as usize);
        let mut arguments = self.real_arguments(call, &[index])?;
        (arguments[index + 1], arguments[index + 2]) = (SCRATCH + MAX_PATH, MAX_PATH);
        let length = self.inject(call.thread, name, &arguments)?;
        if length < 0 {
            return Ok(Response::Return(length));
        }
        let mut target = self.shown_path(&call.tracee.read_bytes(SCRATCH + MAX_PATH, length as usize)?);
        target.truncate(size);
        call.tracee.write(buffer, &target).map(|()| Response::Return(target.len() as i64))
    }

    pub(super) fn current_directory(&mut self, call: Call) -> io::Result<Response> {
        let length = self.inject(call.thread, getcwd, &[SCRATCH, PAGE_SIZE])?;
        if length < 0 {
            return Ok(Response::Return(length));
        }
        let mut path = self.shown_path(&call.tracee.read_string(SCRATCH)?);
        path.push(0);
        if path.len() as u64 > call.arguments[1] {
            return Ok(failure(libc::ERANGE));
        }
        call.tracee.write(call.arguments[0], &path).map(|()| Response::Return(path.len() as i64))
    }
}
