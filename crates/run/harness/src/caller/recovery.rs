//! Checks that the target of each caller accepts its requests again after all faults are healed.

use callers::acceptance::{Acceptance, Outcome};
use judge::FaultPeriod;
use oracle::Finding;
use plan::{Plan, Program};

use super::{CallerClient, Callers};
use crate::recovery::{FinalContext, Problem, is_allowed, seconds};

impl Callers {
    /// Whether each caller has recovered, or need not.
    pub fn have_recovered(&self, plan: &Plan, period: FaultPeriod) -> bool {
        self.0.borrow().iter().all(|client| is_allowed(plan, &client.signature()) || client.has_recovered(period))
    }

    /// Whether a caller whose recovery will be judged has not recovered yet.
    pub fn need_more_time(&self, plan: &Plan, period: FaultPeriod) -> bool {
        self.0.borrow().iter().any(|client| client.is_judged(plan) && !client.has_recovered(period))
    }

    /// Notes the callers that have recovered when the inputs stop. Their open requests get no more retries, and so prove nothing.
    pub fn note_recoveries(&self, period: FaultPeriod) {
        for client in self.0.borrow().iter().filter(|client| client.has_recovered(period)) {
            client.calls.borrow_mut().has_recovered = true;
        }
    }

    /// Returns the violations of the callers that have not recovered. A caller that cannot be judged gets a vacuity.
    pub fn judge_recovery(&self, context: &FinalContext<'_>) -> Vec<Finding> {
        let mut findings = Vec::new();
        for client in self.0.borrow().iter().filter(|client| client.is_judged(context.plan)) {
            match client.find_problem(context) {
                Some(Problem::Violation(finding)) => findings.push(finding),
                Some(Problem::Vacuity(reason)) => client.calls.borrow_mut().recovery_vacuity = Some(reason),
                None => {}
            }
        }
        findings
    }
}

impl CallerClient {
    fn signature(&self) -> String {
        format!("{}/{}", Program::UNAVAILABLE, self.target.name)
    }

    /// A caller that was never accepted has a vacuity that says so. After a late start, the faults may be the cause.
    fn is_judged(&self, plan: &Plan) -> bool {
        (self.last_accepted().is_some() || plan.programs_start.is_some()) && !is_allowed(plan, &self.signature())
    }

    /// The beginning of the latest accepted request, in nanoseconds.
    fn last_accepted(&self) -> Option<u64> {
        self.calls
            .borrow()
            .requests
            .iter()
            .rfind(|it| matches!(it.end, Some((_, Outcome::Accepted))))
            .map(|it| it.began)
    }

    /// The load balancer takes the instances in turn, so fewer requests than instances prove too little.
    fn has_recovered(&self, period: FaultPeriod) -> bool {
        let acceptance = Acceptance::new(&self.calls.borrow().requests, period);
        acceptance.after.total >= self.target.nodes.len() && acceptance.has_recovered()
    }

    fn find_problem(&self, context: &FinalContext<'_>) -> Option<Problem> {
        let (calls, period) = (self.calls.borrow(), context.period);
        let acceptance = Acceptance::new(&calls.requests, period);
        let Acceptance { before, after, unaccepted_streak, .. } = acceptance;
        if calls.has_recovered || acceptance.has_recovered() {
            return None;
        }
        let (caller, target, signature) = (&self.caller.name, &self.target.name, self.signature());
        let Some((began, result)) = calls.last_failure.as_ref().filter(|_| after.total > 0) else {
            let reason = format!(
                "it sent no request after the last fault, so nothing shows that {target} has recovered. Raise its `rate` or \
                 `phases.extension`, or add \"{signature}\" to `allow`"
            );
            return period.has_faults.then_some(Problem::Vacuity(reason));
        };
        let (earlier, time) = match period.has_faults {
            true => (
                "before the first fault",
                format!("{} after the healing", seconds(began.saturating_sub(period.healed))),
            ),
            false => ("in warm-up", format!("at {} of a run without faults", seconds(*began))),
        };
        let summary = if unaccepted_streak >= after.total - after.accepted {
            let since = self.last_accepted().map_or("its start".into(), seconds);
            format!("{target} has accepted no request of {caller} since {since}. The last one, {time}, got {result}")
        } else {
            format!(
                "{target} accepted only {} of the last {} requests of {caller}, and {} of {} {earlier}. One, {time}, got {result}",
                after.accepted, after.total, before.accepted, before.total
            )
        };
        Some(context.not_recovered(Program::SLUG, signature, summary, context.end))
    }
}
