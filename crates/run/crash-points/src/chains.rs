//! Joins short trials into one run, since starting and ending a run costs more than such a trial's own seconds.
//!
//! A chain can only show that a trial passes without any effect. Every other trial runs alone, so no failure comes from a chain.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use results::crash_points::{Failure, Load, Outcome, Row};
use runner::Report;
use scenario::{Burst, Duration, Fault, Plan, Trigger};
use sim::{Conclusion, FlowRecord};

use crate::base_run::BaseRun;
use crate::faults::LATENESS;
use crate::plans::RATE;
use crate::runs::Trials;

/// A shorter chain saves less than its failure would cost.
const MIN_LINKS: usize = 3;
const MAX_LINKS: usize = 8;
/// The least time between the end of one trial's chaos and the beginning of the next.
const GAP: Duration = Duration::from_secs(4);

/// A trial, by the index of its cell and its index among that cell's plans.
pub type TrialId = (usize, usize);

/// A trial of a chain, with the plan that it has alone.
type Link<'a> = (TrialId, &'a Plan);

/// The chains of a round. All threads share them.
#[derive(Default)]
pub struct Chains<'a> {
    chains: Vec<Chain<'a>>,
    /// The indexes of each trial's chain and link.
    places: BTreeMap<TrialId, (usize, usize)>,
}

struct Chain<'a> {
    plan: Plan,
    base: &'a BaseRun,
    /// The time of each link from the start of chaos.
    starts: Vec<Duration>,
    /// Set by the first trial that needs it. `None` if the run has no report.
    report: OnceLock<Option<Report>>,
}

impl<'a> Chains<'a> {
    /// Joins the trials of these cells that have the same failure and continue the same run.
    pub fn new<'c>(cells: impl Iterator<Item = (usize, &'c Trials<'a>)>, rows: &[Row]) -> Chains<'a>
    where
        'a: 'c,
    {
        let mut groups: Vec<(Failure, &BaseRun, Vec<Link<'_>>)> = Vec::new();
        // Only a trial's own count of occurrences tells apart the rows of one step.
        for (cell, trials) in cells.filter(|(_, it)| rows[it.row].repeats == 0 && rows[it.row].follows.is_none()) {
            let plans = trials.plans.iter().enumerate();
            for (index, (plan, base)) in plans.filter(|(_, (plan, base))| is_short(trials.failure, plan, base)) {
                match groups.iter_mut().find(|it| it.0 == trials.failure && std::ptr::eq(it.1, *base)) {
                    Some((.., links)) => links.push(((cell, index), plan)),
                    // The likeliest trial runs alone, so that its bug is found without the cost of a chain.
                    None => groups.push((trials.failure, base, Vec::new())),
                }
            }
        }
        let mut all = Chains::default();
        for (_, base, links) in groups.iter().filter(|(.., links)| links.len() >= MIN_LINKS) {
            for links in links.chunks(links.len().div_ceil(links.len().div_ceil(MAX_LINKS))) {
                all.places.extend(links.iter().enumerate().map(|(link, (id, _))| (*id, (all.chains.len(), link))));
                all.chains.push(Chain::new(base, links.iter().map(|(_, plan)| *plan)));
            }
        }
        all
    }

    /// The report that stands for a trial, or `None` if it must run alone. `run` is called once for each chain.
    pub fn report_of(&self, trial: TrialId, run: impl FnOnce(&Plan) -> Option<Report>) -> Option<Report> {
        let (chain, link) = self.places.get(&trial).map(|(chain, link)| (&self.chains[*chain], *link))?;
        let mut report = chain.report.get_or_init(|| run(&chain.plan)).clone().filter(|it| chain.clears(link, it))?;
        report.total_cpu_seconds /= chain.starts.len() as f64;
        report.record.flows.clone_from(&chain.base.flows);
        report.programs.iter_mut().for_each(|programs| programs.steps.clear());
        Some(report)
    }
}

/// Whether a trial is one brief reset, delay or error. Later inputs would repair the state that a last backlog leaves.
fn is_short(failure: Failure, plan: &Plan, base: &BaseRun) -> bool {
    let is_brief = |fault: &Fault| fault.kind.lasts().is_some_and(|lasts| lasts <= LATENESS);
    let is_prompt = |flow: &FlowRecord| flow.longest_delay_ms.is_none_or(|delay| delay < GAP.millis());
    matches!(failure, Failure::RequestLost | Failure::ResponseLost | Failure::Late | Failure::Error)
        && matches!(&plan.faults[..], [fault] if is_brief(fault))
        && base.load != Load::LastBacklog
        && base.flows.iter().all(is_prompt)
}

impl<'a> Chain<'a> {
    fn new<'p>(base: &'a BaseRun, links: impl Iterator<Item = &'p Plan>) -> Chain<'a> {
        let (mut plan, mut starts) = (base.plan.clone(), Vec::new());
        (plan.phases.chaos, plan.extension) = (Duration::ZERO, Some(Duration::ZERO));
        plan.bursts.values_mut().for_each(Vec::clear);
        for link in links {
            let (start, fault) = (plan.phases.chaos, &link.faults[0]);
            let id = format!("{}-{}", fault.id, starts.len() + 1);
            plan.fault_steps.insert(id.clone(), link.fault_steps[&fault.id].clone());
            plan.faults.push(Fault { id, trigger: Trigger::At(start), ..fault.clone() });
            for (source, bursts) in &link.bursts {
                let moved = bursts.iter().map(|burst| Burst::new(start.plus(burst.at), burst.count));
                plan.bursts.entry(source.clone()).or_default().extend(moved);
            }
            // Each link begins at the same moment between two inputs.
            let length = link.phases.chaos.plus(GAP).millis().next_multiple_of(RATE.interval().millis());
            plan.phases.chaos = start.plus(Duration::from_millis(length));
            plan.expect.never.clone_from(&link.expect.never);
            starts.push(start);
        }
        // A program that exits stays down until settle, since its boots would cost more than the chain saves.
        plan.programs.iter_mut().for_each(|program| program.restart = plan.phases.chaos);
        Chain { plan, base, starts, report: OnceLock::new() }
    }

    /// Whether the run has passed, and this link has left nothing that the table shows: a repeated output, or a new kind of step.
    fn clears(&self, link: usize, Report { record, programs, .. }: &Report) -> bool {
        let end = self.starts.get(link + 1).map_or(u64::MAX, |next| next.nanos());
        let steps = programs.iter().flat_map(|programs| &programs.steps);
        let mut new_steps = steps.filter(|kind| self.base.kind(&kind.service, &kind.name).is_none());
        record.conclusion() == Conclusion::Pass
            && Outcome::of(record, &self.base.flows) <= Outcome::Twice
            && record.flows.iter().all(|flow| !flow.lasting_faults.contains(&self.plan.faults[link].id))
            && !new_steps.any(|kind| (self.starts[link].nanos()..end).contains(&kind.occurrences[0].at_ns))
    }
}
