//! Warns about consumers and expectations that are vacuous in this scenario.

use plan::{Bound, Bounds, Comparison, Plan, Problem, Reference, check_suffix};

use super::dialect::Warning;
use super::warnings::Warnings;

pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    let dialect = warnings.dialect;
    let is_written = |topic: &str, _| plan.has_writer(topic) || plan.is_called(topic);
    let bounds = Bounds { plan, is_written: &is_written };
    // Routes are computed once, since a plan may have many queues and consumers.
    let written = dialect.written(plan);
    let has_writer = |topic: &String| written.contains(topic.as_str());
    for consumer in plan.consumers.iter().filter(|it| !it.topics.is_empty() && !plan.is_called(&it.name)) {
        // A subscription whose selector matches none of its topic's messages has a warning of its own.
        let is_filtered = |queue: &String| {
            let subscription = plan.queueing().subscriptions.get(queue);
            subscription.is_some_and(|it| plan.producers.iter().any(|producer| producer.topic == it.topic))
        };
        let has_other_program = plan.programs().any(|program| program.service != consumer.name);
        if !has_other_program && !consumer.topics.iter().any(|topic| has_writer(topic) || is_filtered(topic)) {
            let message = format!("`{}` reads only {}", consumer.name, describe_unwritten(dialect, &consumer.topics));
            warnings.add(
                &[format!("consumer.{}", consumer.name)],
                Problem::with_help(message, dialect.describe_unwritten().1),
            );
        }
    }
    check_allowances(plan, warnings);
    check_former_words(plan, warnings);
    for (index, entry) in plan.expect.never.iter().enumerate() {
        let path = [format!("expect.never.{index}")];
        let instances = plan.instances_of_never(entry);
        let parts = instances.iter().flat_map(|it| it.condition.comparisons());
        parts
            .filter_map(|comparison| fixed_result_warning(dialect, comparison, &bounds))
            .for_each(|it| warnings.add(&path, it));
    }
    for (index, eventually) in plan.expect.eventually.iter().enumerate() {
        let path = [format!("expect.eventually.{index}")];
        let instances = plan.instances_of_eventually(&eventually.that);
        let parts = instances.iter().flat_map(|it| it.condition.comparisons());
        parts
            .filter(|comparison| !bounds.needs_leader(comparison))
            .filter_map(|comparison| fixed_result_warning(dialect, comparison, &bounds))
            .for_each(|it| warnings.add(&path, it));
    }
}

/// Lists the words that a comparison ignores although its scenario does not show them.
fn check_former_words(plan: &Plan, warnings: &mut Warnings<'_>) {
    if plan.expect.reference.as_ref().is_none_or(|reference| reference.except_words.is_some()) {
        return;
    }
    let words = format!("{} {}", Reference::FORMER_WORDS, Reference::FORMER_CIRCUMSTANCES).replace(' ', ", ");
    let message =
        format!("`reference` has no `except_words`, so fields and places with these words are not compared: {words}");
    let help = "add `except_words` with the words that you want, or learn the scenario again";
    warnings.add(&["expect.reference".into(), "expect".into()], Problem::with_help(message, help));
}

/// Warns about an unknown signature in a stored plan. In a scenario, that is an error.
fn check_allowances(plan: &Plan, warnings: &mut Warnings<'_>) {
    for problem in plan.expect.allow.iter().filter_map(|entry| check_suffix(plan.system(), entry).err()) {
        warnings.add(&["expect.allow".into(), "expect".into()], problem);
    }
}

fn describe_unwritten(dialect: &dyn Warning, topics: &[impl AsRef<str>]) -> String {
    let names: Vec<String> = topics.iter().map(|topic| format!("`{}`", topic.as_ref())).collect();
    format!("{}, {}", names.join(", "), dialect.describe_unwritten().0)
}

/// The warning about a comparison that has one result in every state.
fn fixed_result_warning(dialect: &dyn Warning, comparison: &Comparison, bounds: &Bounds<'_>) -> Option<Problem> {
    let (reason, help) = match bounds.reason(comparison)? {
        Bound::Unwritten(topics) => {
            (format!("it is about {}", describe_unwritten(dialect, &topics)), dialect.describe_unwritten().1)
        }
        bound @ Bound::RunDuration(_) => (bound.to_string(), "change the bound, or make `chaos` under [phases] longer"),
        bound => (bound.to_string(), "change the bound, or remove the comparison"),
    };
    Some(Problem::with_help(format!("`{comparison}` checks nothing: {reason}"), help))
}
