//! Simulates process groups and sessions. In the kernel all processes stay in one group, so that they can be killed
//! together.

use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::thread::{INIT_ID, Id};

impl LiveProgram {
    pub(super) fn use_group(&mut self, call: Call) -> Response {
        let caller = self.thread(call.thread).process;
        let names_process = !call.is(Sysno::getpgrp) && !call.is(Sysno::setsid) && call.int(0) != 0;
        let id = if names_process { call.int(0) } else { caller };
        let Some(process) = self.processes.get(&id) else { return failure(libc::ESRCH) };
        let (group, session) = match call.name {
            Some(Sysno::getsid) => return Response::Return(process.session.into()),
            // The first process leads the first session, but a script that starts it on Linux would lead that instead.
            Some(Sysno::setsid) if id != self.first_id() && self.members_of(id).next().is_some() => {
                return failure(libc::EPERM);
            }
            Some(Sysno::setsid) => (id, id),
            Some(Sysno::setpgid) => (if call.int(1) == 0 { id } else { call.int(1) }, self.processes[&caller].session),
            _ => return Response::Return(process.group.into()),
        };
        if call.is(Sysno::setpgid) {
            let is_in_session = |member| self.processes[&member].session == session;
            if group < 0 {
                return failure(libc::EINVAL);
            } else if id != caller && process.parent != caller {
                return failure(libc::ESRCH);
            } else if process.session != session
                || id == session && id != self.first_id()
                || group != id && !self.members_of(group).any(is_in_session)
            {
                return failure(libc::EPERM);
            }
        }
        let process = self.processes.get_mut(&id).expect("the process was found");
        (process.group, process.session) = (group, session);
        if call.is(Sysno::setsid) { Response::Return(id.into()) } else { SUCCESS }
    }

    fn members_of(&self, group: Id) -> impl Iterator<Item = Id> {
        self.processes.iter().filter(move |(_, process)| process.group == group).map(|(id, _)| *id)
    }

    /// The processes that the first argument of `kill` or `wait4` selects: one, a group, or with -1 all others.
    pub(super) fn select_processes(&self, caller: Id, target: i32) -> Vec<Id> {
        match target {
            1.. => self.processes.get_key_value(&target).map(|(id, _)| *id).into_iter().collect(),
            0 => self.members_of(self.processes[&caller].group).collect(),
            -1 => self.processes.keys().copied().filter(|id| ![caller, INIT_ID].contains(id)).collect(),
            _ => self.members_of(target.wrapping_neg()).collect(),
        }
    }
}
