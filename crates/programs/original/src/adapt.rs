//! Refuses the parts of a plan that an original cannot run, and removes the checks that cannot judge it.

use ::plan::{Condition, Fault, FaultKind, Plan, Trigger, Until};

use crate::product::Product;

const PRECONDITIONS: &str = "preconditions";

/// A plan whose checks can all judge the original.
pub struct Adapted {
    pub plan: Plan,
    /// The oracles that were removed.
    pub oracles: Vec<String>,
    /// The removed conditions, and the removed oracles that the scenario names, each with the reason.
    pub unchecked: Vec<(String, String)>,
    /// The entries of `expect.sometimes` that the original cannot show.
    pub marks: Vec<String>,
}

/// Checks that the plan has nothing that exists only in the built-in brokers.
///
/// # Errors
/// The first such part, and a line with `help:`.
pub fn refuse_unsupported(plan: &Plan) -> Result<(), String> {
    let original = format!("the original {}", plan.system().title());
    if let Some(flaw) = plan.machines().flaws.first() {
        let help = "add --without-flaws; a release that has the bug shows it by itself";
        return Err(format!("the flaw `{flaw}` cannot be switched on in {original}\nhelp: {help}"));
    }
    if let Some(mark) = plan.buggify.first() {
        return Err(format!("the buggify mark `{mark}` does not exist in {original}\nhelp: add --set 'buggify=[]'"));
    }
    if plan.disk.size.is_some() || plan.disk.bandwidth.is_some() {
        let help = "add --set 'disk={}'; the faults `full-disk` and `slow-disk` do reach it";
        return Err(format!("disk.size and disk.bandwidth cannot be applied to {original}\nhelp: {help}"));
    }
    let expected = &plan.expect.violation;
    if !expected.is_empty() && expected.iter().all(|slug| crate::support::is_unchecked(plan, slug)) {
        let (oracles, help) = (expected.join(", "), "`odradek confirm --simulated` compares the rest of the run");
        return Err(format!(
            "the scenario expects a violation of {oracles}, which cannot judge {original}\nhelp: {help}"
        ));
    }
    for fault in plan.faults.iter().filter(|fault| !may_be_left_out(fault)) {
        if let Some(reason) = crate::support::unsupported_reason(plan, fault) {
            let (id, help) = (&fault.id, "change the fault, or leave out --original");
            return Err(format!("the fault `{id}` cannot be injected into {original}: {reason}\nhelp: {help}"));
        }
    }
    Ok(())
}

/// Whether `[chaos]` may have drawn the fault for the original, whose limits it does not know. It draws none at events.
fn may_be_left_out(fault: &Fault) -> bool {
    fault.optional && fault.id.starts_with("chaos-") && !conditions_of(fault).any(Condition::counts_events)
}

/// The conditions for which a fault waits.
pub fn conditions_of(fault: &Fault) -> impl Iterator<Item = &Condition> {
    let start = if let Trigger::When { condition, .. } = &fault.trigger { Some(condition) } else { None };
    let later = match &fault.kind {
        FaultKind::RollingRestart { wait_for, .. } => wait_for.as_ref(),
        FaultKind::Hold { until: Until::Condition(condition), .. } => Some(condition),
        _ => None,
    };
    start.into_iter().chain(later)
}

/// Whether a condition of the plan's faults or expectations calls one of these functions.
pub fn calls_any(plan: &Plan, functions: &[&str]) -> bool {
    let expected = plan.expect.never.iter().chain(plan.expect.eventually.iter().map(|it| &it.that));
    let conditions = plan.faults.iter().flat_map(conditions_of).chain(expected);
    conditions.flat_map(Condition::comparisons).any(|it| functions.contains(&it.function.name))
}

/// Removes the conditions of `never` and `eventually` that `reason` says an observer cannot evaluate. Returns each with its reason.
pub fn remove_unobservable_conditions(
    plan: &mut Plan,
    reason: &dyn Fn(&Condition) -> Option<String>,
) -> Vec<(String, String)> {
    let mut removed = Vec::new();
    let mut is_observable = |key: &str, condition: &Condition| {
        reason(condition).map(|reason| removed.push((format!("{key} {condition}"), reason))).is_none()
    };
    plan.expect.never.retain(|condition| is_observable("never", condition));
    plan.expect.eventually.retain(|eventually| is_observable("eventually", &eventually.that));
    removed
}

pub fn remove_unobservable_checks(full_plan: &Plan, product: &dyn Product) -> Adapted {
    let mut plan = full_plan.clone();
    let mut unchecked = remove_unobservable_conditions(&mut plan, &|it| product.unobservable_reason(full_plan, it));
    let expect = &mut plan.expect;
    let oracles = full_plan.oracles().into_iter().filter(|slug| !product.can_judge(full_plan, slug));
    // `default` selects this oracle, but it checks nothing unless it is named.
    let oracles = oracles.filter(|slug| *slug != PRECONDITIONS || expect.always.iter().any(|it| it == slug));
    let oracles: Vec<String> = oracles.map(str::to_owned).collect();
    let named = oracles.iter().filter(|slug| expect.always.contains(slug) || expect.violation.contains(slug));
    unchecked.extend(named.map(|slug| (slug.clone(), "this oracle needs events from inside the brokers".to_owned())));
    expect.violation.retain(|slug| !oracles.contains(slug));
    expect.always.retain(|slug| !oracles.contains(slug));
    expect.always.extend(oracles.iter().map(|slug| format!("-{slug}")));
    plan.faults.retain(|fault| {
        let reason = crate::support::unsupported_reason(full_plan, fault);
        reason.map(|reason| unchecked.push((format!("the drawn fault {}", fault.id), reason))).is_none()
    });
    let marks = plan.expect.sometimes.iter().filter(|mark| !crate::support::can_show(full_plan, mark));
    let marks = marks.map(|mark| format!("sometimes {mark}")).collect();
    Adapted { plan, oracles, unchecked, marks }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::product;
    use crate::testing::plan;

    /// A condition that needs an event from inside a broker.
    const HIDDEN: &str = "reached(lock-expired)";

    #[test]
    fn a_scenario_whose_only_expected_violation_cannot_be_judged_is_refused() {
        let refusal =
            |expected| refuse_unsupported(&plan("controllers = 3", &format!("[expect]\nviolation = {expected}")));
        assert!(refusal("['isr-safety']").unwrap_err().starts_with("the scenario expects a violation of isr-safety"));
        assert_eq!(refusal("['isr-safety', 'lost-write']"), Ok(()));
    }

    #[test]
    fn preconditions_is_listed_as_unchecked_only_if_it_is_named() {
        let is_listed = |always| {
            let plan = plan("controllers = 3", &format!("[expect]\nalways = {always}"));
            remove_unobservable_checks(&plan, product::of(plan.system())).oracles.contains(&PRECONDITIONS.to_owned())
        };
        assert_eq!([is_listed("['default']"), is_listed("['default', 'preconditions']")], [false, true]);
    }

    fn crash(keys: &str) -> String {
        format!("[[fault]]\nkind = \"crash\"\nnode = \"broker-1\"\n{keys}\n")
    }

    #[test]
    fn flaws_buggify_marks_and_faults_at_hidden_events_are_refused_by_name() {
        let error = |plan: &Plan| refuse_unsupported(plan).err().unwrap_or_default();
        let mut with_flaw = plan("zookeepers = 1", &crash("at = \"1s\""));
        assert_eq!(error(&with_flaw), "");
        with_flaw.buggify.push("a-mark".into());
        assert!(error(&with_flaw).starts_with("the buggify mark `a-mark`"));
        with_flaw.machines_mut().unwrap().flaws.push("a-flaw".into());
        assert!(error(&with_flaw).starts_with("the flaw `a-flaw`"));
        let written = plan("zookeepers = 1", &crash(&format!("id = \"mine\"\noptional = true\nwhen = \"{HIDDEN}\"")));
        assert!(error(&written).starts_with("the fault `mine` cannot be injected"), "{}", error(&written));
    }

    #[test]
    fn hidden_conditions_marks_and_drawn_faults_are_removed_and_named() {
        let drawn = crash(&format!("id = \"chaos-1\"\noptional = true\nwhen = \"{HIDDEN}\""));
        let expect = format!("never = [\"{HIDDEN}\"]\nsometimes = [\"leader-changed\", \"lock-expired\"]");
        let full = plan("zookeepers = 1", &format!("{drawn}[expect]\n{expect}"));
        assert_eq!(refuse_unsupported(&full), Ok(()));
        let Adapted { plan, unchecked, marks, .. } = remove_unobservable_checks(&full, product::of(full.system()));
        assert!(plan.faults.is_empty() && plan.expect.never.is_empty());
        assert!(unchecked[0].0.starts_with("never ") && unchecked[1].0 == "the drawn fault chaos-1", "{unchecked:?}");
        assert_eq!(marks, ["sometimes lock-expired"]);
    }
}
