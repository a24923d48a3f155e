//! Warns of a caller that left out requests.

use callers::MAX_OPEN_CALLS;

use super::{Plan, Recording, Subject, Warning};

pub(super) fn check(_: &Plan, _: Subject<'_>, recording: &Recording) -> Vec<Warning> {
    let counts = recording.components.callers.iter().map(|it| (&it.name, it.calls.result().record.skipped));
    let warning = |(name, skipped): (&String, u64)| {
        let message = format!(
            "{name} left out {skipped} requests, because a node had {MAX_OPEN_CALLS} unfinished ones. \
             Lower its `rate`, `timeout` or `retries`, or raise its `count`."
        );
        Warning::new("skipped-requests", name, message)
    };
    counts.filter(|(_, skipped)| *skipped > 0).map(warning).collect()
}
