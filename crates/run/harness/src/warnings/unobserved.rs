//! Warns of a program that uses a port of an original broker whose frames are not observed, such as that of a plugin.

use super::Warning;
use crate::phases::RunData;
use crate::run_state::RunContext;

pub(super) fn check(run: &RunContext, _: &RunData) -> Vec<Warning> {
    let warning = |(service, port): (&String, &u16)| {
        let message = format!(
            "{service} used port {port} of the brokers, whose frames are not observed, so no oracle knows its \
             messages. Check them with a flow between facts."
        );
        Warning::new("unobserved-port", service, message)
    };
    run.state.programs.originals.unobserved_ports.borrow().iter().map(warning).collect()
}
