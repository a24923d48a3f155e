//! Explains a condition's value or a finding by the cluster state behind it and the event that caused that state.

use judge::Finding;
use plan::{Argument, Comparison, Condition, Metrics, Target, Unit};
use state::Obstacle;
use trace::Name;

use super::view::View;

/// Finds the obstacle that blocks a condition's subjects, or else a fault that is still active.
pub fn find_obstacle(condition: &Condition, view: &View<'_>) -> Option<Obstacle> {
    let decisive = decisive_comparisons(condition, view);
    decisive
        .into_iter()
        .find_map(|comparison| subject_obstacle(comparison, &comparison.target, view))
        .or_else(|| last_active_fault(view))
}

/// The comparisons that made a condition true, or keep it false.
fn decisive_comparisons<'c>(condition: &'c Condition, view: &View<'_>) -> Vec<&'c Comparison> {
    let (overall_truth, truths) = (condition.holds(view), condition.truths(view));
    let is_same = |(_, truth): &&(&Comparison, Option<bool>)| *truth == overall_truth;
    let decisive: Vec<&Comparison> = truths.iter().filter(is_same).map(|(comparison, _)| *comparison).collect();
    // Under `not`, no comparison may have the same truth value as the whole condition.
    if decisive.is_empty() { condition.comparisons() } else { decisive }
}

/// Finds the obstacle that blocks a comparison's subject, or the active fault that it names.
fn subject_obstacle(comparison: &Comparison, target: &Target, view: &View<'_>) -> Option<Obstacle> {
    match (target, comparison.function.argument) {
        (Target::Events(..), _) => None,
        (Target::Error(inner, _), _) => subject_obstacle(comparison, inner, view),
        (Target::Name(name), Argument::Fault) => {
            let fault = view.state.faults.get(&Name::new(name))?;
            let words = format!("fault {name} ({} {}) lasts", fault.kind, fault.target);
            fault.ended.is_none().then_some(Obstacle { event: fault.event, words })
        }
        (Target::Name(nodes), Argument::Nodes) => super::resources::obstacle(view, comparison.function, nodes),
        _ => view.folds().find_map(|fold| fold.obstacle(view, comparison, target)),
    }
}

/// Whether the event that made a condition true also explains it. False for values that grow with time or traffic.
pub fn is_explained_by_event(condition: &Condition) -> bool {
    const EVENT_DRIVEN: [&str; 11] = [
        "events",
        "consumers",
        "dead-letters",
        "redelivered",
        "isr",
        "leader-epoch",
        "sessions",
        "members",
        "generations",
        "done",
        "reached",
    ];
    condition.comparisons().iter().all(|comparison| EVENT_DRIVEN.contains(&comparison.function.name))
}

/// Describes the state behind a condition as a suffix for a sentence: ` (it was 312): broker-1 is down`.
pub fn describe_state(condition: &Condition, view: &View<'_>) -> String {
    let is_single_comparison = condition.comparisons().len() == 1;
    let value = |comparison: &&Comparison| {
        let is_whole_topic = matches!(comparison.target, Target::EveryPartition(_));
        let value = if is_whole_topic { None } else { view.value(comparison.function, &comparison.target) };
        let subject = if is_single_comparison {
            "it".to_owned()
        } else {
            format!("{}{}", comparison.function.name, comparison.target)
        };
        match (value?, comparison.function.unit) {
            (value, Unit::Duration) => Some(format!("{subject} was {:.1}s", value as f64 / 1e9)),
            (value, Unit::Count) => Some(format!("{subject} was {value}")),
            (value, Unit::Percent) => Some(format!("{subject} was {value}%")),
            (_, Unit::Truth) => None,
        }
    };
    let values: Vec<String> = decisive_comparisons(condition, view).iter().filter_map(value).collect();
    let values = if values.is_empty() { String::new() } else { format!(" ({})", values.join(", ")) };
    let obstacle = find_obstacle(condition, view).map_or(String::new(), |obstacle| format!(": {}", obstacle.words));
    values + &obstacle
}

/// Adds the reasons that the oracles do not know to the findings from index `first_new` on.
pub fn explain(findings: &mut Vec<Finding>, first_new: usize, view: &View<'_>) {
    for finding in findings[first_new..].iter_mut().filter(|finding| finding.signature == "unseen/retry-delay") {
        let advice = finding.participant.and_then(|topic| describe_retry_delay(topic.as_str(), view));
        finding.summary.extend(advice);
    }
    view.folds().for_each(|fold| fold.explain(view, findings, first_new));
}

/// Names the `delay` of a retry topic or queue, as a suffix. Several services may each have a delay for it.
fn describe_retry_delay(name: &str, view: &View<'_>) -> Option<String> {
    let mut consumers: Vec<_> = view.plan.consumers.iter().collect();
    consumers.sort_by_key(|consumer| &consumer.name);
    let stages =
        consumers.into_iter().flat_map(|it| it.failures.retry_stages.iter().map(move |stage| (&it.name, stage)));
    let delays = stages
        .filter(|(_, stage)| stage.to == name)
        .map(|(service, it)| format!("{service} has delay = \"{}\"", it.delay));
    Some(format!(": {} there; shorten it, or make `settle` longer", delays.reduce(|all, next| all + " and " + &next)?))
}

/// The most recently started fault that is still active.
fn last_active_fault(view: &View<'_>) -> Option<Obstacle> {
    let active = view.state.faults.iter().filter(|(_, fault)| fault.ended.is_none());
    let (name, fault) = active.max_by_key(|(_, fault)| fault.event)?;
    Some(Obstacle { event: fault.event, words: format!("fault {name} ({} {}) lasts", fault.kind, fault.target) })
}
