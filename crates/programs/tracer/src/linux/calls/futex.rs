//! Simulates futexes, on which all locks and condition variables wait.

use std::io;

use super::{Call, Response, failure};
use crate::linux::LiveProgram;
use crate::linux::layout::PAGE_SIZE;
use crate::linux::memory::Fraction;
use crate::linux::thread::{FutexWait, Id, State, Wait};

const ANY_WAITER: u32 = u32::MAX;

/// The waiters that an operation can reach: those of one process, and for a shared futex those that share its memory.
#[derive(Clone, Copy)]
pub struct Scope {
    pub process: Id,
    pub is_shared: bool,
}

/// The file and the position in it that an address maps, from the text of `/proc/PID/maps`. `None` for private memory.
fn shared_position(maps: &str, address: u64) -> Option<(String, u64)> {
    maps.lines().find_map(|line| {
        let [range, permissions, offset, device, inode] =
            line.split(' ').take(5).collect::<Vec<_>>().try_into().ok()?;
        let (number, (start, end)) = (|text| u64::from_str_radix(text, 16).ok(), range.split_once('-')?);
        let distance = address.checked_sub(number(start)?).filter(|_| Some(address) < number(end))?;
        permissions.ends_with('s').then_some((format!("{device} {inode}"), number(offset)? + distance))
    })
}

impl LiveProgram {
    pub(super) fn futex(&mut self, call: Call) -> io::Result<Response> {
        let [address, _, _, second_count, second_address, bitset] = call.arguments;
        let operation = call.int(1) & libc::FUTEX_CMD_MASK;
        let is_shared = call.int(1) & libc::FUTEX_PRIVATE_FLAG == 0;
        let scope = Scope { process: self.thread(call.thread).process, is_shared };
        let count = call.int(2).max(0) as usize;
        Ok(match operation {
            libc::FUTEX_WAIT => self.futex_wait(call, ANY_WAITER)?,
            libc::FUTEX_WAIT_BITSET => self.futex_wait(call, bitset as u32)?,
            libc::FUTEX_WAKE => Response::Return(self.futex_wake(scope, address, ANY_WAITER, count)),
            libc::FUTEX_WAKE_BITSET => Response::Return(self.futex_wake(scope, address, bitset as u32, count)),
            libc::FUTEX_CMP_REQUEUE if call.tracee.read_int(address)? != call.int(5) => failure(libc::EAGAIN),
            libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => {
                let woken = self.futex_wake(scope, address, ANY_WAITER, count);
                let moved = self.waiters(scope, address, ANY_WAITER, second_count as u32 as usize);
                for id in &moved {
                    if let State::Waiting(Wait { futex: Some(wait), .. }) = &mut self.thread(*id).state {
                        wait.address = second_address;
                    }
                }
                Response::Return(woken + moved.len() as i64)
            }
            other => self.unsupported(format!("futex with operation {other}")),
        })
    }

    fn futex_wait(&mut self, call: Call, bitset: u32) -> io::Result<Response> {
        let [address, _, _, timeout, ..] = call.arguments;
        let timeout = call.tracee.read_timeout(timeout, Fraction::Nanoseconds)?;
        let deadline = if call.int(1) & libc::FUTEX_CMD_MASK == libc::FUTEX_WAIT {
            self.deadline(call, timeout)
        } else {
            let is_wall = call.int(1) & libc::FUTEX_CLOCK_REALTIME != 0;
            let clock_id = if is_wall { libc::CLOCK_REALTIME } else { libc::CLOCK_MONOTONIC };
            timeout.and_then(|time| self.absolute_deadline(time, clock_id))
        };
        let has_timed_out = call.is_retry && deadline.is_some_and(|deadline| deadline <= self.clock.now());
        if !has_timed_out && call.tracee.read_int(address)? != call.int(2) {
            return Ok(failure(libc::EAGAIN));
        }
        self.futex_waits += 1;
        let futex = Some(FutexWait { address, bitset, sequence: self.futex_waits });
        Ok(self.wait_or(Wait { futex, ..Wait::until(deadline) }, -i64::from(libc::ETIMEDOUT)))
    }

    /// Wakes at most `count` waiters, and returns their number.
    pub(super) fn futex_wake(&mut self, scope: Scope, address: u64, bitset: u32, count: usize) -> i64 {
        let waiters = self.waiters(scope, address, bitset, count);
        waiters.iter().for_each(|id| self.thread(*id).complete(0));
        waiters.len() as i64
    }

    /// Whether two addresses, each in a process, are of the same shared memory.
    fn is_same_memory(&self, first: (Id, u64), second: (Id, u64)) -> bool {
        let position = |(process, address): (Id, u64)| {
            let thread = self.threads.values().find(|thread| thread.process == process)?;
            let maps = std::fs::read(format!("/proc/{}/maps", thread.tracee.0)).ok()?;
            shared_position(&String::from_utf8_lossy(&maps), address)
        };
        first.1 % PAGE_SIZE == second.1 % PAGE_SIZE && position(first).is_some_and(|it| Some(it) == position(second))
    }

    /// The first `count` threads that began to wait on a futex.
    fn waiters(&self, scope: Scope, address: u64, bitset: u32, count: usize) -> Vec<Id> {
        let mut waiters = Vec::new();
        for (id, thread) in self.threads.iter().filter(|(_, thread)| scope.is_shared || scope.process == thread.process)
        {
            if let State::Waiting(Wait { futex: Some(wait), .. }) = &thread.state
                && wait.bitset & bitset != 0
                && (thread.process == scope.process && wait.address == address
                    || scope.is_shared && self.is_same_memory((scope.process, address), (thread.process, wait.address)))
            {
                waiters.push((wait.sequence, *id));
            }
        }
        waiters.sort_unstable();
        waiters.into_iter().take(count).map(|(_, id)| id).collect()
    }
}
