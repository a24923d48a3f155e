//! Connects the process of a user service to its run: the brokers, SIGTERM, and the restart after an error.
//!
//! User code is not given the run, so the run's thread holds it. Each run has its own thread.

use std::cell::RefCell;
use std::future::pending;
use std::rc::{Rc, Weak};

use host::{Address, Host};
use trace::{EventKind, Name};

use super::{RunContext, RunState, ShutdownRequests};

thread_local! {
    static BOOTSTRAP: RefCell<Vec<Address>> = const { RefCell::new(Vec::new()) };
    static STATE: RefCell<Weak<RunState>> = const { RefCell::new(Weak::new()) };
    static SHUTDOWNS: RefCell<Weak<ShutdownRequests>> = const { RefCell::new(Weak::new()) };
}

/// Makes `run` the run of this thread's user services.
pub(crate) fn enter(run: &RunContext, bootstrap: Vec<Address>) {
    BOOTSTRAP.set(bootstrap);
    STATE.set(Rc::downgrade(&run.state));
    SHUTDOWNS.set(Rc::downgrade(&run.shutdowns));
}

/// Returns the addresses of all brokers in the run of the calling user service.
pub fn service_bootstrap() -> Vec<Address> {
    BOOTSTRAP.with_borrow(Clone::clone)
}

/// Records that a user service ends with an error. The supervisor restarts it, unless it has got SIGTERM.
pub fn report_service_error(host: &Host, error: &str) {
    let was_requested = SHUTDOWNS.with_borrow(Weak::upgrade).is_some_and(|all| all.is_requested(host.name()));
    let status = Name::new(&format!("error: {error}"));
    host.emit(host::current_cause().unwrap_or(host.started()), EventKind::ProgramExited { status, was_requested });
    if let Some(state) = STATE.with_borrow(Weak::upgrade).filter(|_| !was_requested) {
        state.report_failure(host);
    }
}

/// Waits until a fault sends SIGTERM to a user service. Only the latest call of a process completes.
pub async fn wait_for_sigterm(host: Host) {
    match SHUTDOWNS.with_borrow(Weak::upgrade) {
        Some(shutdowns) => host::set_current_cause(shutdowns.wait_for_request(host.name()).await),
        None => pending().await,
    }
}
