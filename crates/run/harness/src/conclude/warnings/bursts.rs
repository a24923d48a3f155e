//! Warns about bursts that a producer did not send completely.

use plan::Producer;
use trace::Name;

use super::{Plan, Recording, Subject, Warning};

pub(super) fn check(plan: &Plan, _: Subject<'_>, recording: &Recording) -> Vec<Warning> {
    let warn = |Producer { name, count, .. }: &Producer| {
        let planned = plan.burst_records(name) * u64::from(*count);
        let sent: u64 =
            plan.group(name)?.iter().filter_map(|node| recording.services.sent_in_bursts.get(&Name::new(node))).sum();
        let message = format!(
            "{name} sent {sent} of the {planned} in its `bursts` before producers stopped, in the middle of settle. \
             Choose an earlier `at`, a lower `count` or longer phases"
        );
        (sent < planned).then(|| Warning::new("burst", name, message))
    };
    plan.producers.iter().filter_map(warn).collect()
}
