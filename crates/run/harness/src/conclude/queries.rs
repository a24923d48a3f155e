//! Judges the results of the servers' `checks`.

use oracle::{Finding, OracleReport};
use plan::{Plan, Query};

/// Whether an entry of `allow` or `violation` names the violation with this oracle and signature.
pub fn names(entry: &str, oracle: &str, signature: &str) -> bool {
    entry == oracle || oracle == Query::SLUG && entry == signature
}

/// Adds the violations that the plan does not allow. Returns `None` if no check ran.
pub fn judge(plan: &Plan, checks: &[Option<Finding>], findings: &mut Vec<Finding>) -> Option<OracleReport> {
    let is_allowed = |it: &Finding| plan.expect.allow.iter().any(|entry| names(entry, it.oracle, &it.signature));
    let (allowed, violations): (Vec<_>, Vec<_>) = checks.iter().flatten().cloned().partition(is_allowed);
    let (facts, allowed, count) = (checks.len() as u64, allowed.len() as u64, violations.len() as u64);
    findings.extend(violations);
    (facts > 0).then_some(OracleReport { slug: Query::SLUG, facts, vacuous: false, violations: count, allowed })
}

/// Whether the plan has a check that can fail the run.
pub fn can_fail(plan: &Plan) -> bool {
    let signatures = plan.servers.iter().flat_map(|it| it.checks.keys()).map(|name| format!("{}/{name}", Query::SLUG));
    signatures.into_iter().any(|it| !plan.expect.allow.iter().any(|entry| names(entry, Query::SLUG, &it)))
}
