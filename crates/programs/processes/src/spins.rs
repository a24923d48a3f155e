//! Notes the loops in which a program's threads wait without a system call, for the next attempt at its run.

use plan::{Duration, Plan};
use serde::{Deserialize, Serialize};

/// A loop that a run has found in a service, and that its plan lacks.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FoundLoop {
    /// The service whose program has the loop.
    pub service: String,
    /// The names of the functions in which the thread was, from the innermost on.
    pub stack: Vec<String>,
    entry: tracer::Loop,
}

impl FoundLoop {
    /// `None` unless the error is that of a loop with which another attempt may get further.
    pub fn of(service: &str, error: &tracer::Error) -> Option<FoundLoop> {
        let tracer::Error::Spins(spin) = error else { return None };
        Some(FoundLoop { service: service.to_owned(), stack: spin.stack.clone(), entry: spin.remedy? })
    }

    /// Adds the loop to the `loops` of its service.
    pub fn add_to(&self, plan: &mut Plan) {
        let wait = Duration::from_nanos(u64::try_from(self.entry.longest_wait.as_nanos()).unwrap_or(u64::MAX));
        for program in plan.programs_mut().filter(|program| program.service == self.service) {
            program.loops.insert(self.entry.address, wait);
        }
    }

    /// The text of the warning about this loop.
    pub fn describe(&self) -> String {
        format!(
            "a thread of {} reached the CPU limit without waiting, in {}, so the run started again and made that loop yield. The run's \
             plan.toml has the loop, and repeats exactly. To save the time of finding it, copy `loops` from there to the scenario.",
            self.service,
            describe_stack(&self.stack)
        )
    }
}

/// Words the names of a thread's functions, from the innermost on.
pub fn describe_stack(stack: &[String]) -> String {
    if stack.is_empty() { "code without symbols".to_owned() } else { stack.join(" < ") }
}
