//! Finds a process that repeats a failing control request without a pause.

use crate::{Role, Step, StepName};

/// The number of errors within [`WINDOW_NS`] that are a loop.
const MIN_ERRORS: u32 = 2_000;
/// The time for which a loop may be the effect of a fault that has just healed, in nanoseconds.
const MIN_DURATION_NS: u64 = 2_000_000_000;
const WINDOW_NS: u64 = 10_000_000_000;
/// The pause that ends a series, in nanoseconds. A client may send its requests in batches.
const PAUSE_NS: u64 = 1_000_000_000;

/// The current series of errors of one process. Writes do not count, since a full queue rightly refuses many in a row.
#[derive(Default)]
pub struct ErrorSeries {
    /// The name of the response to the latest control request.
    response: StepName,
    count: u32,
    first_ns: u64,
    last_ns: u64,
}

impl ErrorSeries {
    /// Counts a step. If it is part of a loop, returns the number of errors and their duration in seconds.
    pub fn add(&mut self, step: &Step, now_ns: u64) -> Option<(u32, f64)> {
        if step.role == Role::Control {
            self.response = step.name.response();
        }
        if step.role != Role::Error || step.name != self.response {
            return None;
        }
        if now_ns - self.last_ns >= PAUSE_NS || now_ns - self.first_ns > WINDOW_NS {
            (self.count, self.first_ns) = (0, now_ns);
        }
        (self.count, self.last_ns) = (self.count + 1, now_ns);
        let duration = now_ns - self.first_ns;
        (self.count >= MIN_ERRORS && duration >= MIN_DURATION_NS).then_some((self.count, duration as f64 / 1e9))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn has_loop(interval_ms: u64, role: Role) -> bool {
        let (mut series, request) = (ErrorSeries::default(), Step::new(StepName::new("a"), role));
        let steps = [request.clone(), request.response().or_error(Some("no"))];
        (0..5000).any(|n| steps.iter().any(|step| series.add(step, n * interval_ms * 1_000_000).is_some()))
    }

    #[test]
    fn errors_are_a_loop_if_they_last_have_no_backoff_and_respond_to_control_requests() {
        assert!(has_loop(1, Role::Control));
        assert!(!has_loop(100, Role::Control) && !has_loop(0, Role::Control) && !has_loop(1, Role::Write));
    }
}
