//! Reads the CPU time that this process or thread has used, which does not depend on the machine's load.

use rustix::time::{ClockId, clock_gettime};

/// The CPU time of all threads of this process in seconds, without that of its children.
pub fn process_seconds() -> f64 {
    seconds(ClockId::ProcessCPUTime)
}

/// Calls `work`, and returns its result with the seconds of CPU time that this thread spent on it.
pub fn measure<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let before = seconds(ClockId::ThreadCPUTime);
    let result = work();
    (result, seconds(ClockId::ThreadCPUTime) - before)
}

fn seconds(clock: ClockId) -> f64 {
    let time = clock_gettime(clock);
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}
