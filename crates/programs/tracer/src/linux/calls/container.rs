//! Applies the modes and owners of a container's files. The kernel permits everything, since all real files are the real user's.

use std::fs::Metadata;
use std::io;
use std::path::PathBuf;

use super::credentials::use_option;
use super::durability::descriptor_path;
use super::operands::{Effect, operands};
use super::paths::{Passed, or_failure};
use super::{Call, Response, SUCCESS, failure};
use crate::Attributes;
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno::*;
use crate::linux::credentials::{Capability, Credentials};
use crate::linux::overlay::{Entry, Kind, REAL_MODE, errno};
use crate::linux::thread::Id;

/// The attributes after `chmod`. `None` if it is not permitted.
fn with_mode(own: &Credentials, old: Attributes, mode: u32) -> Option<Attributes> {
    let keeps_setgid = own.is_in_group(old.owner[1]) || own.has(Capability::Fowner);
    own.may_act_as_owner(old)
        .then(|| Attributes::new(if keeps_setgid { mode } else { mode & !libc::S_ISGID }, old.owner))
}

/// The attributes after `chown`. `None` if it is not permitted.
fn with_owner(own: &Credentials, old: Attributes, is_folder: bool, wanted: [Option<u32>; 2]) -> Option<Attributes> {
    let [user, group] = [0, 1].map(|index| wanted[index].unwrap_or(old.owner[index]));
    let is_own_group =
        [user, old.owner[0]] == [own.effective_ids()[0]; 2] && (group == old.owner[1] || own.is_in_group(group));
    let mode = if is_folder { old.mode } else { old.mode & !(libc::S_ISUID | libc::S_ISGID) };
    (own.has(Capability::Chown) || is_own_group || wanted == [None; 2]).then(|| Attributes::new(mode, [user, group]))
}

/// The permissions that a call needs on the existing file of an operand.
fn wanted_access(call: Call, passed: &Passed) -> i32 {
    let flags = call.int(passed.operand.index + 1);
    match call.name {
        Some(open | openat) if flags & libc::O_PATH != 0 => 0,
        Some(open | openat) => match flags & (libc::O_ACCMODE | libc::O_TRUNC) {
            libc::O_RDONLY => libc::R_OK,
            mode if mode & libc::O_ACCMODE == libc::O_WRONLY => libc::W_OK,
            _ => libc::R_OK | libc::W_OK,
        },
        Some(access | faccessat | faccessat2) => flags,
        Some(creat | truncate) => libc::W_OK,
        Some(chdir) => libc::X_OK,
        _ => 0,
    }
}

impl LiveProgram {
    /// The credentials by which a thread's access to files is decided. `None` outside a container.
    pub(in crate::linux) fn file_credentials(&self, thread: Id) -> Option<&Credentials> {
        self.identity.container().and_then(|_| self.threads[&thread].credentials.as_ref())
    }

    /// Responds to any call of a program in a container.
    pub(super) fn dispatch_in_container(&mut self, call: Call) -> io::Result<Response> {
        match call.name {
            Some(chmod | fchmod | chown | lchown | fchown) => or_failure(self.set_attributes(call, 1)),
            Some(fchmodat | fchownat) => or_failure(self.set_attributes(call, 2)),
            // An access control list would change the real mode. Tools use `chmod` after this error.
            Some(setxattr | lsetxattr | fsetxattr | getxattr | lgetxattr) => Ok(failure(libc::EOPNOTSUPP)),
            Some(prctl) => match self.thread(call.thread).credentials.as_mut().and_then(|own| use_option(own, call)) {
                Some(response) => Ok(response),
                None => self.dispatch(call),
            },
            _ => self.dispatch(call),
        }
    }

    /// The real path and the status of the file that a call names by a path or a descriptor.
    fn find_operand(&self, call: Call) -> io::Result<(PathBuf, Metadata)> {
        let passed = operands(call).first().map(|operand| self.read_operand(call, *operand)).transpose()?;
        let Some(passed) = passed.filter(|passed| !passed.is_empty()) else {
            return Ok((call.tracee.path_of(call.int(0))?, descriptor_path(call, call.int(0)).metadata()?));
        };
        let real = self.resolve(call, &passed)?.real;
        self.caller(call.thread).own_path(&real).unwrap_or_else(|| real.clone()).symlink_metadata().map(|it| (real, it))
    }

    /// Handles a call of the `chmod` or `chown` family, whose values begin at the argument with this index.
    fn set_attributes(&mut self, mut call: Call, index: usize) -> io::Result<Response> {
        let (real, status) = self.find_operand(call)?;
        // Entry scripts pass their standard output to another user, who may write to it anyway.
        let Some(old) = self.overlay.tree().attributes(&real, &status) else { return Ok(SUCCESS) };
        let own = self.file_credentials(call.thread).expect("the program is in a container");
        let new = if matches!(call.name, Some(chmod | fchmod | fchmodat)) {
            with_mode(own, old, std::mem::replace(&mut call.arguments[index], REAL_MODE.into()) as u32)
        } else {
            let wanted = [call.id(index), call.id(index + 1)];
            call.arguments[index..index + 2].fill(u32::MAX.into());
            with_owner(own, old, status.is_dir(), wanted)
        };
        match new {
            None => errno(libc::EPERM),
            // Entry scripts do this to all their data at each start, which must not copy it.
            Some(new) if new == old => Ok(SUCCESS),
            Some(new) => {
                let response = self.dispatch_now(call)?;
                if matches!(response, Response::Return(0)) {
                    let (_, copy) = self.find_operand(call)?;
                    self.disk().set_attributes(&copy, new);
                }
                Ok(response)
            }
        }
    }

    /// Returns the error of a call that lacks a permission for one of its paths.
    pub(super) fn check_permissions(&self, call: Call, passed: &Passed, entry: &Entry) -> io::Result<()> {
        let (Some(own), tree) = (self.file_credentials(call.thread), self.overlay.tree()) else { return Ok(()) };
        let may_create = call.is(creat) || call.is_open() && call.has_flag(passed.operand.index + 1, libc::O_CREAT);
        match (passed.operand.effect, entry.kind) {
            (Effect::Remove, Kind::Missing) if operands(call).len() == 1 => Ok(()),
            (Effect::Create | Effect::Move | Effect::Remove, _) => tree.check_name_change(own, entry),
            (_, Kind::Missing) if may_create => tree.check_name_change(own, entry),
            (_, Kind::Missing) => Ok(()),
            _ if matches!(call.name, Some(utime | utimes | utimensat)) => match tree.attributes_at(&entry.real) {
                Some((file, _)) if own.may_act_as_owner(file) => Ok(()),
                _ if call.arguments[passed.operand.index + 1] == 0 => tree.check_access(own, &entry.real, libc::W_OK),
                _ => errno(libc::EPERM),
            },
            _ => tree.check_access(own, &entry.real, wanted_access(call, passed)),
        }
    }
}
