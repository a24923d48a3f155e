//! Handles the calls that read or set the simulated ids and capabilities.

use std::io;

use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno::*;
use crate::linux::credentials::{Capability, Credentials, IdKind, LAST_CAPABILITY};
use crate::linux::thread::Id;

/// The versions of `capget` and `capset`. The first has 32 capabilities, and the others 64.
const VERSIONS: [i32; 3] = [0x1998_0330, 0x2007_1026, 0x2008_0522];
/// `NGROUPS_MAX`.
const MAX_GROUPS: i32 = 65_536;

fn permit(is_permitted: bool) -> Response {
    if is_permitted { SUCCESS } else { failure(libc::EPERM) }
}

fn encode(numbers: &[u32]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
}

impl Call {
    /// The id of a user or a group in an argument. `None` leaves an id as it is.
    pub(super) fn id(self, index: usize) -> Option<u32> {
        Some(self.int(index) as u32).filter(|id| *id != u32::MAX)
    }

    fn read_numbers(self, index: usize, count: usize) -> io::Result<Vec<u32>> {
        let bytes = self.tracee.read_bytes(self.arguments[index], 4 * count)?;
        Ok(bytes.as_chunks().0.iter().copied().map(u32::from_le_bytes).collect())
    }
}

impl LiveProgram {
    /// The user and the group that a thread sees as its own.
    pub(super) fn shown_ids(&self, thread: Id) -> [u32; 2] {
        let real = || [rustix::process::geteuid().as_raw(), rustix::process::getegid().as_raw()];
        self.threads[&thread].credentials.as_ref().map_or_else(real, Credentials::effective_ids)
    }

    /// A program that sees the real user cannot set any id.
    pub(super) fn use_ids(&mut self, call: Call) -> io::Result<Response> {
        let Some(own) = &mut self.thread(call.thread).credentials else { return Ok(self.unknown(call)) };
        let name = call.name.expect("the call is known");
        let is_user = matches!(name, getuid | geteuid | getresuid | setuid | setreuid | setresuid | setfsuid);
        let kind = if is_user { IdKind::User } else { IdKind::Group };
        let (ids, [first, second, third]) = (own.ids[kind as usize], [0, 1, 2].map(|index| call.id(index)));
        Ok(match name {
            getuid | getgid => Response::Return(ids.real.into()),
            geteuid | getegid | setfsuid | setfsgid => Response::Return(ids.effective.into()),
            getresuid | getresgid => {
                ids.all()
                    .iter()
                    .zip(call.arguments)
                    .try_for_each(|(id, to)| call.tracee.write(to, &id.to_le_bytes()))?;
                SUCCESS
            }
            setuid | setgid if own.may_set_any(kind) => permit(own.set_ids(kind, [first; 3])),
            setuid | setgid => permit(own.set_ids(kind, [None, first, None])),
            setreuid | setregid => {
                let is_saved = first.is_some() || second.is_some_and(|id| id != ids.real);
                permit(own.set_ids(kind, [first, second, is_saved.then(|| second.unwrap_or(ids.effective))]))
            }
            setresuid | setresgid => permit(own.set_ids(kind, [first, second, third])),
            getgroups if call.int(0) == 0 => Response::Return(own.groups.len() as i64),
            getgroups if call.int(0) < own.groups.len() as i32 => failure(libc::EINVAL),
            getgroups => {
                call.tracee.write(call.arguments[1], &encode(&own.groups))?;
                Response::Return(own.groups.len() as i64)
            }
            setgroups if !own.may_set_any(kind) => permit(false),
            setgroups if !(0..=MAX_GROUPS).contains(&call.int(0)) => failure(libc::EINVAL),
            setgroups => {
                own.groups = call.read_numbers(1, call.int(0) as usize)?;
                own.groups.sort_unstable();
                SUCCESS
            }
            _ => use_capabilities(own, call)?,
        })
    }
}

/// Handles `capget` and `capset`, whose data is the lower halves of three sets and then the upper ones.
fn use_capabilities(own: &mut Credentials, call: Call) -> io::Result<Response> {
    let version = call.tracee.read_int(call.arguments[0])?;
    if !VERSIONS.contains(&version) || call.arguments[1] == 0 {
        // The kernel only reports its version, or an error.
        return Ok(Response::Execute);
    }
    let count = if version == VERSIONS[0] { 3 } else { 6 };
    if call.is(capget) {
        let halves =
            [0, 32].map(|shift| [own.effective, own.permitted, own.inheritable].map(|set| (set >> shift) as u32));
        return call.tracee.write(call.arguments[1], &encode(&halves.as_flattened()[..count])).map(|()| SUCCESS);
    }
    let halves = call.read_numbers(1, count)?;
    let half = |index: usize| u64::from(halves.get(index).copied().unwrap_or(0));
    Ok(permit(own.set_capabilities(std::array::from_fn(|index| half(index) | half(index + 3) << 32))))
}

/// Handles `prctl`. Returns `None` for an option that does not concern credentials.
pub fn use_option(own: &mut Credentials, call: Call) -> Option<Response> {
    let (option, value) = (call.int(0), call.int(1));
    let number = call.arguments[if option == libc::PR_CAP_AMBIENT { 2 } else { 1 }];
    let (bit, flag) = (1_u64.wrapping_shl(number as u32), |is_set: bool| Some(Response::Return(is_set.into())));
    match (option, value) {
        (libc::PR_CAPBSET_READ | libc::PR_CAPBSET_DROP | libc::PR_CAP_AMBIENT, _) if number > LAST_CAPABILITY => {
            return Some(failure(libc::EINVAL));
        }
        (libc::PR_GET_KEEPCAPS, _) => return flag(own.keeps_capabilities),
        (libc::PR_GET_NO_NEW_PRIVS, _) => return flag(own.has_no_new_privileges),
        (libc::PR_CAPBSET_READ, _) => return flag(own.bounding & bit != 0),
        (libc::PR_CAP_AMBIENT, libc::PR_CAP_AMBIENT_IS_SET) => return flag(own.ambient & bit != 0),
        (libc::PR_SET_KEEPCAPS, _) => own.keeps_capabilities = value != 0,
        (libc::PR_SET_NO_NEW_PRIVS, _) => own.has_no_new_privileges = true,
        (libc::PR_CAPBSET_DROP, _) if own.has(Capability::Setpcap) => own.bounding &= !bit,
        (libc::PR_CAP_AMBIENT, libc::PR_CAP_AMBIENT_RAISE) if own.permitted & own.inheritable & bit != 0 => {
            own.ambient |= bit
        }
        (libc::PR_CAP_AMBIENT, libc::PR_CAP_AMBIENT_LOWER) => own.ambient &= !bit,
        (libc::PR_CAP_AMBIENT, libc::PR_CAP_AMBIENT_CLEAR_ALL) => own.ambient = 0,
        (libc::PR_CAPBSET_DROP | libc::PR_CAP_AMBIENT | libc::PR_SET_SECUREBITS, _) => return Some(permit(false)),
        _ => return None,
    }
    Some(SUCCESS)
}
