//! Connects the simulated clients to the test library, which knows the cluster and reports to the user. Not part of
//! rdkafka's interface.

use std::cell::RefCell;

use host::Address;
use trace::{EventKind, Name};

thread_local! {
    static BROKERS: RefCell<Vec<Address>> = const { RefCell::new(Vec::new()) };
}

/// Names the brokers of the simulation that runs on this thread. A loopback address in `bootstrap.servers` stands for
/// them.
pub fn set_brokers(brokers: Vec<Address>) {
    BROKERS.set(brokers);
}

/// The addresses of the cluster's brokers. Empty if the test library has not named them.
pub(super) fn brokers() -> Vec<Address> {
    BROKERS.with_borrow(Clone::clone)
}

/// Records a warning, which the test library prints once for each test.
pub(super) fn warn(sentence: &str) {
    emit("rdkafka", sentence);
}

/// Reports a setting that has no effect in a simulation. A timeout, or a setting of commits, makes the run incomplete.
pub(super) fn report_ignored(name: &str) {
    warn_not_modelled(name);
    if name.ends_with(".ms") || ["auto.commit.enable", "offset.store.method"].contains(&name) {
        emit("ignored-setting", name);
    }
}

fn emit(problem: &str, subject: &str) {
    let Some(host) = host::current() else { return };
    host.emit(host.started(), EventKind::ProgramWarned { problem: Name::new(problem), subject: Name::new(subject) });
}

/// Warns that the setting or call `name` has no effect in a simulation.
pub(super) fn warn_not_modelled(name: &str) {
    warn(&format!("`{name}` changes what librdkafka does, and has no effect in a simulation"));
}
