//! Reads the CPU time that this process or thread has used, which does not depend on the machine's load.

use rustix::time::{ClockId, clock_gettime};

/// The CPU time of all threads of this process in seconds, without that of its children.
pub fn process_seconds() -> f64 {
    seconds(ClockId::ProcessCPUTime)
}

/// The CPU time of the children that this process has awaited, in seconds. 0 on a system without `/proc`, which runs no programs.
pub fn children_seconds() -> f64 {
    const TICKS_PER_SECOND: f64 = 100.0;
    let status = crate::files::input::peek("/proc/self/stat".as_ref(), 4096).unwrap_or_default();
    let status = String::from_utf8_lossy(&status);
    // `cutime` and `cstime` are the fields 16 and 17 of proc_pid_stat(5). The name in field 2 may have spaces.
    let fields = status.rsplit(')').next().unwrap_or_default().split_whitespace().skip(13).take(2);
    fields.filter_map(|ticks| ticks.parse::<f64>().ok()).sum::<f64>() / TICKS_PER_SECOND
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
