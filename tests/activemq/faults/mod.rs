//! Runs scenarios for the situations in which ActiveMQ 6.3.3 and its clients were measured.
//! `PAGE` shows both results, and benches/real-time/README.md sums them up.

mod clients;
mod flow_control;
mod harness;
mod prefetch;
mod situations;

use sim::Outcome;
use trace::{Event, EventKind};

const PAGE: &str = "tests/external/real-activemq/results.md";

/// A scenario on two brokers with a warm-up of 1 s. `tables` has everything but the cluster and the phases.
fn scenario(cluster: &str, chaos: &str, tables: &str) -> String {
    format!(
        "schema = 1\nname = 'it'\nintent = 'A test.'\ncluster = {{ system = 'activemq', brokers = 2, {cluster} }}\n\
         phases = {{ warmup = '1s', chaos = '{chaos}', settle = '4s' }}\n{tables}"
    )
    .replace(",  }", " }")
}

fn events(outcome: &Outcome, is_wanted: impl Fn(&EventKind) -> bool) -> Vec<&Event> {
    outcome.events.iter().filter(|event| is_wanted(&event.kind)).collect()
}

/// The messages that the final read found in a queue.
fn left_in(outcome: &Outcome, name: &str) -> Vec<u64> {
    let found = outcome.events.iter().filter_map(|event| match event.kind {
        EventKind::MessageDrained { queue, message } if queue.as_str() == name => Some(message),
        _ => None,
    });
    found.collect()
}

/// The messages that a check for duplicates with this name has suppressed.
fn suppressed_by(outcome: &Outcome, check: &str) -> Vec<u64> {
    let found = outcome.events.iter().filter_map(|event| match event.kind {
        EventKind::DuplicateSuppressed { message, by, .. } if by.as_str() == check => Some(message),
        _ => None,
    });
    found.collect()
}

/// The times in seconds at which a service succeeded, or failed, on a message.
fn processed(outcome: &Outcome, id: u64, success: bool) -> Vec<f64> {
    let is_it = |kind: &EventKind| matches!(*kind, EventKind::MessageProcessed { message, succeeded, .. } if message == id && succeeded == success);
    events(outcome, is_it).iter().map(|event| event.at as f64 / 1e9).collect()
}
