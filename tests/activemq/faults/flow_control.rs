//! A JMS producer of messages of 100 kB at the limits of the store and the temp store.

use trace::EventKind;

use super::{PAGE, events, scenario};
use crate::support::queue::comparison::assert_on_page;
use crate::support::queue::load::run_passing;

const LIMITS: &str = "config = { 'memoryUsage.limit' = 8000000, 'storeUsage.limit' = 40000000, 'tempUsage.limit' = 40000000, \
                      journalMaxFileLength = 1000000 }";
/// The distance from the real count that still counts as equal. The real broker's overhead for each message is not modelled.
const TOLERANCE: usize = 5;

/// Returns the number of messages that the broker took before it blocked the producer.
fn taken_before_blocking(persistent: bool) -> usize {
    // The last non-persistent messages are still in the socket at the end.
    let allow = if persistent { "" } else { "'lost-write/async-send'" };
    let tables = format!(
        "queue = [{{ name = 'mail' }}]\nexpect = {{ always = ['lost-write'], allow = [{allow}] }}\n\
         producer = [{{ name = 'shop', queue = 'mail', client = 'jms', rate = '100/s', value = '100000B', persistent = {persistent} }}]"
    );
    let outcome = run_passing(&scenario(LIMITS, "10s", &tables), 1);
    assert!(events(&outcome, |kind| matches!(kind, EventKind::PublishFailed { .. })).is_empty());
    let blocked = events(&outcome, |kind| matches!(kind, EventKind::AlarmChanged { active: true, .. }))[0].at;
    let taken = events(&outcome, |kind| matches!(kind, EventKind::MessageEnqueued { .. }));
    let count = taken.iter().filter(|event| event.at <= blocked).count();
    assert!(taken.get(count).is_none_or(|next| next.at - blocked > 2_000_000_000), "the producer was not blocked");
    count
}

#[test]
#[ignore = "slow"]
fn a_producer_blocks_without_an_error_at_the_limit_of_the_store_or_the_temp_store() {
    for (situation, persistent, real) in [
        ("persistent messages until the store is full", true, 397),
        ("non-persistent messages until the temp store is full", false, 402),
    ] {
        let simulated = taken_before_blocking(persistent);
        assert!(simulated.abs_diff(real) <= TOLERANCE, "{situation}: {simulated}, real {real}");
        assert_on_page(PAGE, situation, vec![format!("| {situation} | {real} | {simulated} |")]);
    }
}
