//! Lets a command report its finished runs when it gets SIGINT or SIGTERM.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock};

use signal_hook::consts::{SIGINT, SIGTERM};

/// The signals that interrupt a command.
pub(crate) const SIGNALS: [i32; 2] = [SIGINT, SIGTERM];

/// The number of the signal that has arrived, or 0.
static SIGNAL: LazyLock<Arc<AtomicUsize>> = LazyLock::new(Arc::default);

/// From now on a signal ends only the runs. The command must then call [`end_if_requested`].
pub fn defer() {
    for signal in SIGNALS {
        signal_hook::flag::register_usize(signal, SIGNAL.clone(), signal as usize).expect("the signal can be handled");
    }
}

/// Whether a signal has arrived.
pub fn is_requested() -> bool {
    SIGNAL.load(Ordering::SeqCst) != 0
}

/// Ends this process with the signal that has arrived, so that a calling shell stops too.
pub fn end_if_requested() {
    if is_requested() {
        let signal = SIGNAL.load(Ordering::SeqCst) as i32;
        signal_hook::low_level::emulate_default_handler(signal).expect("the signal is known");
    }
}
