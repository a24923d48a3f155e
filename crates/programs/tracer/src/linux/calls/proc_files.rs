//! Makes the calls that look at `/proc` and `/sys` agree with the files that `open` finds there, and lets a process
//! name its own folder by its id.

use std::io;

use syscalls::Sysno::*;

use super::operands::{Effect, operands};
use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::machine::{self, Replacement};
use crate::linux::memory::words;
use crate::linux::x86_64::FileStatus;

/// The folders that lead to the files which a program finds.
const FOLDERS: [&str; 6] =
    ["/proc", "/proc/self", "/sys", "/sys/devices", "/sys/devices/system", "/sys/devices/system/cpu"];

impl LiveProgram {
    /// Returns `None` if the call continues as on any other path.
    pub(super) fn use_proc_file(&mut self, mut call: Call) -> io::Result<Option<Response>> {
        let Some(operand) = operands(call).first().copied() else { return Ok(None) };
        let address = call.arguments[operand.index];
        // A shorter path may end its mapping.
        if !call.tracee.read(address).is_ok_and(|start| matches!(&start, b"/pro" | b"/sys")) {
            return Ok(None);
        }
        let path = String::from_utf8_lossy(&call.tracee.read_string(address)?).trim_end_matches('/').to_owned();
        let own = self.thread(call.thread).process.to_string();
        let in_own_folder = path.strip_prefix("/proc/").and_then(|rest| rest.strip_prefix(&own));
        if let Some(rest) = in_own_folder.filter(|rest| rest.starts_with('/'))
            && !matches!(call.name, Some(execve | execveat))
        {
            call.arguments[operand.index] = call.tracee.write_path(0, format!("/proc/self{rest}").as_ref())?;
            return self.dispatch_now(call).map(Some);
        }
        let is_folder = FOLDERS.contains(&&*path) || in_own_folder == Some("");
        let mode = match machine::replacement(&path, false) {
            _ if is_folder => libc::S_IFDIR | 0o555,
            None => return Ok(None),
            // This link leads to other files.
            Some(Replacement::Missing) if path.starts_with("/proc/self/cwd") => return Ok(None),
            Some(Replacement::Missing) if matches!(operand.effect, Effect::Read | Effect::Watch) => {
                return Ok(Some(failure(libc::ENOENT)));
            }
            Some(_) => libc::S_IFREG | 0o444,
        };
        let store = |index: usize, bytes: &[u8]| call.tracee.write(call.arguments[index], bytes).map(|()| SUCCESS);
        let padded = |fields: &[u64], size| words(fields).into_iter().chain([0; 256]).take(size).collect::<Vec<u8>>();
        Ok(Some(match call.name {
            Some(stat | lstat | newfstatat) => {
                let status = FileStatus { device: 2, inode: 1, links: 1, mode, block_size: 1024, ..Default::default() };
                store(operand.index + 1, &status.encode())?
            }
            // The mask and the block size, the attributes, the links, the mode and the inode.
            Some(statx) => store(4, &padded(&[0x7ff | 1024 << 32, 0, 1, u64::from(mode) << 32, 1], 256))?,
            Some(access | faccessat | faccessat2) if operand.effect == Effect::Watch => failure(libc::EACCES),
            Some(access | faccessat | faccessat2) => SUCCESS,
            Some(readlink | readlinkat) if path == "/proc/self" => {
                let target = &own.as_bytes()[..own.len().min(call.int(operand.index + 2).max(0) as usize)];
                store(operand.index + 1, target).map(|_| Response::Return(target.len() as i64))?
            }
            Some(readlink | readlinkat) => failure(libc::EINVAL),
            // A listing would show the real processes and devices.
            Some(open | openat) if is_folder => failure(libc::ENOENT),
            _ => return Ok(None),
        }))
    }
}
