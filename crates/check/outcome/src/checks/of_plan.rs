//! Derives the checks that a plan asks for, and those that a rewritten plan has lost.

use plan::{Expect, Plan, Reference, System};

use super::{CheckKind, CheckRecord, Checks};

/// The entry of `expect.always` that selects all oracles.
pub(super) const DEFAULT: &str = "default";

/// Whether this is the check `always default`.
pub(super) fn is_default(check: &CheckRecord) -> bool {
    check.kind == CheckKind::Always && check.subject == DEFAULT
}

/// Whether this is the check of an oracle that `default` selects on some system.
pub(super) fn is_in_default(check: &CheckRecord) -> bool {
    let mut oracles = System::ALL.iter().flat_map(|system| system.catalogue().oracles);
    check.kind == CheckKind::Always && oracles.any(|oracle| oracle.slug == check.subject)
}

/// The checks of a plan, each as held.
pub fn declared_checks(plan: &Plan) -> Vec<CheckRecord> {
    // A new key of `[expect]` does not compile until it is listed here.
    let Expect {
        always,
        never,
        sometimes,
        eventually,
        violation,
        flows,
        reference: _,
        allow: _,
        unchecked: _,
        unchecked_services: _,
        ignored_settings: _,
        undecided: _,
        unreached: _,
        odd_inputs: _,
        max_growth: _,
        schemas: _,
    } = &plan.expect;
    let mut checks: Vec<_> = flows.iter().map(|flow| CheckRecord::held(CheckKind::Flow, flow.name())).collect();
    checks.extend(plan.reference().map(|_| CheckRecord::held(CheckKind::Flow, Reference::CHECK)));
    let queries = plan.servers.iter().flat_map(|server| server.checks.keys());
    checks.extend(queries.map(|name| CheckRecord::held(CheckKind::Query, name)));
    checks.extend(never.iter().map(|condition| CheckRecord::held(CheckKind::Never, condition)));
    checks.extend(eventually.iter().map(|entry| CheckRecord::held(CheckKind::Eventually, &entry.that)));
    let oracles = always.iter().filter(|entry| plan.has_cluster() && !entry.starts_with('-'));
    checks.extend(oracles.map(|slug| CheckRecord::held(CheckKind::Always, slug)));
    checks.extend(violation.iter().map(|slug| CheckRecord::held(CheckKind::Violation, slug)));
    // Only a sweep of seeds requires the marks.
    checks.extend(sometimes.iter().map(|mark| CheckRecord::held(CheckKind::Sometimes, mark).optional()));
    let faults = plan.faults.iter().filter(|fault| !fault.optional);
    checks.extend(faults.map(|fault| CheckRecord::held(CheckKind::Fault, &fault.id)));
    checks.extend(plan.programs().map(|program| CheckRecord::held(CheckKind::Service, &program.service)));
    checks
}

/// The checks that cannot be made while `expect.ignored_settings` or `expect.undecided` has an entry.
pub fn open_entries(plan: &Plan) -> Vec<CheckRecord> {
    let Expect { ignored_settings, undecided, .. } = &plan.expect;
    let mut checks = Vec::new();
    if !ignored_settings.is_empty() {
        let reason = format!(
            "the run ignores {}. To accept that, empty `expect.ignored_settings`, for example with --set \
             'expect.ignored_settings=[]'",
            ignored_settings.join(", ")
        );
        checks.push(CheckRecord::held(CheckKind::Applied, "the effect of all settings").not_checked(reason));
    }
    if !undecided.is_empty() {
        let reason = format!(
            "a loss could go unnoticed in {}. Write a check for each entry of `expect.undecided`, or move it to `unchecked`",
            undecided.join("; ")
        );
        checks.push(CheckRecord::held(CheckKind::Run, "every effect").not_checked(reason));
    }
    checks
}

impl Checks {
    /// All checks of a plan, as not made.
    pub fn none_made(plan: &Plan, reason: &str) -> Checks {
        declared_checks(plan).into_iter().map(|check| check.not_checked(reason)).collect()
    }

    /// The checks of `written` that `rewritten` lacks, as not made. The plans are compared, so code that rewrites a plan supplies
    /// only the reasons, and cannot omit an entry. An oracle that only `default` selects is not required.
    pub fn left_out(written: &Plan, rewritten: &Plan, reason: &dyn Fn(&CheckRecord) -> String) -> Checks {
        let (kept, kept_oracles) = (declared_checks(rewritten), rewritten.oracles());
        let lost = declared_checks(written).into_iter().filter(|check| !kept.contains(check));
        let oracles = written.oracles().into_iter().filter(|slug| !kept_oracles.contains(slug));
        let oracles = oracles.map(|slug| CheckRecord::held(CheckKind::Always, slug).optional());
        lost.chain(oracles).map(|check| check.clone().not_checked(reason(&check))).collect()
    }
}
