//! Makes the checks that need the whole run: those of the user, the flows, the queries, the oracles, the recovery and the conditions.

use flows::inventory::Inventory;
use flows::reference::Effects;
use flows::{ComparedRuns, Contents, FlowResult};
use judge::{ChangedBody, EndOfRun, Finding};
use plan::{Condition, Flow, Plan, Signature};
use trace::Name;

use super::recovery::{self, FinalContext};
use super::{ComponentRecords, Extension, is_excused, queries};
use crate::judge::flows::Sources;
use crate::judge::{Folds, View, obstacles};
use crate::services::failing::FailingRecords;
use crate::topology::Topology;

/// The evidence that the events do not contain.
pub(crate) struct FinalEvidence<'a> {
    /// The results of the final read and of the scan of the disks.
    pub end: EndOfRun,
    pub changed_bodies: Vec<ChangedBody>,
    pub contents: &'a Contents,
    pub failing: &'a FailingRecords,
    pub steps: &'a steps::Log,
    pub components: &'a mut ComponentRecords,
    /// Gets all messages and facts, if the plan has `learning`.
    pub inventory: &'a mut Inventory,
    /// The effects of the undisturbed run, if the plan has `expect.reference`.
    pub reference: Option<&'a Result<Effects, String>>,
}

/// Adds the findings to `folds`. Returns the extensions with which a longer run could decide more.
pub(crate) fn check(
    plan: &Plan,
    cluster: Option<&dyn Topology>,
    folds: &mut Folds,
    evidence: FinalEvidence<'_>,
) -> Vec<Extension> {
    let FinalEvidence { end, changed_bodies, contents, failing, steps, components, inventory, reference } = evidence;
    let Folds { state, history, oracles, findings, facts, flows, .. } = folds;
    let first_new = findings.len();
    // User checks and flows come first, because they describe a failure in the service's own terms.
    findings.extend(folds.user_services.run_checks(facts, (state.last, state.at)));
    if let Some(flow_history) = &folds.flow_history {
        let sources = Sources {
            plan,
            history: flow_history,
            folds: &history.folds,
            contents,
            failing,
            facts,
            router: &state.queueing.router,
            services_keep_running: cluster.is_some_and(|cluster| !cluster.stops_services_for_final_read()),
        };
        *flows = sources.with_steps(steps, |run| {
            if plan.learning.is_some() {
                let topics: sorted::Set<Name> = state.partitions.keys().map(|it| it.topic).collect();
                inventory.add_run(run, topics.into_iter().chain(state.queueing.queues.keys().copied()));
            }
            if plan.reads_all_places() {
                inventory.effects.add_run(run);
            }
            if plan.has_programs() {
                inventory.unreached = flows::unreached(run);
            }
            flows::check(run, reference.map(|reference| ComparedRuns { reference, run: &inventory.effects }))
        });
        flows.iter_mut().for_each(|flow| findings.append(&mut flow.findings));
    }
    folds.queries = queries::judge(plan, &components.queries, findings);
    let first_of_oracles = findings.len();
    for delivery in changed_bodies {
        oracles.add_changed_body(delivery);
    }
    oracles.finish(&end, findings);
    let view = View { plan, state, history, now: state.at };
    obstacles::explain(findings, first_new, &view);
    let exemptions = oracles.exemptions();
    let context = FinalContext::new(&view, exemptions.first().map(|it| it.proof.as_str()));
    // A row that fails a server's check may be under a lease or a schedule, as an input of a flow may.
    let has_failed_check = context.period.has_faults && folds.queries.as_ref().is_some_and(|it| it.violations > 0);
    let may_wait = plan.has_programs() && (has_retry_backlog(flows, findings, first_of_oracles) || has_failed_check);
    let (unrecovered, extensions) =
        recovery::judge(&context, flows, &folds.served_readers, &mut components.callers, may_wait);
    findings.splice(first_of_oracles..first_of_oracles, unrecovered);
    flows.iter_mut().for_each(|flow| findings.append(&mut flow.findings));
    recovery::add_standstill(plan, flows, &mut findings[first_new..]);
    recovery::add_forgotten_consumer(plan, &mut findings[first_new..]);
    name_allowances(plan, flows, findings);
    explain_backlog(flows, findings);
    findings.extend(components.findings());
    let is_excused = |missed: &Condition| cluster.is_some_and(|cluster| is_excused(missed, &exemptions, plan, cluster));
    findings.extend(folds.expectations.finish(state.last, state.at, is_excused));
    extensions
}

/// Whether the oracles report unfinished messages although no flow is violated. Such messages may only wait for their retry, also if their
/// inputs have got an output. If inputs are known to wait, their flows report that, and these findings are removed. An allowed
/// wait removes only those of its own topic or queue.
fn has_retry_backlog(flows: &[FlowResult], findings: &mut Vec<Finding>, first_of_oracles: usize) -> bool {
    if flows.is_empty() || findings.iter().any(|finding| finding.oracle == Flow::SLUG) {
        return false;
    }
    let has_backlog = findings[first_of_oracles..].iter().any(is_backlog);
    let mut of_oracles = findings.split_off(first_of_oracles);
    of_oracles.retain(|finding| !is_backlog(finding) || !flows.iter().any(|flow| reports_wait(flow, finding)));
    findings.append(&mut of_oracles);
    has_backlog
}

/// Whether an oracle's finding is about messages that are not processed yet.
fn is_backlog(finding: &Finding) -> bool {
    let signature = Signature(&finding.signature);
    ["unseen", "liveness/lag", "liveness/unsubscribed"].iter().any(|stem| signature.begins_with(stem))
}

/// Gives the oracles' findings about unfinished messages the steps of such a message, if no flow is violated.
fn explain_backlog(flows: &mut [FlowResult], findings: &[Finding]) {
    if findings.iter().any(|finding| finding.oracle == Flow::SLUG) {
        return;
    }
    for finding in findings.iter().filter(|finding| is_backlog(finding)) {
        let place = finding.subject.topic_or_queue();
        if let Some(flow) = flows.iter_mut().find(|flow| flow.has_held_input_in(place)) {
            flow.explain_with_held_input(&finding.signature);
        }
    }
}

/// Whether the flow has reported waiting inputs, or allows them to wait in the finding's topic or queue.
fn reports_wait(flow: &FlowResult, finding: &Finding) -> bool {
    if flow.timeline.has_waiting {
        return true;
    }
    let Some(name) = finding.subject.topic_or_queue() else { return false };
    flow.timeline.allowed_waiting_places.iter().any(|place| place == name.as_str())
}

/// Says how to accept the loss of a message that no flow has missed, such as a heartbeat or the reply to a caller that has left.
fn name_allowances(plan: &Plan, flows: &[FlowResult], findings: &mut [Finding]) {
    if !plan.has_programs() || flows.is_empty() || flows.iter().any(|flow| flow.success.is_none()) {
        return;
    }
    for finding in findings.iter_mut().filter(|it| Signature(&it.signature).is_dropped_message()) {
        let Finding { summary, signature, .. } = finding;
        *summary =
            format!("{summary}. All flows hold; if the loss is harmless, add to [expect]: allow = [\"{signature}\"]");
    }
}
