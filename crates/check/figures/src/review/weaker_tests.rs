//! Finds the faults and checks that a change has removed from a scenario, and that are no guarantee of its snapshot.

use std::collections::BTreeSet;
use std::mem::discriminant;

use plan::{Fault, Plan, Reference};
use scenario::Scenario;

use super::Row;

const WITHOUT_FAULT: &str = "the test no longer shows what this fault does";
const WITHOUT_CHECK: &str = "a service that violates it would pass";

/// A row for each fault or check that only the base has. `plans` are those of the two scenarios, or of their tables.
pub fn weaker_tests(base: &Scenario, new: &Scenario, plans: [&Plan; 2], is_table: bool) -> Vec<Row> {
    let mut rows = Vec::new();
    for fault in removed_faults(plans) {
        rows.push(Row::weaker(format!("fault {}", fault.id), ["injected", "removed"], WITHOUT_FAULT));
    }
    if !is_table && base.chaos.is_some() && new.chaos.is_none() {
        rows.push(Row::weaker(
            "faults of [chaos]".into(),
            ["drawn", "removed"],
            "a sweep no longer searches for failures",
        ));
    }
    if is_table && !base.has_quick_table() && new.has_quick_table() {
        rows.push(Row::weaker(
            "crash points".into(),
            ["all", "quick"],
            "a bug that only the other cells show would pass",
        ));
    }
    let [earlier, later] = [checks(plans[0], plans[1]), checks(plans[1], plans[0])];
    rows.extend(
        earlier.difference(&later).map(|name| Row::weaker(name.clone(), ["checked", "removed"], WITHOUT_CHECK)),
    );
    rows.extend(
        new_exceptions(plans)
            .map(|name| Row::weaker(format!("reference: {name}"), ["compared", "left out"], WITHOUT_CHECK)),
    );
    rows.extend(new_gaps(plans).map(|name| Row::weaker(name, ["must be reached", "unreached"], WITHOUT_CHECK)));
    rows.extend(narrower_flows(plans).map(|name| Row::weaker(name, ["judged", "left out"], WITHOUT_CHECK)));
    rows
}

/// The written faults of the kinds of which fewer are left. A fault that has only moved keeps its kind, and may get another id.
fn removed_faults([base, new]: [&Plan; 2]) -> Vec<&Fault> {
    let is_written = |fault: &&Fault| !fault.id.starts_with("chaos-");
    let mut removed: Vec<&Fault> = base.faults.iter().filter(is_written).collect();
    let mut left: Vec<&Fault> = new.faults.iter().filter(is_written).collect();
    let is_equal: fn(&Fault, &Fault) -> bool = |one, other| one.kind == other.kind && one.trigger == other.trigger;
    let is_similar: fn(&Fault, &Fault) -> bool = |one, other| discriminant(&one.kind) == discriminant(&other.kind);
    for is_kept in [is_equal, is_similar] {
        removed.retain(|fault| {
            let counterpart = left.iter().position(|other| is_kept(fault, other));
            counterpart.map(|index| left.remove(index)).is_none()
        });
    }
    removed
}

/// The names of a plan's checks. Those of a flow that `other` lacks are left out, since the flow itself has a row.
fn checks(plan: &Plan, other: &Plan) -> BTreeSet<String> {
    let mut checks = BTreeSet::new();
    for flow in plan.expect.flows.iter().filter(|flow| other.expect.flows.iter().any(|it| it.name() == flow.name())) {
        checks.extend(flow.values.iter().map(|check| format!("flow {}: value of {}", flow.name(), check.field())));
    }
    for server in &plan.servers {
        checks.extend(server.checks.keys().map(|name| format!("check {name} of {}", server.name)));
    }
    checks.extend(plan.expect.sometimes.iter().map(|mark| format!("sometimes {mark}")));
    let switches = [
        ("reference", plan.expect.reference.is_some()),
        ("odd_inputs", plan.expect.odd_inputs),
        ("max_growth", plan.expect.max_growth.is_some()),
        ("unreached", plan.expect.unreached.is_some()),
    ];
    checks.extend(switches.into_iter().filter(|(_, is_on)| *is_on).map(|(name, _)| name.to_owned()));
    checks
}

/// The entries of `reference.except` and `reference.except_words` that the base lacks.
fn new_exceptions([base, new]: [&Plan; 2]) -> impl Iterator<Item = String> {
    let exceptions = |reference: &Reference| {
        let former = || format!("{} {}", Reference::FORMER_WORDS, Reference::FORMER_CIRCUMSTANCES);
        let words = reference.except_words.as_ref().map_or_else(former, |words| words.join(" "));
        let words = words.split_whitespace().map(|word| format!("names with the word {word}"));
        Vec::from_iter(reference.except.iter().cloned().chain(words))
    };
    let both = base.expect.reference.iter().zip(&new.expect.reference);
    both.flat_map(move |(base, new)| {
        let known = exceptions(base);
        exceptions(new).into_iter().filter(move |entry| !known.contains(entry))
    })
}

/// The entries of `unreached` that the base lacks.
fn new_gaps([base, new]: [&Plan; 2]) -> impl Iterator<Item = String> {
    let both = base.expect.unreached.iter().zip(&new.expect.unreached);
    both.flat_map(|(base, new)| new.iter().filter(|gap| !base.contains(gap)).cloned())
}

/// The inputs that a flow no longer judges, because of its `sent_by`.
fn narrower_flows([base, new]: [&Plan; 2]) -> impl Iterator<Item = String> {
    new.expect.flows.iter().filter(|flow| !flow.sent_by.is_empty()).filter_map(|flow| {
        let earlier = &base.expect.flows.iter().find(|it| it.name() == flow.name())?.sent_by;
        let is_narrower = earlier.is_empty() || earlier.iter().any(|sender| !flow.sent_by.contains(sender));
        is_narrower.then(|| format!("flow {}: inputs not sent by {}", flow.name(), flow.sent_by.join(" or ")))
    })
}
