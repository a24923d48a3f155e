//! Finds the bursts that were not sent, and the records on which a consumer did not fail as its `fails` says.

use plan::{Consumer, Failures, Plan, Producer, Terms};
use state::MAX_LISTED;

use super::{Shortfall, rate};
use crate::conclude::{Recording, ServiceRecords, Subject, is_drawn};
use crate::topology::nodes_of;

pub(super) fn shortfalls(plan: &Plan, subject: Subject<'_>, recording: &Recording) -> Vec<Shortfall> {
    // A seed's own faults may keep any record from being sent or delivered, and other seeds do not have them.
    let is_directed = !plan.faults.iter().any(is_drawn);
    let mut found = Vec::new();
    for producer @ Producer { name, count, .. } in &plan.producers {
        let planned = producer.burst_records() * u64::from(*count);
        let sent: u64 = nodes_of(plan, name).iter().filter_map(|it| recording.services.sent_in_bursts.get(it)).sum();
        if sent < planned {
            let message = format!(
                "{name} sent {sent} of the {planned} in its `bursts` before producers stopped, in the middle of settle. \
                 Choose an earlier `at`, a lower `count` or longer phases"
            );
            found.push(Shortfall {
                kind: "burst",
                service: name.clone(),
                key: "bursts",
                message,
                is_required: is_directed,
            });
        }
    }
    for consumer @ Consumer { name, failures, .. } in &plan.consumers {
        if let Some(message) = describe_missing_failures(plan, consumer, &recording.services) {
            // The records of a share are drawn, like the faults of `[chaos]`.
            let is_required = is_directed && matches!(failures.fails, Failures::Messages(_));
            found.push(Shortfall { kind: "never-failed", service: name.clone(), key: "fails", message, is_required });
        }
    }
    found.extend(rate::shortfalls(plan, subject, recording));
    found
}

fn describe_missing_failures(plan: &Plan, consumer: &Consumer, services: &ServiceRecords) -> Option<String> {
    let Consumer { name: consumer, failures, .. } = consumer;
    let record = Terms::of(plan.system()).record;
    let failed = services.failed_numbers.get(&trace::Name::new(consumer)).cloned().unwrap_or_default();
    match failures.fails.clone() {
        Failures::Never => None,
        Failures::Share(share) => (share.0 > 0 && failed.is_empty()).then(|| {
            format!("{consumer} failed on no {record}, although `fails` is {share}. Raise `fails` or `rate`.")
        }),
        Failures::Messages(mut numbers) => {
            numbers.retain(|number| !failed.contains(&Some(*number)));
            let (lowest, sent) = (*numbers.iter().min()?, services.most_records_of_a_node);
            let listed: Vec<String> = numbers.iter().take(MAX_LISTED).map(u64::to_string).collect();
            let listed = listed.join(", ") + if numbers.len() > MAX_LISTED { " and more" } else { "" };
            // The records of the user's code are numbered elsewhere.
            let reason = if lowest >= sent && sent > 0 && !plan.has_programs() {
                format!("no node sent more than {sent}, numbered from 0. Choose a lower number, or raise `rate`.")
            } else {
                format!("it began to process no such {record}. Choose one that reaches it.")
            };
            Some(format!("{consumer} never failed on {record} {listed} of its `fails`: {reason}"))
        }
    }
}
