//! Finds checks that could not have failed. Any of them makes the run incomplete.

use std::collections::BTreeMap;

use judge::Summary;
use outcome::{CheckKind, CheckRecord};
use plan::patterns::Instance;
use plan::{Bound, Bounds, Condition, Fault, FaultKind, Plan, Terms};
use steps::StepKind;
use trace::Name;

use super::unacknowledged::UnacknowledgedWrites;
use super::{Effect, Recording, program_usage, queries};
use crate::topology::Topology;

/// One reason why a run proved nothing.
pub(crate) struct Vacuity {
    /// The check that was not made.
    pub check: CheckRecord,
    /// The end of the verdict's sentence.
    pub reason: String,
}

impl Vacuity {
    fn of(kind: CheckKind, subject: impl ToString, reason: &str) -> Vacuity {
        let check = CheckRecord::held(kind, subject).not_checked(reason);
        Vacuity { reason: format!("{}: {reason}", check.name()), check }
    }

    /// The entry in `RunRecord::vacuous`. `None` for an oracle, which is listed by its slug.
    pub fn entry(&self) -> Option<String> {
        (self.check.kind != CheckKind::Always).then(|| format!("{}: {}", self.check.name(), self.check.reason))
    }
}

/// Returns all vacuities, the most basic first.
pub(crate) fn find(
    plan: &Plan,
    cluster: Option<&dyn Topology>,
    recording: &Recording,
    summary: &Summary,
) -> Vec<Vacuity> {
    let callers = recording.components.callers.iter().filter_map(|it| Some((&it.name, it.calls.result().vacuity?)));
    let callers = BTreeMap::from_iter(callers).into_iter();
    let mut found: Vec<_> = callers.map(|(name, reason)| Vacuity::of(CheckKind::Caller, name, &reason)).collect();
    found.extend(faults(plan, recording));
    if cluster.is_some() && summary.total.acked == 0 && !plan.producers.is_empty() {
        let Terms { record, acknowledged, .. } = Terms::of(plan.system());
        found.push(Vacuity {
            reason: format!("no {record} was {acknowledged}"),
            ..Vacuity::of(CheckKind::Run, format!("{record}s"), &format!("none was {acknowledged}"))
        });
    }
    // An expected violation is evidence by itself, and may be what keeps services from working.
    if plan.expect.violation.is_empty() {
        found.extend(transactions(plan, recording, summary));
        found.extend(services(recording));
        let idle = program_usage::idle_programs(plan, cluster, summary).into_iter();
        let idle = idle.filter(|(service, _)| !recording.components.indirect_services.contains(*service));
        found.extend(idle.map(|(service, reason)| Vacuity::of(CheckKind::Service, service, &reason)));
    }
    found.extend(flows(recording));
    found.extend(if cluster.is_some() {
        oracles(plan, recording)
    } else {
        Vec::from_iter(without_oracles(plan, recording))
    });
    found.extend(conditions(plan, recording));
    found.extend(cluster.into_iter().flat_map(|cluster| unnoticed_outages(plan, cluster, recording)));
    found
}

/// The effect of each fault. A fault that ended before the load began counts as having hit nothing.
pub(crate) fn effects<'a>(plan: &'a Plan, recording: &'a Recording) -> impl Iterator<Item = (&'a Fault, Effect)> {
    // If faults create all topics, the scenario itself puts other faults before the load.
    let is_delayed = plan.producers.iter().all(|producer| plan.is_created_by_a_fault(&producer.topic));
    // The late start of programs is the load that a fault is meant to meet.
    let programs_began = plan.phases.programs_start.map_or(u64::MAX, |_| plan.start_of_programs().nanos());
    let load_began = recording.results.tally.first_sent_at().filter(|_| !is_delayed).map(|at| at.min(programs_began));
    plan.faults.iter().zip(&recording.effects).map(move |(fault, effect)| {
        let ended = recording.results.state.faults.get(&Name::new(&fault.id)).and_then(|state| state.ended);
        match ended.zip(load_began) {
            Some((ended, began)) if *effect == Effect::Hit && ended < began && !is_permanent(&fault.kind) => {
                let (ended, began) = (ended as f64 / 1e9, began as f64 / 1e9);
                let reason =
                    format!("it was over at {ended:.1} s, before the load began at {began:.1} s; make `warmup` longer");
                (fault, Effect::Nothing(reason))
            }
            _ => (fault, effect.clone()),
        }
    })
}

/// Whether the fault changes the cluster or its clients for the rest of the run.
pub(crate) fn is_permanent(kind: &FaultKind) -> bool {
    kind.fault_type().group() == plan::FaultGroup::Operator
        || matches!(kind, FaultKind::AddMember { .. } | FaultKind::RemoveMember { .. } | FaultKind::NewAddress { .. })
}

fn faults(plan: &Plan, recording: &Recording) -> Vec<Vacuity> {
    let required = effects(plan, recording).filter(|(fault, _)| !fault.optional);
    let vacuous = required.filter_map(|(fault, effect)| match effect {
        Effect::Hit => None,
        Effect::NeverFired => {
            let reason = fault.step.as_ref().map(|step| describe_unreached(step, &recording.steps));
            Some(Vacuity::of(
                CheckKind::Fault,
                &fault.id,
                reason.as_deref().unwrap_or("its time or condition never came"),
            ))
        }
        Effect::Nothing(reason) => Some(Vacuity::of(CheckKind::Fault, &fault.id, &reason)),
    });
    vacuous.collect()
}

/// Says that a step was not reached in chaos, and names the service's steps if it has none with that name.
pub(crate) fn describe_unreached(step: &plan::AtStep, kinds: &[StepKind]) -> String {
    let names: Vec<&str> = kinds.iter().filter(|it| it.service == step.service).map(|it| it.name.as_str()).collect();
    let known = match names.as_slice() {
        [] => "; it made no step after warm-up".to_owned(),
        _ if names.contains(&step.name.as_str()) || step.is_wildcard() => String::new(),
        _ => format!("; its steps are `{}`", names.join("`, `")),
    };
    format!("{} did not reach occurrence {} of `{}` during chaos{known}", step.service, step.nth, step.name)
}

fn transactions(plan: &Plan, recording: &Recording, summary: &Summary) -> Option<Vacuity> {
    let producers = plan.producers.iter().filter(|it| it.transactions.is_some()).map(|it| &it.name);
    let processors = plan.consumers.iter().filter(|it| it.output.as_ref().is_some_and(|it| it.exactly_once));
    // A user service decides for itself whether it uses transactions.
    let is_planned = producers.chain(processors.map(|it| &it.name)).any(|name| !recording.user_services.contains(name));
    let is_vacuous = (is_planned || summary.transactions_begun > 0) && summary.transactions_committed == 0;
    let reason = "no transaction was committed".into();
    is_vacuous.then(|| Vacuity { reason, ..Vacuity::of(CheckKind::Run, "transactions", "none was committed") })
}

/// Finds services that gave up before they had written or read anything.
fn services(recording: &Recording) -> Vec<Vacuity> {
    let has_worked = |node: &Name| recording.results.state.clients.get(node).is_some_and(|it| it.acked + it.polled > 0);
    // The instances of a service replace each other, so one that works is enough.
    let service = |node: &Name| crate::topology::service_of(*node);
    let failed: sorted::Set<&str> = recording.results.folds.failed_clients.iter().map(service).collect();
    let is_idle =
        |name: &&str| !recording.results.state.clients.keys().any(|node| service(node) == *name && has_worked(node));
    let idle = failed.into_iter().filter(is_idle);
    idle.map(|name| Vacuity::of(CheckKind::Service, name, "it failed before it had written or read a record")).collect()
}

/// Finds the flows that could not be judged, or only in part.
fn flows(recording: &Recording) -> impl Iterator<Item = Vacuity> {
    let flows = recording.results.flows.iter();
    flows.filter_map(|flow| Some(Vacuity::of(CheckKind::Flow, &flow.name, flow.vacuity.as_ref()?)))
}

/// Reports the explicitly named oracles that checked nothing, or that no oracle checked anything.
fn oracles(plan: &Plan, recording: &Recording) -> Vec<Vacuity> {
    let mut nonvacuous = recording.results.reports.iter().filter(|report| !report.vacuous);
    let idle = plan.expect.named_oracles().filter(|slug| !nonvacuous.clone().any(|report| report.slug == *slug));
    let vacuity = |slug| Vacuity {
        reason: format!("`always` asks for {slug}, which had nothing to judge"),
        ..Vacuity::of(CheckKind::Always, slug, "it had nothing to judge")
    };
    let mut found: Vec<Vacuity> = idle.map(vacuity).collect();
    if found.is_empty() && nonvacuous.next().is_none() {
        found.push(Vacuity::of(CheckKind::Run, "oracles", "none of those in `always` had anything to judge"));
    }
    found
}

/// Reports that a run without a cluster, which has no oracles, had no check or nothing to apply its checks to.
fn without_oracles(plan: &Plan, Recording { results, components, .. }: &Recording) -> Option<Vacuity> {
    let has_conditions = !(plan.expect.never.is_empty() && plan.expect.eventually.is_empty());
    if plan.expect.flows.is_empty() && !has_conditions && !results.has_user_checks && !queries::can_fail(plan) {
        return Some(Vacuity::of(
            CheckKind::Run,
            "checks",
            "the scenario has none; add `flows`, `never` or `eventually` to [expect]",
        ));
    }
    let is_idle = results.fact_count == 0 && !components.has_output;
    is_idle.then(|| Vacuity::of(CheckKind::Run, "programs", "none called a route of a stub or printed a line"))
}

/// Finds the conditions that were met because `blocked` misses the outages of producers without acknowledgements.
fn unnoticed_outages(plan: &Plan, cluster: &dyn Topology, recording: &Recording) -> Vec<Vacuity> {
    let writes = UnacknowledgedWrites { plan, recording };
    let has_result =
        |instances: Vec<Instance>, result| instances.iter().any(|it| it.condition.holds(&writes) == Some(result));
    let never = plan.expect.never.iter().filter(|it| has_result(plan.instances_of_never(it), false));
    let eventually = plan.expect.eventually.iter().map(|it| &it.that);
    let eventually = eventually.filter(|it| has_result(plan.instances_of_eventually(it), true));
    let conditions = never
        .map(|it| (CheckKind::Never, "never", it))
        .chain(eventually.map(|it| (CheckKind::Eventually, "eventually", it)));
    // Such a producer is still blocked while it has no connection.
    let is_violated = |signature: String| recording.results.findings.iter().any(|it| it.signature == signature);
    let reason = format!(
        "a producer with {} does not notice an outage; let it wait for responses, or use `leaderless`",
        cluster.wording().unacknowledged
    );
    let met = conditions.filter(|(_, key, condition)| !is_violated(format!("{key}/{condition}")));
    met.map(|(kind, _, condition)| Vacuity::of(kind, condition, &reason)).collect()
}

/// Finds `never` and `eventually` conditions that could not have failed.
fn conditions(plan: &Plan, recording: &Recording) -> Vec<Vacuity> {
    let written = recording.results.tally.written_partitions();
    let is_written = |topic: &str, index: Option<u32>| {
        let mut of_topic = written.iter().filter(|partition| partition.topic.as_str() == topic);
        // User code could have written to a topic that has no writer in the scenario, such as a dead-letter topic.
        let has_user_code = !recording.user_services.is_empty() || plan.has_programs();
        let is_open = has_user_code && !plan.has_writer(topic);
        is_open || of_topic.any(|partition| index.is_none_or(|index| partition.index == index as i32))
    };
    let bounds = Bounds { plan, is_written: &is_written };
    let vacuity = |kind: CheckKind, entry: &Condition, instance: &Instance, bound: Bound| {
        let place = instance.name.as_ref().map(|name| format!(" for {name}")).unwrap_or_default();
        Vacuity::of(kind, entry, &format!("it cannot fail{place}, since {bound}"))
    };
    let never = plan.expect.never.iter().filter_map(|entry| {
        let of_instance =
            |it: &Instance| Some(vacuity(CheckKind::Never, entry, it, bounds.always_false(&it.condition)?));
        plan.instances_of_never(entry).iter().find_map(of_instance)
    });
    let eventually = plan.expect.eventually.iter().map(|it| &it.that).filter_map(|entry| {
        let of_instance =
            |it: &Instance| Some(vacuity(CheckKind::Eventually, entry, it, bounds.always_true(&it.condition)?));
        plan.instances_of_eventually(entry).iter().find_map(of_instance)
    });
    let unknown = recording.results.never_known.iter();
    let unknown = unknown.map(|it| {
        Vacuity::of(CheckKind::Never, it, "it cannot fail, since its subject never existed or had no known value")
    });
    never.chain(eventually).chain(unknown).collect()
}
