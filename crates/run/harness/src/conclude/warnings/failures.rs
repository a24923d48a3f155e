//! Warns of a consumer that did not fail on the records that its `fails` names.

use plan::{Consumer, Failures, Plan, Terms};
use state::MAX_LISTED;

use super::{Recording, Subject, Warning};
use crate::conclude::ServiceRecords;

pub(super) fn check(plan: &Plan, _: Subject<'_>, recording: &Recording) -> Vec<Warning> {
    let warning = |consumer: &Consumer| {
        Some(Warning::new("never-failed", &consumer.name, describe(plan, &consumer.name, &recording.services)?))
    };
    plan.consumers.iter().filter_map(warning).collect()
}

fn describe(plan: &Plan, consumer: &str, services: &ServiceRecords) -> Option<String> {
    let record = Terms::of(plan.system).record;
    let failed = services.failed_numbers.get(&trace::Name::new(consumer)).cloned().unwrap_or_default();
    match plan.failure_policy(consumer).fails {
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
            let reason = if lowest >= sent && sent > 0 && plan.programs.is_empty() {
                format!("no node sent more than {sent}, numbered from 0. Choose a lower number, or raise `rate`.")
            } else {
                format!("it began to process no such {record}. Choose one that reaches it.")
            };
            Some(format!("{consumer} never failed on {record} {listed} of its `fails`: {reason}"))
        }
    }
}
