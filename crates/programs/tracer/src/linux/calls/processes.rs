//! Follows the creation and the end of threads and processes.

use std::io;

use super::futex::Scope;
use super::operands::operands;
use super::{Call, Response, SUCCESS, failure};
use crate::Exit;
use crate::linux::LiveProgram;
use crate::linux::arch::{Sysno, clone_arguments};
use crate::linux::executable::Executable;
use crate::linux::inject::unexpected;
use crate::linux::sys::wait::Stop;
use crate::linux::thread::{INIT_ID, Id, Process, State, Thread, Wait};

impl LiveProgram {
    pub(super) fn create_thread(&mut self, call: Call) -> io::Result<Response> {
        let [flags, parent_id_address, child_id_address] = clone_arguments(call.arguments);
        let has = |flag: i32| call.is(Sysno::clone) && flags & flag as u64 != 0;
        if has(libc::CLONE_UNTRACED) {
            return Ok(failure(libc::EPERM));
        }
        if !has(libc::CLONE_THREAD) {
            self.restore_getpid(call)?;
        }
        self.thread(call.thread).store_registers()?;
        call.tracee.resume_until_return()?;
        let is_vfork = match self.wait(call.thread)? {
            Stop::Created { is_vfork } => is_vfork,
            // The call failed, or the kernel restarts it after a signal.
            Stop::CallReturned => return Ok(Response::Handled),
            other => return Err(unexpected(other)),
        };

        let (tracee, id, parent) = (call.tracee.created()?, self.next_id, self.thread(call.thread).process);
        self.next_id += 1;
        self.group.wait(tracee, false)?;
        let mut child = Thread::new(tracee, if has(libc::CLONE_THREAD) { parent } else { id })?;
        child.credentials = self.thread(call.thread).credentials.clone();
        // The kernel has stored the real id.
        if has(libc::CLONE_PARENT_SETTID) {
            call.tracee.write(parent_id_address, &id.to_le_bytes())?;
        }
        if has(libc::CLONE_CHILD_SETTID) {
            tracee.write(child_id_address, &id.to_le_bytes())?;
        }
        if has(libc::CLONE_CHILD_CLEARTID) {
            child.exit_futex = child_id_address;
        }
        self.threads.insert(id, child);
        if !has(libc::CLONE_THREAD) {
            self.processes.insert(id, self.processes[&parent].fork(tracee, parent));
            self.inherit_signal_descriptors(parent, id)?;
        }
        if is_vfork {
            self.thread(call.thread).state = State::InVfork(id);
        } else {
            self.return_from_clone(call.thread, id)?;
        }
        Ok(Response::Handled)
    }

    fn return_from_clone(&mut self, parent: Id, child: Id) -> io::Result<()> {
        let tracee = self.thread(parent).tracee;
        tracee.resume_until_return()?;
        match self.wait(parent)? {
            // The thread keeps its registers from the start of the call, because arm64 shows a false x7 at this stop.
            Stop::CallReturned => {}
            other => return Err(unexpected(other)),
        }
        self.thread(parent).complete(child.into());
        Ok(())
    }

    /// The thread that sleeps in `vfork` for this process.
    pub(in crate::linux) fn vfork_parent(&self, process: Id) -> Option<Id> {
        let parent =
            self.threads.iter().find(|(_, thread)| matches!(thread.state, State::InVfork(child) if child == process));
        parent.map(|(id, _)| *id)
    }

    fn release_vfork_parent(&mut self, process: Id) -> io::Result<()> {
        self.vfork_parent(process).map_or(Ok(()), |parent| self.return_from_clone(parent, process))
    }

    pub(super) fn execute(&mut self, call: Call) -> io::Result<Response> {
        // The kernel would give the thread another id during the call.
        if self.thread(call.thread).process != call.thread {
            return Ok(self.unsupported("execve in a thread other than the first".to_owned()));
        }
        let mut passed = self.read_operand(call, operands(call)[0])?;
        match self.identity.container() {
            _ if !passed.is_empty() => {}
            Some(_) => passed.path = format!("/dev/fd/{}", passed.operand.directory).into(),
            None => return Ok(Response::Execute),
        }
        let (absolute, mut tree) = (passed.base.join(&passed.path), self.overlay.tree());
        let path = if passed.operand.directory == libc::AT_FDCWD { &passed.path } else { &absolute };
        let current = tree.canonical(&call.tracee.path_of(libc::AT_FDCWD)?);
        let executable = Executable::find(&mut tree, self.caller(call.thread), &current, path)?;
        drop(tree);
        self.report_read(absolute);
        // A successful call does not return, so it cannot be injected.
        let (address, thread) = (call.tracee.write_path(0, &executable.real)?, self.thread(call.thread));
        let mut arguments = thread.registers.arguments();
        arguments[passed.operand.index] = address;
        thread.registers.set_call(call.number, arguments);
        (thread.attempt.executable, thread.has_new_registers) = (Some(executable), true);
        Ok(Response::Execute)
    }

    /// Handles [`Stop::Executed`]. The kernel has ended the other threads, and closed some descriptors.
    pub(in crate::linux) fn on_executed(&mut self, id: Id) -> io::Result<()> {
        self.reap_threads(id, Some(id))?;
        self.forget_descriptors(id, |_| true);
        self.process_of(id).signal_timers.clear();
        self.load(id)?;
        self.release_vfork_parent(id)
    }

    pub(super) fn exit(&mut self, call: Call) -> io::Result<Response> {
        let Thread { process, exit_futex, .. } = *self.thread(call.thread);
        let is_last = self.threads.values().filter(|thread| thread.process == process).count() == 1;
        self.thread(call.thread).store_registers()?;
        if call.is(Sysno::exit_group) || is_last {
            self.release_robust_futexes_of_process(process);
            call.tracee.resume(0)?;
            return self.reap_process(process, None).map(|()| Response::Handled);
        }
        self.release_robust_futexes(call.thread);
        if call.thread == process {
            // The first thread stays a zombie until the process ends, so there is no end to wait for. It is left stopped.
            let _ = call.tracee.write_optional(exit_futex, &[0; 4]);
        } else {
            call.tracee.resume(0)?;
            self.wait(call.thread)?;
        }
        self.threads.remove(&call.thread);
        // The kernel's own wake does not reach the waiters, which are in the tracer.
        self.futex_wake(Scope { process, is_shared: false }, exit_futex, u32::MAX, usize::MAX);
        Ok(Response::Handled)
    }

    /// Handles the end of a running thread by a signal, which ends its whole process.
    pub(in crate::linux) fn on_thread_killed(&mut self, id: Id, exit: Exit) -> io::Result<()> {
        let process = self.threads.remove(&id).expect("the thread was running").process;
        self.reap_process(process, (id == process).then_some(exit))
    }

    /// Waits for the end of a process that has exited or been killed. `exit` is given if its first thread has been reaped.
    pub(super) fn reap_process(&mut self, id: Id, exit: Option<Exit>) -> io::Result<()> {
        let Process { leader, parent, .. } = self.processes[&id];
        self.reap_threads(id, Some(id))?;
        if self.threads.remove(&id).is_none() && exit.is_none() {
            // A first thread that was left stopped in `exit` may have to finish that call.
            let _ = leader.resume(0);
        }
        let exit = match exit.map_or_else(|| self.group.wait(leader, true), |exit| Ok(Stop::Ended(exit)))? {
            Stop::Ended(exit) => exit,
            other => return Err(unexpected(other)),
        };
        self.close_files(id, |_| true);
        self.processes.get_mut(&id).expect("the process was alive").end(exit);
        self.processes.values_mut().filter(|child| child.parent == id).for_each(|child| child.parent = INIT_ID);
        if self.first_id() != INIT_ID {
            // The machine's `init` waits for its children at once.
            self.processes.retain(|_, process| process.parent != INIT_ID || process.exit.is_none());
        } else if parent != INIT_ID && self.processes.values().any(|it| it.parent == INIT_ID && it.exit.is_some()) {
            self.check_signals(INIT_ID)?;
        }
        self.network.expect_close();
        self.retry_locks();
        if id == self.first_id() {
            self.exit = Some(exit);
        }
        self.release_vfork_parent(id)?;
        // The kernel has sent SIGCHLD, and a thread may be in `wait4`.
        self.check_signals(parent)
    }

    /// Waits for the end of a process's threads, except `spared`.
    fn reap_threads(&mut self, process: Id, spared: Option<Id>) -> io::Result<()> {
        let mut ending = Vec::new();
        self.threads.retain(|id, thread| {
            let is_ending = thread.process == process && Some(*id) != spared;
            ending.extend(is_ending.then_some(thread.tracee));
            !is_ending
        });
        ending.into_iter().try_for_each(|tracee| self.group.wait(tracee, false).map(drop))
    }

    pub(super) fn wait_for_child(&mut self, call: Call) -> io::Result<Response> {
        let is_wait4 = call.is(Sysno::wait4);
        let options = call.int(if is_wait4 { 2 } else { 3 });
        let target = match call.int(0) as libc::idtype_t {
            _ if is_wait4 => call.int(0),
            libc::P_PID => call.int(1),
            libc::P_PGID => call.int(1).wrapping_neg(),
            _ => -1,
        };
        let parent = self.thread(call.thread).process;
        let selected = self.select_processes(parent, target);
        let is_wanted = |(id, child): &(&Id, &Process)| child.parent == parent && selected.contains(id);
        let children = || self.processes.iter().filter(is_wanted);
        let Some((id, leader, exit)) = children().find_map(|(id, child)| Some((*id, child.leader, child.exit?))) else {
            return Ok(match children().next() {
                None => failure(libc::ECHILD),
                Some(_) if options & libc::WNOHANG == 0 => Response::Wait(Wait::default()),
                Some(_) if is_wait4 => Response::Nothing(0),
                Some(_) => call.tracee.write_optional(call.arguments[2], &[0; 28]).map(|()| Response::Nothing(0))?,
            });
        };
        if options & libc::WNOWAIT == 0 {
            self.processes.remove(&id);
            self.inject(call.thread, Sysno::wait4, &[leader.0 as u64, 0, (libc::WNOHANG | libc::__WALL) as u64])?;
        }
        let (status, code, value) = match exit {
            Exit::Status(status) => (status << 8, libc::CLD_EXITED, status),
            Exit::Signal(signal) => (signal, libc::CLD_KILLED, signal),
        };
        call.tracee.write_optional(call.arguments[if is_wait4 { 3 } else { 4 }], &[0; size_of::<libc::rusage>()])?;
        if is_wait4 {
            return call
                .tracee
                .write_optional(call.arguments[1], &status.to_le_bytes())
                .map(|()| Response::Return(id.into()));
        }
        // The start of a `siginfo_t`: the signal, an error, the code, padding, the process, its user and its status.
        let info = [libc::SIGCHLD, 0, code, 0, id, 0, value].map(i32::to_le_bytes);
        call.tracee.write_optional(call.arguments[2], info.as_flattened()).map(|()| SUCCESS)
    }
}
