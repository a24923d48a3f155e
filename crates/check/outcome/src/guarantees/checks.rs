//! States what a scenario checks and permits, since a weaker check lets a weaker service pass.

use plan::{Duration, Plan, Times};

use super::aspects::*;
use super::{Change, Guarantees, switch};

/// The aspects that [`add`] states.
const ASPECTS: [&Aspect; 6] = [CHECKED, MISSING_OUTPUT, REPEATED_OUTPUT, ORDER, DEADLINE, ALLOWED];

impl Change {
    /// Whether the change is in what the scenario checks, and not in the system under test.
    pub fn is_of_check(&self) -> bool {
        ASPECTS.iter().any(|aspect| aspect.name == self.aspect)
    }
}

pub(super) fn add(plan: &Plan, all: &mut Guarantees) {
    let (yes_if, millis) = (|it: bool| if it { "yes" } else { "no" }, |it: Duration| it.nanos() / 1_000_000);
    for flow in &plan.expect.flows {
        let subject = format!("flow {}", flow.name());
        all.add(&subject, CHECKED, "yes");
        all.add(&subject, MISSING_OUTPUT, yes_if(flow.times == Times::AtMostOnce));
        all.add(&subject, REPEATED_OUTPUT, yes_if(flow.times == Times::AtLeastOnce));
        all.add(&subject, ORDER, switch(flow.order.is_some()));
        flow.within.iter().for_each(|within| all.add(&subject, DEADLINE, millis(*within)));
    }
    let expect = &plan.expect;
    expect.never.iter().for_each(|condition| all.add(&format!("never {condition}"), CHECKED, "yes"));
    for eventually in &expect.eventually {
        let subject = format!("eventually {}", eventually.that);
        all.add(&subject, CHECKED, "yes");
        all.add(&subject, DEADLINE, millis(eventually.within));
    }
    for entry in &expect.always {
        match entry.strip_prefix('-') {
            Some(left_out) => all.add(&format!("violation {left_out}"), ALLOWED, "yes"),
            None => all.add(&format!("always {entry}"), CHECKED, "yes"),
        }
    }
    expect.allow.iter().chain(&expect.violation).for_each(|it| all.add(&format!("violation {it}"), ALLOWED, "yes"));
}
