//! Code that loops without awaiting stops the simulated clock. No one can end its thread, so the test's process ends.

use std::io::Write;
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::time::Duration;

use sim::Progress;

/// Ends the process if this run's simulated clock stands still for so long, unless the sender is dropped before.
pub fn watch(seed: u64, progress: Progress, patience: Duration) -> Sender<()> {
    let (running, over) = channel();
    std::thread::spawn(move || {
        let mut reached = None;
        while over.recv_timeout(patience) == Err(RecvTimeoutError::Timeout) {
            let now = progress.reached();
            if reached.replace(now) == Some(now) {
                // What `eprintln` writes is captured by the test, and lost with it.
                let _ = writeln!(
                    std::io::stderr(),
                    "seed {seed} hangs: the simulated clock has stood at {:.3} s for {patience:?}. A service loops without awaiting, or waits \
                     for a thread, a lock or a socket of this machine.\nagain: ODRADEK_SEED={seed} cargo test",
                    now.as_secs_f64()
                );
                std::process::exit(101);
            }
        }
    });
    running
}
