//! Stores the owner of a descriptor (`F_SETOWN`). The kernel would take its simulated id for a real one, so no owner gets SIGIO.

use std::io;

use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;

const F_SETOWN_EX: i32 = 15;
const F_GETOWN_EX: i32 = 16;
/// The types of an owner in `struct f_owner_ex`.
const F_OWNER_PID: i32 = 1;
const F_OWNER_PGRP: i32 = 2;
/// The requests of `ioctl` that do the same on a socket.
const FIOSETOWN: i32 = 0x8901;
const SIOCSPGRP: i32 = 0x8902;
const FIOGETOWN: i32 = 0x8903;
const SIOCGPGRP: i32 = 0x8904;

impl LiveProgram {
    /// Returns `None` for any other request of `fcntl` or `ioctl`.
    pub(super) fn use_owner(&mut self, call: Call) -> io::Result<Option<Response>> {
        let (tracee, fd, address) = (call.tracee, call.int(0), call.arguments[2]);
        let owner = self.process_of(call.thread).owners.get(&fd).copied().unwrap_or(0);
        let store = |fields: &[i32]| {
            tracee.write(address, &fields.iter().flat_map(|it| it.to_le_bytes()).collect::<Vec<u8>>()).map(|()| SUCCESS)
        };
        Ok(Some(match (call.is(Sysno::fcntl), call.int(1)) {
            (true, libc::F_SETOWN) => self.set_owner(call, call.int(2))?,
            (true, F_SETOWN_EX) => {
                let (kind, id) = (tracee.read_int(address)?, tracee.read_int(address.wrapping_add(4))?);
                self.set_owner(call, if kind == F_OWNER_PGRP { id.wrapping_neg() } else { id })?
            }
            (false, FIOSETOWN | SIOCSPGRP) => self.set_owner(call, tracee.read_int(address)?)?,
            (true, libc::F_GETOWN) => Response::Return(owner.into()),
            (true, F_GETOWN_EX) => store(&[if owner < 0 { F_OWNER_PGRP } else { F_OWNER_PID }, owner.abs()])?,
            (false, FIOGETOWN | SIOCGPGRP) => store(&[owner])?,
            _ => return Ok(None),
        }))
    }

    fn set_owner(&mut self, call: Call, owner: i32) -> io::Result<Response> {
        if self.descriptor(call.thread, call.int(0))?.is_none() {
            return Ok(failure(libc::EBADF));
        }
        let is_group = self.processes.values().any(|process| process.group == owner.wrapping_neg());
        if owner != 0 && !is_group && !self.threads.contains_key(&owner) {
            return Ok(failure(libc::ESRCH));
        }
        self.process_of(call.thread).owners.insert(call.int(0), owner);
        Ok(SUCCESS)
    }
}
