//! Judges the results of the servers' `checks`.

use oracle::{Finding, OracleReport};
use plan::{Plan, Query};
use processes::lines::truncate;
use trace::{EventId, Name};

use crate::run_state::RunState;

/// The length at which the row in a violation is cut, in bytes.
const MAX_ROW_BYTES: usize = 300;

/// The violation of a check that returned rows.
pub struct Check(Option<Finding>);

impl Check {
    pub(super) fn new(server: Name, name: Name, rows: &[String], (event, at): (EventId, u64)) -> Check {
        Check(rows.first().map(|first| {
            let count = if rows.len() == 1 { "1 row".to_owned() } else { format!("{} rows, first", rows.len()) };
            Finding {
                oracle: Query::SLUG,
                signature: format!("{}/{name}", Query::SLUG),
                summary: format!("the check `{name}` of {server} returned {count}: {}", truncate(first, MAX_ROW_BYTES)),
                event,
                at,
                evidence: Vec::new(),
                partition: None,
            }
        }))
    }
}

/// Whether an entry of `allow` or `violation` names the violation with this oracle and signature.
pub fn names(entry: &str, oracle: &str, signature: &str) -> bool {
    entry == oracle || oracle == Query::SLUG && entry == signature
}

/// Adds the violations that the plan does not allow. Returns `None` if no check ran.
pub fn judge(plan: &Plan, state: &RunState, findings: &mut Vec<Finding>) -> Option<OracleReport> {
    let checks = state.programs.servers.checks.take();
    let facts = checks.len() as u64;
    let is_allowed = |it: &Finding| plan.expect.allow.iter().any(|entry| names(entry, it.oracle, &it.signature));
    let (allowed, violations): (Vec<_>, Vec<_>) = checks.into_iter().filter_map(|check| check.0).partition(is_allowed);
    let (allowed, count) = (allowed.len() as u64, violations.len() as u64);
    findings
        .extend(violations.into_iter().map(|it| Finding { summary: state.programs.secrets.hide(it.summary), ..it }));
    (facts > 0).then_some(OracleReport { slug: Query::SLUG, facts, vacuous: false, violations: count, allowed })
}

/// Whether the plan has a check that can fail the run.
pub fn can_fail(plan: &Plan) -> bool {
    let signatures = plan.servers.iter().flat_map(|it| it.checks.keys()).map(|name| format!("{}/{name}", Query::SLUG));
    signatures.into_iter().any(|it| !plan.expect.allow.iter().any(|entry| names(entry, Query::SLUG, &it)))
}
