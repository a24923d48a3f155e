//! Simulates futexes, on which all locks and condition variables wait.

use std::io;

use super::{Call, Response, failure};
use crate::linux::Program;
use crate::linux::memory::Fraction;
use crate::linux::thread::{FutexWait, Id, State, Wait};

const ANY_WAITER: u32 = u32::MAX;

impl Program {
    pub(super) fn futex(&mut self, call: Call) -> io::Result<Response> {
        let [address, _, _, second_count, second_address, bitset] = call.arguments;
        let operation = call.int(1) & libc::FUTEX_CMD_MASK;
        // Memory that processes share has the same address in all of them if it was mapped before a fork.
        let process = (call.int(1) & libc::FUTEX_PRIVATE_FLAG != 0).then(|| self.thread(call.thread).process);
        let count = call.int(2).max(0) as usize;
        Ok(match operation {
            libc::FUTEX_WAIT => self.futex_wait(call, ANY_WAITER)?,
            libc::FUTEX_WAIT_BITSET => self.futex_wait(call, bitset as u32)?,
            libc::FUTEX_WAKE => Response::Return(self.futex_wake(process, address, ANY_WAITER, count)),
            libc::FUTEX_WAKE_BITSET => Response::Return(self.futex_wake(process, address, bitset as u32, count)),
            libc::FUTEX_CMP_REQUEUE if call.tracee.read_int(address)? != call.int(5) => failure(libc::EAGAIN),
            libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => {
                let woken = self.futex_wake(process, address, ANY_WAITER, count);
                let moved = self.waiters(process, address, ANY_WAITER, second_count as u32 as usize);
                for id in &moved {
                    if let State::Waiting(Wait { futex: Some(wait), .. }) = &mut self.thread(*id).state {
                        wait.address = second_address;
                    }
                }
                Response::Return(woken + moved.len() as i64)
            }
            other => self.unknown(format!("futex with operation {other}")),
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

    /// Wakes at most `count` waiters, of one process or of all, and returns their number.
    pub(super) fn futex_wake(&mut self, process: Option<Id>, address: u64, bitset: u32, count: usize) -> i64 {
        let waiters = self.waiters(process, address, bitset, count);
        waiters.iter().for_each(|id| self.thread(*id).complete(0));
        waiters.len() as i64
    }

    /// The first `count` threads that began to wait on a futex.
    fn waiters(&self, process: Option<Id>, address: u64, bitset: u32, count: usize) -> Vec<Id> {
        let mut waiters = Vec::new();
        for (id, thread) in self.threads.iter().filter(|(_, thread)| process.is_none_or(|id| id == thread.process)) {
            if let State::Waiting(Wait { futex: Some(wait), .. }) = &thread.state
                && wait.address == address
                && wait.bitset & bitset != 0
            {
                waiters.push((wait.sequence, *id));
            }
        }
        waiters.sort_unstable();
        waiters.into_iter().take(count).map(|(_, id)| id).collect()
    }
}
