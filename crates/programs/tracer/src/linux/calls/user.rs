//! Shows a program a fixed ordinary user, because servers such as PostgreSQL refuse to run as root.
//!
//! The real user does not change, so the kernel still decides which files the program may open.

use std::io;

use super::{Call, Response, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno::*;
use crate::linux::machine::USER_ID;

/// The id with which a call leaves a user or a group as it is.
const UNCHANGED: i32 = -1;

/// Whether these arguments name no other user or group.
fn keeps_ids(call: Call, mut indexes: std::ops::Range<usize>) -> bool {
    indexes.all(|index| [UNCHANGED, USER_ID as i32].contains(&call.int(index)))
}

impl LiveProgram {
    /// Responds to any call of a program that sees the ordinary user.
    pub(super) fn dispatch_as_user(&mut self, call: Call) -> io::Result<Response> {
        let [_, second, third, _, fifth, _] = call.arguments;
        match call.name {
            Some(chown | lchown | fchown) => self.change_owner(call, 1),
            Some(fchownat) => self.change_owner(call, 2),
            Some(stat | lstat | fstat) => self.show_owner(call, second, std::mem::offset_of!(libc::stat, st_uid)),
            Some(newfstatat) => self.show_owner(call, third, std::mem::offset_of!(libc::stat, st_uid)),
            // The offset of `stx_uid`.
            Some(statx) => self.show_owner(call, fifth, 20),
            _ => self.dispatch(call),
        }
    }

    /// Runs a call of the `stat` family, and makes the user the owner. Root's own files cannot be told from the
    /// system's, so every file has this owner.
    fn show_owner(&mut self, call: Call, buffer: u64, offset: usize) -> io::Result<Response> {
        let response = self.dispatch_now(call)?;
        if matches!(response, Response::Return(0)) {
            call.tracee.write(buffer + offset as u64, [USER_ID.to_le_bytes(); 2].as_flattened())?;
        }
        Ok(response)
    }

    /// Handles a call of the `chown` family, whose user is the argument with this index.
    fn change_owner(&mut self, mut call: Call, index: usize) -> io::Result<Response> {
        if !keeps_ids(call, index..index + 2) {
            return Ok(failure(libc::EPERM));
        }
        call.arguments[index..index + 2].fill(UNCHANGED as u64);
        self.dispatch_now(call)
    }
}
