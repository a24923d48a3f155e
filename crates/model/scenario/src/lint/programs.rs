//! Warns about placeholders, stubs and facts that cannot work.

use plan::placeholders::{self, NAMES};
use plan::{Fault, FaultKind, FlowEnd, Plan, Problem, Selector};

use super::warnings::Warnings;
use crate::names::program_faults::find_named;

/// Warns of each placeholder in the programs' commands and variables for which `problem_of` has a problem.
pub(crate) fn check_placeholders(
    plan: &Plan,
    warnings: &mut Warnings<'_>,
    problem_of: fn(&Plan, &str) -> Option<Problem>,
) {
    for program in plan.programs() {
        let texts = program
            .words()
            .chain(&program.health)
            .map(|it| ("command", it))
            .chain(program.env.values().map(|it| ("env", it)));
        for (key, text) in texts {
            for problem in placeholders::find(text).filter_map(|(_, name)| problem_of(plan, name)) {
                warnings.add(&[format!("program.{}.{key}", program.service)], problem);
            }
        }
    }
}

pub(crate) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    check_placeholders(plan, warnings, unreplaced_placeholder);
    for stub in plan.stubs.iter().filter(|_| !plan.has_programs() && plan.callers.is_empty()) {
        let message = format!("nothing calls the stub `{}`: only a program can", stub.name);
        warnings.add(&[format!("stub.{}", stub.name)], Problem::with_help(message, "give a service a `command`"));
    }
    for (name, problem) in
        plan.undeclared.iter().filter_map(|it| Some((it, crate::names::undeclared::misspelling(plan, it)?)))
    {
        let flow =
            plan.expect.flows.iter().position(|flow| flow.ends().any(|end| *end == FlowEnd::Messages(name.clone())));
        warnings.add(&[flow.map_or_else(|| name.clone(), |index| format!("expect.flows.{index}"))], problem);
    }
    for (index, flow) in plan.expect.flows.iter().enumerate() {
        for problem in flow.ends().filter_map(|end| unreported_fact(plan, end)) {
            warnings.add(&[format!("expect.flows.{index}")], problem);
        }
    }
    let dialect = warnings.dialect;
    let never = plan.expect.never.iter().enumerate();
    let never = never.map(|(index, it)| (format!("expect.never.{index}"), plan.instances_of_never(it)));
    let eventually = plan.expect.eventually.iter().enumerate();
    let eventually =
        eventually.map(|(index, it)| (format!("expect.eventually.{index}"), plan.instances_of_eventually(&it.that)));
    for (path, instances) in never.chain(eventually) {
        let comparisons = instances.iter().flat_map(|it| it.condition.comparisons());
        for problem in comparisons.filter_map(|it| dialect.uncounted_program(plan, it)) {
            warnings.add_unapplied(std::slice::from_ref(&path), problem);
        }
    }
    for fault in plan.faults.iter().filter(|fault| !fault.optional) {
        if let Some(problem) = unused_link(plan, fault) {
            warnings.add_unapplied(&[format!("fault.{}", fault.id)], problem);
        }
    }
}

fn unreplaced_placeholder(plan: &Plan, name: &str) -> Option<Problem> {
    let meant = match name {
        "url" | "urls" if plan.expand("{url}", "") == "{url}" => "bootstrap",
        _ if NAMES.contains(&name) || name.len() > "bootstrap_servers".len() => return None,
        _ if name.to_ascii_lowercase().starts_with("bootstrap") || name == "brokers" => "bootstrap",
        // The short names differ by one letter from common variables in scripts, such as `{mode}` and `{uri}`.
        _ => NAMES.into_iter().find(|known| known.len() > 4 && strsim::damerau_levenshtein(known, name) <= 2)?,
    };
    let with_system = if plan.has_cluster() { format!(" with {}", plan.system().title()) } else { String::new() };
    let message = format!("`{{{name}}}` is not a placeholder{with_system}, and stays as it is");
    let help = (plan.has_cluster() || meant != "bootstrap").then(|| format!("did you mean `{{{meant}}}`?"));
    Some(Problem { message, help })
}

/// The reader accepts any fact in a scenario without programs, since a service in Rust may report it.
fn unreported_fact(plan: &Plan, end: &FlowEnd) -> Option<Problem> {
    let FlowEnd::Facts(fact) = end else { return None };
    let mut of_callers = plan.callers.iter().map(|caller| caller.fact.as_str());
    let is_called = !plan.callers.is_empty() && plan.stubs.iter().flat_map(|stub| stub.facts()).any(|it| it == fact);
    (!plan.has_programs() && !is_called && !of_callers.any(|it| it == fact)).then(|| {
        let message = format!("no program reports the fact `{fact}`; only a service in Rust could, with `did`");
        Problem::with_help(message, "give a service `command` and `facts`, or name a topic or queue")
    })
}

/// A stub has connections only to programs.
fn unused_link(plan: &Plan, fault: &Fault) -> Option<Problem> {
    let (from, Some(to)) = fault.kind.selectors() else { return None };
    let is_caller = |name: &str| {
        name == "clients" || Selector::is_emitter(name) || plan.program(name).is_some() || plan.caller(name).is_some()
    };
    let is_stub = |name: &str| plan.stub(name).is_some();
    let stub = find_named(from, &is_stub).or_else(|| find_named(to, &is_stub))?;
    let has_caller = [from, to].into_iter().any(|side| find_named(side, &is_caller).is_some());
    (!has_caller && !matches!(fault.kind, FaultKind::Isolate { .. })).then(|| {
        let message = format!("the fault does not reach `{stub}`: only programs connect to a stub");
        Problem::with_help(message, "write a program's name on the other side")
    })
}
