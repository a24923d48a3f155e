//! Runs a scenario of `jms/`, whose service `app` is built in, and counts what that service and the brokers saw. `record.py`
//! counts the same for `programs/JmsService.java`.

use std::collections::{BTreeMap, BTreeSet};

use odradek::Cluster;
use trace::{Event, EventKind, Phase, RemovalReason, broker_id};

use crate::compare::assert_conforms;

/// The outcomes whose counts have no tolerance.
const EXACT_OUTCOMES: [&str; 4] = ["dead-lettered", "failed", "processed again", "suppressed by the broker"];

macro_rules! cases {
    ($($case:ident)*) => {
        $(#[test]
        fn $case() {
            assert_jms_conforms(stringify!($case));
        })*
    };
}

cases!(async_producer resend_producer);
cases!(default_prefetch_consumer duplicate_consumer policy_consumer prefetch_consumer redelivery_consumer);

fn assert_jms_conforms(case: &str) {
    let outcome = Cluster::from_file(format!("{}/jms/{case}.toml", env!("CARGO_MANIFEST_DIR"))).run(1);
    let is_final_read = |event: &Event| event.kind == EventKind::PhaseBegan { phase: Phase::Verify };
    let events = outcome.events.split(is_final_read).next().unwrap_or_default();
    let mut counts = count_brokers(events, case.ends_with("producer"));
    count_service(events, &mut counts);
    let line =
        |(outcome, count)| format!("{outcome}: {}{count}", if EXACT_OUTCOMES.contains(&outcome) { "" } else { "~" });
    assert_conforms("jms", case, &counts.into_iter().map(line).collect::<Vec<_>>());
}

type Counts = BTreeMap<&'static str, u64>;

fn count_service(events: &[Event], counts: &mut Counts) {
    let mut processed = BTreeSet::new();
    for event in events.iter().filter(|event| event.node.as_str() == "app-0") {
        let outcome = match event.kind {
            EventKind::MessageConfirmed { .. } | EventKind::MessageSentUnconfirmed { .. } => "sent",
            EventKind::MessageProcessed { succeeded: false, .. } => "failed",
            EventKind::MessageProcessed { message, .. } if processed.insert(message) => "processed",
            EventKind::MessageProcessed { .. } => "processed again",
            _ => continue,
        };
        *counts.entry(outcome).or_default() += 1;
    }
}

fn count_brokers(events: &[Event], is_producer: bool) -> Counts {
    let (mut counts, mut held, mut first_assigned) = (Counts::new(), BTreeSet::new(), BTreeMap::new());
    for event in events.iter().filter(|event| broker_id(event.node).is_some()) {
        match event.kind {
            EventKind::PrimaryChanged { .. } => held.clear(),
            EventKind::MessageEnqueued { .. } if is_producer => *counts.entry("stored").or_default() += 1,
            EventKind::DuplicateSuppressed { .. } => *counts.entry("suppressed by the broker").or_default() += 1,
            EventKind::MessageAssigned { entry, message, .. } => {
                held.insert(entry);
                first_assigned.entry(message).or_insert(event.at);
                let most = counts.entry("most held").or_default();
                *most = (held.len() as u64).max(*most);
            }
            EventKind::MessageRemoved { entry, message, reason: RemovalReason::Rejected, .. } => {
                held.remove(&entry);
                *counts.entry("dead-lettered").or_default() += 1;
                let seconds = (event.at - first_assigned[&message] + 500_000_000) / 1_000_000_000;
                counts.entry("seconds until the first dead letter").or_insert(seconds);
            }
            EventKind::MessageRemoved { entry, .. } | EventKind::MessageRequeued { entry, .. } => {
                _ = held.remove(&entry)
            }
            _ => {}
        }
    }
    counts
}
