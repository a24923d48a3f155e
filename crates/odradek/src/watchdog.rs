//! Detects a service that hangs. Code that loops without awaiting stops the simulated clock, and its thread cannot be
//! killed, so the watchdog exits the test process.

use std::io::Write;
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::time::Duration;

use sim::RunRequest;

/// Exits the process if the run's simulated clock does not advance for `hang_timeout` of real time. Drop the returned
/// sender to stop the watchdog.
pub fn start_watchdog(seed: u64, request: &RunRequest, hang_timeout: Duration) -> Sender<()> {
    let (progress, again) = (request.progress.clone(), request.again.clone());
    let (running, finished) = channel();
    std::thread::spawn(move || {
        let mut reached = None;
        while finished.recv_timeout(hang_timeout) == Err(RecvTimeoutError::Timeout) {
            let now = progress.reached();
            if reached.replace(now) == Some(now) {
                // The test harness captures the output of `eprintln!`, which would be lost on exit.
                let _ = writeln!(
                    std::io::stderr(),
                    "seed {seed} hangs: the simulated clock has been stuck at {:.3} s for {hang_timeout:?}. A service loops without awaiting, or waits \
                     for a thread, a lock or a socket of this machine.\nagain: {again}",
                    now.as_secs_f64()
                );
                std::process::exit(101);
            }
        }
    });
    running
}
