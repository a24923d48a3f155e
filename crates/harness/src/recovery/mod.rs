//! Requires evidence that an application works again after its faults.
//!
//! `settle` decides how long the run waits for that evidence. `acceptance` judges the requests of a caller, `flows` the times at
//! which inputs passed through a flow, and `stalls` the work of programs while a broker is down.

pub(crate) mod acceptance;
mod flows;
pub(crate) mod settle;
mod stalls;

use oracle::Finding;
use plan::{Core, Plan};

pub use self::settle::Extension;
pub(crate) use self::stalls::ServedReaders;
use crate::flows::{FlowResult, Stamp};
use crate::run_state::RunState;
use crate::view::View;

const SECOND: u64 = 1_000_000_000;

/// The time from the beginning of a run's first fault to the healing of its last, in nanoseconds.
#[derive(Clone, Copy)]
pub(crate) struct FaultPeriod {
    pub began: u64,
    pub healed: u64,
    /// Without faults, both times are the start of chaos.
    pub has_faults: bool,
}

impl FaultPeriod {
    /// Valid from the start of settle, at which a fault that never ends counts as healed.
    fn of(View { plan, state, .. }: &View<'_>) -> FaultPeriod {
        let (chaos, settle) = (plan.phases.chaos_starts().nanos(), plan.phases.settle_starts().nanos());
        let began = state.faults.values().map(|fault| fault.began).min();
        let healed = state.faults.values().map(|fault| fault.ended.unwrap_or(settle).min(settle)).max();
        FaultPeriod { began: began.unwrap_or(chaos), healed: healed.unwrap_or(chaos), has_faults: began.is_some() }
    }
}

/// The facts of a finished run that all checks of recovery need.
pub(crate) struct FinalContext<'a> {
    pub plan: &'a Plan,
    pub period: FaultPeriod,
    /// The run's last event.
    pub end: Stamp,
    /// The reason why the faults outside a live core may keep a correct application from working.
    obstacle: Option<String>,
}

/// The result of a check that did not hold.
pub(crate) enum Problem {
    Violation(Finding),
    /// The reason why the check could not be made.
    Vacuity(String),
}

impl<'a> FinalContext<'a> {
    /// `exemption` is the proof of a liveness exemption, if the oracles have granted one.
    pub fn new(view: &View<'a>, exemption: Option<&str>) -> FinalContext<'a> {
        let View { plan, state, .. } = *view;
        let nodes = plan.programs.iter().flat_map(|program| plan.group(&program.service).unwrap_or_default());
        let nodes: Vec<_> = nodes.map(|node| trace::Name::new(&node)).collect();
        let mut lasting = state.faults.values().filter(|fault| fault.ended.is_none());
        let on_program = lasting.find(|fault| nodes.iter().any(|node| fault.parsed_target().contains(*node)));
        let on_program = on_program.map(|fault| format!("the fault {} {} stays", fault.kind, fault.target));
        let obstacle = exemption.map(str::to_owned).or(on_program).filter(|_| plan.core != Core::All);
        FinalContext { plan, period: FaultPeriod::of(view), end: Stamp { event: state.last, at: state.at }, obstacle }
    }

    /// Reports a missing recovery, which is a violation unless recovery may have been impossible.
    pub fn not_recovered(&self, oracle: &'static str, signature: String, summary: String, cause: Stamp) -> Problem {
        match &self.obstacle {
            Some(obstacle) => Problem::Vacuity(format!(
                "its recovery cannot be judged with this live core, since {obstacle}. Heal more nodes, or add \"{signature}\" to `allow`"
            )),
            None => Problem::Violation(finding(oracle, signature, summary, cause)),
        }
    }
}

/// Judges the callers, and the times of the flows whose matching is done. Notes in `state` whether a longer run could decide more.
pub(crate) fn judge(
    context: &FinalContext<'_>,
    results: &mut [FlowResult],
    readers: &ServedReaders,
    state: &RunState,
) -> Vec<Finding> {
    let plan = context.plan;
    let mut findings = state.callers.judge_recovery(context);
    // A caller has had its extension already. A plan that ends early accepts that a slow service fails.
    let may_extend = findings.is_empty() && !plan.ends_early && plan.max_extension().nanos() > 0;
    for (flow, result) in plan.flows.iter().zip(results) {
        let needed = flows::judge(context, flow, result).filter(|_| may_extend);
        state.settle.needed.set(state.settle.needed.get().max(needed));
        let stall = readers.find_stall(plan, flow, &result.timeline);
        let stall = stall.filter(|stall| findings.iter().all(|it| it.signature != stall.signature));
        findings.extend(stall);
    }
    findings
}

/// Whether `expect.allow` has the signature, or a beginning of it.
pub(crate) fn is_allowed(plan: &Plan, signature: &str) -> bool {
    plan.expect.allow.iter().any(|prefix| format!("{signature}/").starts_with(&format!("{prefix}/")))
}

fn finding(oracle: &'static str, signature: String, summary: String, Stamp { event, at }: Stamp) -> Finding {
    Finding { oracle, signature, summary, event, at, evidence: Vec::new(), partition: None }
}

/// For example `12.5 s`.
pub(crate) fn seconds(ns: u64) -> String {
    format!("{:.1} s", ns as f64 / 1e9)
}
