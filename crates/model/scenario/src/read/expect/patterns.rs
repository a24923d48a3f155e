//! Replaces a condition with a pattern, such as `blocked(*) > 45s`, by one condition for each topic or queue that matches.

use plan::{Bounds, Condition, Eventually, Plan, Problem, Target};

use crate::names::Names;
use crate::names::pattern::{is_pattern, matching};
use crate::read::reader::Reader;
use crate::syntax::span::Span;

/// Checks the names in an entry of `never` or `eventually`.
pub(super) fn check(reader: &mut Reader, condition: &Condition, span: Span) {
    for instance in reader.report.check(span, instances(&reader.names, condition)).unwrap_or_default() {
        reader.names.check_condition(&instance, span, &mut reader.report);
    }
}

/// Expands the checked conditions of a complete plan. A pattern skips the names for which its condition cannot fail, such as a
/// topic without a producer, unless that leaves none.
pub(crate) fn expand(names: &Names, plan: &mut Plan) {
    let bounds = Bounds { plan, is_written: &|topic, _| plan.has_writer(topic) };
    let expand = |condition: &Condition, can_fail: &dyn Fn(&Condition) -> bool| {
        let mut all = instances(names, condition).unwrap_or_default();
        if all.len() > 1 && all.iter().any(can_fail) {
            all.retain(can_fail);
        }
        all
    };
    let never = plan.expect.never.iter().map(|entry| expand(entry, &|it| bounds.always_false(it).is_none())).collect();
    let eventually = plan.expect.eventually.iter().map(|entry| {
        let conditions = expand(&entry.that, &|it| bounds.always_true(it).is_none());
        conditions.into_iter().map(|that| Eventually { that, within: entry.within }).collect()
    });
    let eventually = eventually.collect();
    plan.expect.never = flatten(plan, "never", never);
    plan.expect.eventually = flatten(plan, "eventually", eventually);
}

/// Joins the instances of all entries under `key`, and gives each the location of its entry.
fn flatten<T>(plan: &mut Plan, key: &str, entries: Vec<Vec<T>>) -> Vec<T> {
    let path = |index: usize| format!("expect.{key}.{index}");
    let locations = &mut plan.origin.locations;
    let written = Vec::from_iter((0..entries.len()).map(|index| locations.remove(&path(index))));
    let mut all = Vec::new();
    for (instances, location) in entries.into_iter().zip(written) {
        for instance in instances {
            locations.extend(location.clone().map(|location| (path(all.len()), location)));
            all.push(instance);
        }
    }
    all
}

/// The condition with each matching name in place of its pattern, or else the condition itself.
fn instances(names: &Names, condition: &Condition) -> Result<Vec<Condition>, Problem> {
    let mut patterns = Vec::new();
    for_each_pattern(&mut condition.clone(), &mut |pattern| patterns.push(pattern.clone()));
    patterns.dedup();
    let pattern = match patterns.as_slice() {
        [] => return Ok(vec![condition.clone()]),
        [pattern] => pattern,
        [first, second, ..] => {
            let message = format!("a condition can have one pattern, and this has `{first}` and `{second}`");
            return Err(Problem::with_help(message, "write a condition for each"));
        }
    };
    let kind = plan::Terms::of(names.system).topic;
    // A function on a queue broker takes a queue, also on one that has topics.
    let declared = Vec::from_iter(names.queues.iter().chain(names.subscriptions.iter()).map(String::as_str));
    let declared = if declared.is_empty() { names.topics.keys().map(String::as_str).collect() } else { declared };
    let with_name = |name: &str| {
        let mut instance = condition.clone();
        for_each_pattern(&mut instance, &mut |pattern| name.clone_into(pattern));
        instance
    };
    Ok(matching(pattern, kind, &declared)?.into_iter().map(with_name).collect())
}

fn for_each_pattern(condition: &mut Condition, visit: &mut dyn FnMut(&mut String)) {
    match condition {
        Condition::Compare(comparison) => {
            name_in(&mut comparison.target).filter(|it| is_pattern(it)).into_iter().for_each(visit)
        }
        Condition::Not(inner) => for_each_pattern(inner, visit),
        Condition::All(parts) | Condition::Any(parts) => parts.iter_mut().for_each(|it| for_each_pattern(it, visit)),
    }
}

fn name_in(target: &mut Target) -> Option<&mut String> {
    match target {
        Target::Name(name) | Target::Partition(name, _) | Target::EveryPartition(name) => Some(name),
        Target::Error(inner, _) => name_in(inner),
        Target::Cluster | Target::Events(..) => None,
    }
}
