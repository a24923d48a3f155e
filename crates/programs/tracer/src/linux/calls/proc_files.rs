//! Makes the calls that look at `/proc` and `/sys` agree with the files that `open` finds there, and lets a process
//! name its own folder by its id.

use std::io;

use super::operands::{Effect, operands};
use super::status::FileStatus;
use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno::*;
use crate::linux::credentials::Ids;
use crate::linux::layout::{MAPPINGS, STACK_TOP};
use crate::linux::machine::{self, Replacement};

/// The folders that lead to the files which a program finds.
const FOLDERS: [&str; 6] =
    ["/proc", "/proc/self", "/sys", "/sys/devices", "/sys/devices/system", "/sys/devices/system/cpu"];

impl LiveProgram {
    /// The text of `/proc/self/status` in a container.
    pub(super) fn describe_status(&self, call: Call) -> io::Result<String> {
        let (id, real) = (self.threads[&call.thread].process, call.tracee.status()?);
        let own = self.file_credentials(call.thread).expect("the program is in a container");
        let is_kept = |line: &&str| ["Name:", "Umask:", "Threads:"].iter().any(|name| line.starts_with(name));
        let mut text: String = real.split_inclusive('\n').filter(is_kept).collect();
        text += &format!(
            "State:\tR (running)\nTgid:\t{id}\nPid:\t{id}\nPPid:\t{}\nTracerPid:\t0\n",
            self.processes[&id].parent
        );
        for (name, Ids { real, effective, saved }) in ["Uid", "Gid"].into_iter().zip(own.ids) {
            text += &format!("{name}:\t{real}\t{effective}\t{saved}\t{effective}\n");
        }
        text += &format!("Groups:\t{}\n", String::from_iter(own.groups.iter().map(|group| format!("{group} "))));
        text.extend(["Size", "HWM", "RSS", "Data"].map(|name| format!("Vm{name}:\t4 kB\n")));
        let sets = [own.inheritable, own.permitted, own.effective, own.bounding, own.ambient];
        text.extend(
            ["Inh", "Prm", "Eff", "Bnd", "Amb"].iter().zip(sets).map(|(name, set)| format!("Cap{name}:\t{set:016x}\n")),
        );
        Ok(text)
    }

    /// The text of `/proc/self/maps`. The kernel's unused stack and vDSO have random addresses, and are left out.
    pub(super) fn describe_mappings(&self, call: Call) -> io::Result<String> {
        let (maps, tree) = (std::fs::read(format!("/proc/{}/maps", call.tracee.0))?, self.overlay.tree());
        let describe = |line: &str| {
            let [range, mode, offset, _, inode, path] = line.splitn(6, ' ').collect::<Vec<_>>()[..] else {
                return None;
            };
            let path = match u64::from_str_radix(range.split_once('-')?.1, 16).ok()? {
                end if end > MAPPINGS.end && path.ends_with(']') => return None,
                STACK_TOP => "[stack]".into(),
                _ => tree.shown(path.trim_start().as_ref()),
            };
            Some(format!("{range} {mode} {offset} 00:00 {} {}\n", u8::from(inode != "0"), path.display()))
        };
        Ok(String::from_utf8_lossy(&maps).lines().filter_map(describe).collect())
    }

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
        let mode = match machine::replacement(&path, &self.identity) {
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
        Ok(Some(match call.name {
            Some(stat | lstat | newfstatat | statx) => {
                FileStatus { device: 2, inode: 1, links: 1, mode, block_size: 1024, ..Default::default() }
                    .respond(call)?
            }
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
