//! Finds the conditions that a program on Kafka does not show, because they happen inside its client library.

use plan::{Comparison, Function, Plan, Problem, Target};

use crate::names::Names;

/// Checks that a function does not count something inside a program, which its requests do not show.
pub(super) fn check_observable(names: &Names, function: &Function, target: &Target) -> Result<(), Problem> {
    let Target::Name(name) = target else { return Ok(()) };
    if !names.programs.contains(name) {
        return Ok(());
    }
    let help = match function.name {
        "lag" if !names.groups.contains(name) => "give the program its `group`, and write lag(GROUP)",
        _ if names.topics.contains_key(name) => return Ok(()),
        "delivered" => "a fetch is not a poll: write lag(GROUP), or a flow to a fact",
        "failed" => "its library decides when to give up: write refused(TOPIC), or a flow",
        _ => return Ok(()),
    };
    Err(Problem::with_help(format!("`{}` cannot be observed for the program `{name}`", function.name), help))
}

/// Warns about a comparison that would need the polls or the failed sends of a program.
pub(super) fn uncounted_program(plan: &Plan, comparison: &Comparison) -> Option<Problem> {
    let target = if let Target::Error(inner, _) = &comparison.target { inner } else { &comparison.target };
    let (Target::Name(name) | Target::Partition(name, _) | Target::EveryPartition(name)) = target else { return None };
    let readers = plan.consumers.iter().filter(|it| it.topics.contains(name)).map(|it| &it.name);
    let is_written = |topic: &String| topic == name || name == "send-failed";
    let processors = plan.consumers.iter().filter(|it| it.output.as_ref().is_some_and(|it| is_written(&it.to)));
    let writers = plan.producers.iter().filter(|it| is_written(&it.topic)).map(|it| &it.name);
    let services: Vec<&String> = match comparison.function.name {
        "delivered" => readers.collect(),
        "failed" | "reached" => writers.chain(processors.map(|it| &it.name)).collect(),
        _ => return None,
    };
    let program = services.into_iter().find(|it| plan.program(it).is_some())?;
    let message = format!("`{comparison}` counts only built-in services, and not the program `{program}`");
    Some(Problem::with_help(message, "check the program with `flows`, lag(GROUP) or refused(TOPIC)"))
}
