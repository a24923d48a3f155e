//! Warns about failures of consumers that cannot have their effect.

use plan::{Ack, Consumer, Failures, Plan, Problem, Reaction};

/// Describes the queues to which nothing is routed.
pub(crate) const UNREACHED: &str = "which no message of the scenario reaches";

pub(crate) fn ineffective_failures(plan: &Plan, consumer: &Consumer) -> Option<Problem> {
    let Consumer { name, failures, .. } = consumer;
    let subscriber = consumer.subscriber.as_ref()?;
    let reaction = if failures.on_failure == Reaction::Reject { "reject" } else { "requeue" };
    let time = u128::from(plan.phases.producers_stop().nanos());
    let sent = plan
        .producers
        .iter()
        .map(|it| time * u128::from(it.rate.count) / u128::from(it.rate.per.nanos()) + u128::from(it.burst_records()));
    let sent = sent.max()?;
    match &failures.fails {
        Failures::Never => None,
        _ if subscriber.ack != Ack::AfterProcessing && failures.on_failure != Reaction::Crash => {
            let message = format!("`{name}` cannot {reaction} a message that fails, since it is acknowledged by then");
            Some(Problem::with_help(message, "write ack = \"after-processing\""))
        }
        // The number of a program's messages is not known.
        Failures::Messages(_) if plan.has_programs() => None,
        Failures::Messages(numbers) => numbers.iter().find(|number| u128::from(**number) > sent).map(|number| {
            let message =
                format!("`{name}` fails on message {number}, and no producer node publishes more than {sent}");
            Problem::with_help(message, "choose a lower number, or raise `rate`")
        }),
        Failures::Share(_) => None,
    }
}
