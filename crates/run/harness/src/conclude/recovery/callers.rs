//! Checks that the target of each caller accepts its requests again after all faults are healed.

use callers::Calls;
use callers::acceptance::{Acceptance, Outcome};
use judge::FaultPeriod;
use judge::Finding;
use plan::Endpoint;
use plan::{Plan, Program};

use super::{FinalContext, Problem, is_allowed, seconds};

/// The requests that one caller has sent to its target.
pub struct CallerHistory {
    /// The caller's name.
    pub name: String,
    /// The service that gets the requests.
    pub target: Endpoint,
    /// The requests.
    pub calls: Calls,
}

impl CallerHistory {
    /// Whether the target has recovered, or need not.
    pub fn is_settled(&self, plan: &Plan, period: FaultPeriod) -> bool {
        is_allowed(plan, &self.signature()) || self.has_recovered(period)
    }

    /// Whether the recovery will be judged, and has not shown yet.
    pub fn needs_more_time(&self, plan: &Plan, period: FaultPeriod) -> bool {
        self.is_judged(plan) && !self.has_recovered(period)
    }

    /// Notes a recovery when the inputs stop. The open requests get no more retries, and so prove nothing.
    pub fn note_recovery(&mut self, period: FaultPeriod) {
        self.calls.has_recovered |= self.has_recovered(period);
    }

    /// Returns the violation of a caller that has not recovered. A caller that cannot be judged gets a vacuity.
    pub(super) fn judge(&mut self, context: &FinalContext<'_>) -> Option<Finding> {
        match self.is_judged(context.plan).then(|| self.find_problem(context))?? {
            Problem::Violation(finding) => return Some(finding),
            Problem::Vacuity(reason) => self.calls.recovery_vacuity = Some(reason),
        }
        None
    }

    fn signature(&self) -> String {
        format!("{}/{}", Program::UNAVAILABLE, self.target.name)
    }

    /// A caller that was never accepted has a vacuity that says so. After a late start, the faults may be the cause.
    fn is_judged(&self, plan: &Plan) -> bool {
        (self.last_accepted().is_some() || plan.phases.programs_start.is_some()) && !is_allowed(plan, &self.signature())
    }

    /// The beginning of the latest accepted request, in nanoseconds.
    fn last_accepted(&self) -> Option<u64> {
        self.calls.requests.iter().rfind(|it| matches!(it.end, Some((_, Outcome::Accepted)))).map(|it| it.began)
    }

    /// The load balancer takes the instances in turn, so fewer requests than instances prove too little.
    fn has_recovered(&self, period: FaultPeriod) -> bool {
        let acceptance = Acceptance::new(&self.calls.requests, period);
        acceptance.after.total >= self.target.nodes.len() && acceptance.has_recovered()
    }

    fn find_problem(&self, context: &FinalContext<'_>) -> Option<Problem> {
        let (calls, period) = (&self.calls, context.period);
        let acceptance = Acceptance::new(&calls.requests, period);
        let Acceptance { before, after, unaccepted_streak, .. } = acceptance;
        if calls.has_recovered || acceptance.has_recovered() {
            return None;
        }
        let (caller, target, signature) = (&self.name, &self.target.name, self.signature());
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
