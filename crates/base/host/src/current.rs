//! Looks up the current task's [`Host`] and cause, for user services, which are not given a host and do not pass causes
//! along.
//!
//! All other code receives its host as a value, and a cause with each frame or reply.

use trace::EventId;

use crate::{Host, sim};

/// Returns the host of the calling task, or `None` outside a simulation.
pub fn current() -> Option<Host> {
    sim::current().map(Host::simulated)
}

/// Makes `event` the cause of the calling process's next actions. Does nothing outside a simulation.
pub fn set_current_cause(event: EventId) {
    if let Some(host) = sim::current() {
        host.set_current_cause(event);
    }
}

/// Returns the event last passed to [`set_current_cause`], initially the process's `NodeStarted`. Returns `None`
/// outside a simulation.
pub fn current_cause() -> Option<EventId> {
    sim::current().map(|host| host.current_cause())
}
