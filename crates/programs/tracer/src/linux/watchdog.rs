//! Kills a program whose running thread never returns control, because it spins or sleeps in the kernel.
//!
//! Spinning is judged by CPU time and sleeping by the thread's state, so load on the machine triggers neither. Before
//! that, the watchdog interrupts a long turn, so that `spin/` can examine the thread, and end its turn or the program.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

use super::arch::call_name;
use super::sys::tracee::Tracee;
use super::sys::wait::kill_group;
use crate::{Error, Spin};

const INTERVAL: Duration = Duration::from_millis(200);
/// The CPU time without a stop after which a thread is examined. A thread that has a core to itself reaches it in one interval.
const LONG_RUN: Duration = Duration::from_millis(150);
/// The CPU time beyond the limit in which the tracer must end a turn.
const GRACE: Duration = Duration::from_secs(3);
/// The unit of the times in `/proc/PID/stat`, which is fixed on both processors.
const TICK: Duration = Duration::from_millis(10);

#[derive(Default)]
struct Shared {
    /// The number of the turn in the upper half, and the real id of the running thread in the lower. 0 between turns.
    turn: AtomicU64,
    /// The latest `turn` that has used the limit of CPU time.
    overdue_turn: AtomicU64,
    verdict: Mutex<Option<Error>>,
    /// The thread that has been resumed, until it stops or has been sent SIGSTOP, and its process's CPU time when the watchdog first saw it.
    interruptible: Mutex<Option<(Tracee, Option<Duration>)>>,
}

impl Shared {
    /// Interrupts a thread that has used [`LONG_RUN`] without a stop. `cpu_time` is that of its process.
    fn interrupt(&self, cpu_time: Duration) {
        let mut interruptible = self.interruptible.lock().expect("the lock is not poisoned");
        let has_run_long =
            |(_, first): &mut (Tracee, Option<Duration>)| cpu_time >= *first.get_or_insert(cpu_time) + LONG_RUN;
        if let Some((thread, _)) = interruptible.take_if(has_run_long) {
            // The thread may have been killed.
            let _ = thread.signal_thread(libc::SIGSTOP);
        }
    }
}

pub struct Watchdog {
    pub limit: Duration,
    shared: Arc<Shared>,
    turns: u32,
    /// Dropping the sender ends the thread.
    thread: Option<(Sender<()>, JoinHandle<()>)>,
}

impl Watchdog {
    /// Starts to watch the process group of `leader`.
    pub fn start(leader: Tracee, limit: Duration) -> io::Result<Watchdog> {
        let (shared, (sender, stopped)) = (Arc::new(Shared::default()), channel());
        let state = shared.clone();
        let thread = std::thread::Builder::new().name("watchdog".into()).spawn(move || {
            let mut observed = Observation::default();
            while stopped.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                if let Some(error) = observed.update(state.turn.load(Relaxed), limit) {
                    *state.verdict.lock().expect("the lock is not poisoned") = Some(error);
                    return kill_group(leader);
                }
                if observed.used() >= limit {
                    state.overdue_turn.store(observed.turn, Relaxed);
                }
                if let Some(cpu_time) = observed.cpu_time.filter(|_| observed.asleep.is_zero()) {
                    state.interrupt(cpu_time);
                }
            }
        })?;
        Ok(Watchdog { limit, shared, turns: 0, thread: Some((sender, thread)) })
    }

    pub fn begin_turn(&mut self, thread: Tracee) {
        self.turns = self.turns.wrapping_add(1);
        self.shared.turn.store(u64::from(self.turns) << 32 | thread.0 as u64, Relaxed);
    }

    /// Lets the watchdog send SIGSTOP to a thread that is about to be resumed.
    pub fn allow_interruption(&self, thread: Tracee) {
        *self.shared.interruptible.lock().expect("the lock is not poisoned") = Some((thread, None));
    }

    /// Ends [`Watchdog::allow_interruption`], and returns whether the signal has been sent.
    pub fn forbid_interruption(&self) -> bool {
        self.shared.interruptible.lock().expect("the lock is not poisoned").take().is_none()
    }

    /// Whether the current turn has used the limit of CPU time.
    pub fn is_overdue(&self) -> bool {
        self.shared.overdue_turn.load(Relaxed) == self.shared.turn.load(Relaxed)
    }

    /// Notes the reason why the program must end, and returns the error that ends its step.
    pub fn end_with(&self, verdict: Error) -> io::Error {
        let error = io::Error::other(verdict.to_string());
        *self.shared.verdict.lock().expect("the lock is not poisoned") = Some(verdict);
        error
    }

    pub fn end_turn(&self) {
        self.shared.turn.store(0, Relaxed);
    }

    /// The reason why the watchdog or [`Watchdog::end_with`] ended the program, if one did.
    pub fn take_verdict(&self) -> Option<Error> {
        self.shared.verdict.lock().expect("the lock is not poisoned").take()
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        if let Some((sender, thread)) = self.thread.take() {
            drop(sender);
            let _ = thread.join();
        }
    }
}

/// The watchdog's knowledge of one turn.
#[derive(Default)]
struct Observation {
    turn: u64,
    first_cpu_time: Option<Duration>,
    /// The latest CPU time of the thread's process.
    cpu_time: Option<Duration>,
    asleep: Duration,
}

impl Observation {
    fn update(&mut self, turn: u64, limit: Duration) -> Option<Error> {
        let is_new = turn != self.turn;
        if is_new {
            *self = Observation { turn, ..Observation::default() };
        }
        let read = |file| std::fs::read_to_string(format!("/proc/{}/{file}", turn as u32)).ok();
        // Between turns there is no thread 0, and so no file.
        let (is_asleep, cpu_time) = parse_stat(&read("stat")?)?;
        self.cpu_time = Some(cpu_time);
        self.first_cpu_time.get_or_insert(cpu_time);
        self.asleep = if is_asleep && !is_new { self.asleep + INTERVAL } else { Duration::ZERO };
        if self.asleep >= limit {
            let call = read("syscall").and_then(|text| call_name(text.split(' ').next()?.parse().ok()?));
            return Some(Error::Blocked(call.map_or("unknown", |call| call.name()).to_owned()));
        }
        if self.used() < limit.saturating_add(GRACE) {
            return None;
        }
        Some(Error::Spins(Spin { limit, stack: Vec::new(), remedy: None }))
    }

    /// The CPU time of the turn so far.
    fn used(&self) -> Duration {
        self.cpu_time.unwrap_or_default().saturating_sub(self.first_cpu_time.unwrap_or_default())
    }
}

/// Returns whether the thread sleeps, and the CPU time of its process.
fn parse_stat(stat: &str) -> Option<(bool, Duration)> {
    // The thread's name may contain spaces and parentheses.
    let fields: Vec<&str> = stat.rsplit_once(") ")?.1.split(' ').collect();
    let ticks = |index: usize| fields.get(index)?.parse::<u32>().ok();
    Some((fields[0] == "S", TICK * ticks(11)?.saturating_add(ticks(12)?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_thread_name_with_parentheses_does_not_shift_the_fields() {
        let stat = "7 (a) S (b) R 1 7 7 0 -1 4194304 90 0 0 0 250 50 0 0 20 0 1 0";
        assert_eq!(parse_stat(stat), Some((false, Duration::from_secs(3))));
    }
}
