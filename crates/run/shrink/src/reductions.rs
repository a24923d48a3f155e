//! Generates smaller candidates from a plan. Each reduction returns its most aggressive candidate first.

use plan::{Condition, Duration, Plan, Rate, Signature, Trigger, Value};

use crate::queue;
use crate::queue::{fewer_options, smaller_topology};

/// A function from a plan to smaller candidates.
pub type Reduction = fn(&Plan) -> Vec<Plan>;

/// The reductions that shorten the run.
const DURATION_REDUCTIONS: &[Reduction] = &[shorter_run, shorter_settle];

/// All other reductions, except for removing faults.
const OTHER_REDUCTIONS: &[Reduction] = &[
    fewer_clients,
    fewer_partitions,
    smaller_topology,
    fewer_options,
    fewer_nodes,
    shorter_faults,
    earlier_events,
    slower_clients,
    without_extras,
];

/// The losses of messages that a removed queue, binding or argument causes by itself.
const ROUTING_LOSSES: [&str; 3] =
    ["lost-write/unroutable", "lost-write/dead-letter-dropped", "lost-write/delivery-limit"];

/// Selects the reductions for a signature: those that shorten the run, and the others. Omits any that would cause the
/// failure by themselves.
pub fn for_signature(signature: &str) -> (&'static [Reduction], &'static [Reduction]) {
    match Signature(signature).oracle() {
        // A shorter settle phase could itself cause the failure: the cluster has less time to recover, or a user's
        // service to finish.
        "liveness" | "service" => (&[shorter_run], OTHER_REDUCTIONS),
        // Keep the brokers, clients and duration: two brokers never reach an ISR of three, and 300 records take time to
        // send.
        "eventually" => (&[], &[fewer_partitions, shorter_faults, without_extras]),
        "never" => (&[shorter_run], &[fewer_partitions, shorter_faults, without_extras]),
        // Keep the durations: a fault that is too short or never begins hits nothing.
        "vacuous" => (&[], &[fewer_partitions, without_extras]),
        _ if ROUTING_LOSSES.iter().any(|loss| signature.starts_with(loss)) => {
            (DURATION_REDUCTIONS, &[fewer_clients, fewer_nodes, shorter_faults, slower_clients, without_extras])
        }
        _ => (DURATION_REDUCTIONS, OTHER_REDUCTIONS),
    }
}

/// The plan with a change, unless that changes nothing.
pub fn candidate_with(plan: &Plan, change: impl FnOnce(&mut Plan)) -> Option<Plan> {
    let mut smaller = plan.clone();
    change(&mut smaller);
    remove_unused_entries(&mut smaller);
    smaller.derive_routes();
    smaller.apply_definitions();
    (smaller != *plan).then_some(smaller)
}

/// Removes the entries of groups that the plan no longer has.
fn remove_unused_entries(plan: &mut Plan) {
    let has_programs = plan.has_programs();
    let Some(cluster) = &mut plan.cluster else { return };
    // A program may be in a group that the plan does not name.
    if let Some(groups) = cluster.groups_mut()
        && !has_programs
    {
        groups.retain(|group| plan.consumers.iter().any(|it| it.group.as_ref() == Some(&group.name)));
    }
}

fn machines_of(plan: &mut Plan) -> &mut plan::Machines {
    plan.machines_mut().expect("only a plan with a cluster has these reductions")
}

fn quorum_of(plan: &mut Plan) -> &mut plan::Quorum {
    plan.quorum_mut().expect("only a plan with an ensemble or controllers has these reductions")
}

fn topics_of(plan: &mut Plan) -> &mut Vec<plan::Topic> {
    plan.topics_mut().expect("only a plan with topics has these reductions")
}

fn half(duration: Duration, min_ms: u64) -> Duration {
    // Round to whole milliseconds to keep the shrunk plan readable.
    Duration::from_millis((duration.millis() / 2).max(min_ms.min(duration.millis())))
}

/// Removes notes and conditions, because they refer to topics and clients that could otherwise be removed.
pub fn without_expectations(plan: &Plan) -> Vec<Plan> {
    let simple = candidate_with(plan, |plan| {
        plan.notes.clear();
        plan.expect.never.clear();
        plan.expect.eventually.clear();
        plan.expect.sometimes.clear();
    });
    simple.into_iter().chain(candidate_with(plan, |plan| plan.notes.clear())).collect()
}

fn fewer_clients(plan: &Plan) -> Vec<Plan> {
    let mut smaller = Vec::new();
    for index in 0..plan.consumers.len() {
        smaller.extend(candidate_with(plan, |plan| drop(plan.consumers.remove(index))));
        smaller.extend(candidate_with(plan, |plan| plan.consumers[index].count = 1));
    }
    for index in 0..plan.producers.len() {
        smaller.extend(candidate_with(plan, |plan| drop(plan.producers.remove(index))));
        smaller.extend(candidate_with(plan, |plan| plan.producers[index].count = 1));
    }
    smaller.extend((0..plan.services.len()).filter_map(|it| candidate_with(plan, |plan| plan.services[it].count = 1)));
    smaller
}

fn fewer_partitions(plan: &Plan) -> Vec<Plan> {
    let mut smaller = Vec::new();
    for index in 0..plan.topics().len() {
        smaller.extend(candidate_with(plan, |plan| drop(topics_of(plan).remove(index))));
        for partitions in [1, plan.topics()[index].partitions / 2, plan.topics()[index].partitions - 1] {
            if (1..plan.topics()[index].partitions).contains(&partitions) {
                smaller.extend(candidate_with(plan, |plan| {
                    let topic = &mut topics_of(plan)[index];
                    topic.partitions = partitions;
                    if let Some(assignment) = &mut topic.assignment {
                        assignment.truncate(partitions as usize);
                    }
                }));
            }
        }
    }
    smaller
}

fn fewer_nodes(plan: &Plan) -> Vec<Plan> {
    let mut smaller = Vec::new();
    if plan.quorum().zookeepers > 1 {
        smaller.extend(candidate_with(plan, |plan| quorum_of(plan).zookeepers = 1));
    }
    if plan.quorum().controllers > 1 && !plan.quorum().combined {
        smaller.extend(candidate_with(plan, |plan| quorum_of(plan).controllers = 1));
    }
    if plan.machines().brokers > 1 {
        smaller.extend(candidate_with(plan, remove_broker));
        smaller.extend(candidate_with(plan, |plan| {
            remove_broker(plan);
            let brokers = plan.machines().brokers;
            for topic in plan.topics_mut().into_iter().flatten() {
                topic.replication = topic.replication.min(brokers);
            }
        }));
    }
    smaller
}

/// Removes a broker, and lowers the replication of the groups' internal topics to fit. Otherwise no group would get a
/// coordinator, which is a different failure.
fn remove_broker(plan: &mut Plan) {
    machines_of(plan).brokers -= 1;
    queue::fit_to_brokers(plan);
    let max_factor = i64::from(plan.machines().brokers);
    for (setting, is_used) in [
        ("offsets.topic.replication.factor", plan.consumers.iter().any(|consumer| consumer.group.is_some())),
        ("share.coordinator.state.topic.replication.factor", plan.has_share_groups()),
        ("share.coordinator.state.topic.min.isr", plan.has_share_groups()),
    ] {
        if is_used && plan.machines().config.integer(setting) > max_factor {
            machines_of(plan).config.set(setting, Value::Integer(max_factor));
        }
    }
}

/// How long chaos must last for every timed fault to begin and end. A fault at an event fires at the earliest when its count starts.
pub fn min_chaos(plan: &Plan) -> Duration {
    let last = plan.faults.iter().filter_map(|fault| match fault.trigger {
        Trigger::At(at) => Some(at.plus(fault.kind.lasts().unwrap_or(Duration::ZERO))),
        Trigger::When { ref condition, .. } => {
            let (_, since, _) = condition.as_events_at_least()?;
            Some(since.plus(fault.kind.lasts().unwrap_or(Duration::ZERO)))
        }
    });
    last.max().unwrap_or(Duration::ZERO).plus(Duration::from_millis(501))
}

fn shorter_run(plan: &Plan) -> Vec<Plan> {
    let needed = min_chaos(plan).min(plan.phases.chaos);
    let minimal_chaos = candidate_with(plan, |plan| plan.phases.chaos = needed);
    let chaos = candidate_with(plan, |plan| plan.phases.chaos = half(plan.phases.chaos, 1_000));
    let warmup = candidate_with(plan, |plan| plan.phases.warmup = half(plan.phases.warmup, 1_000));
    [minimal_chaos, chaos, warmup].into_iter().flatten().collect()
}

/// Halves the settle phase, or cuts the idle end of chaos and adds half of it to settle.
fn shorter_settle(plan: &Plan) -> Vec<Plan> {
    let shorter = candidate_with(plan, |plan| plan.phases.settle = half(plan.phases.settle, 5_000));
    let idle_ms = plan.phases.chaos.millis().saturating_sub(min_chaos(plan).millis());
    let shifted = candidate_with(plan, |plan| {
        plan.phases.chaos = Duration::from_millis(plan.phases.chaos.millis() - idle_ms);
        plan.phases.settle = plan.phases.settle.plus(Duration::from_millis(idle_ms / 2));
    });
    shorter.into_iter().chain(shifted).collect()
}

fn shorter_faults(plan: &Plan) -> Vec<Plan> {
    let halve_duration = |index: usize| {
        let lasts = plan.faults[index].kind.lasts().filter(|lasts| lasts.millis() > 200)?;
        candidate_with(plan, |plan| plan.faults[index].kind.set_lasts(half(lasts, 200)))
    };
    (0..plan.faults.len()).filter_map(halve_duration).collect()
}

/// Lets a fault that waits for the n-th event of a kind fire at an earlier one, or without its delay.
fn earlier_events(plan: &Plan) -> Vec<Plan> {
    let mut smaller = Vec::new();
    for (index, fault) in plan.faults.iter().enumerate() {
        let Trigger::When { condition, after } = &fault.trigger else { continue };
        let Some((kind, since, nth)) = condition.as_events_at_least() else { continue };
        let mut variants = vec![(1, *after), (nth / 2, *after), (nth - 1, *after), (nth, Duration::ZERO)];
        variants.dedup();
        for (nth, after) in variants.into_iter().filter(|(nth, _)| *nth >= 1) {
            let condition = Condition::events_at_least(plan.system(), kind, since, nth);
            smaller
                .extend(candidate_with(plan, |plan| plan.faults[index].trigger = Trigger::When { condition, after }));
        }
    }
    smaller
}

fn slower_clients(plan: &Plan) -> Vec<Plan> {
    let slower = |index: usize| {
        let rate = plan.producers[index].rate;
        let half = Rate { count: rate.count / 2, ..rate };
        (half.count > 0).then(|| candidate_with(plan, |plan| plan.producers[index].rate = half))?
    };
    (0..plan.producers.len()).filter_map(slower).collect()
}

/// Removes the faults' `max_down`, packet loss, the bandwidth limit, tombstones, bursts, old timestamps, or buggify marks.
pub fn without_extras(plan: &Plan) -> Vec<Plan> {
    let limits = candidate_with(plan, |plan| plan.faults.iter_mut().for_each(|fault| fault.max_down = None));
    let loss = candidate_with(plan, |plan| plan.network.loss = plan::Ratio(0));
    let bandwidth = candidate_with(plan, |plan| plan.network.bandwidth = None);
    let tombstones = candidate_with(plan, |plan| plan.producers.iter_mut().for_each(|it| it.tombstones = None));
    let bursts = candidate_with(plan, |plan| plan.set_bursts(&[]));
    let ages = candidate_with(plan, |plan| plan.producers.iter_mut().for_each(|it| it.timestamp_age = None));
    let marks = (0..plan.buggify.len()).map(|index| candidate_with(plan, |plan| drop(plan.buggify.remove(index))));
    let marks: Vec<_> = std::iter::once(candidate_with(plan, |plan| plan.buggify.clear())).chain(marks).collect();
    [limits, loss, bandwidth, tombstones, bursts, ages].into_iter().chain(marks).flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(chaos: &str, settle: &str) -> Plan {
        let text = format!(
            "schema = 1\nname = \"s\"\nintent = \"i\"\nseed = 1\n[cluster]\nbrokers = 3\nzookeepers = 1\n\
             [phases]\nwarmup = \"2s\"\nchaos = \"{chaos}\"\nsettle = \"{settle}\"\n\
             [[fault]]\nid = \"dead\"\nat = \"6s\"\nkind = \"crash\"\nnode = \"broker-1\"\ndown = \"2s\"\n"
        );
        scenario::parse_plan("plan.toml", &text).unwrap_or_else(|error| panic!("{error}"))
    }

    #[test]
    fn every_shorter_run_ends_sooner() {
        for (chaos, settle) in [("30s", "60s"), ("30s", "5s"), ("9s", "5s"), ("7s", "5s")] {
            let plan = plan(chaos, settle);
            let shorter: Vec<Plan> = DURATION_REDUCTIONS.iter().flat_map(|reduction| reduction(&plan)).collect();
            assert!(!shorter.is_empty(), "{chaos}, {settle}");
            for shorter in shorter {
                assert!(shorter.phases.end() < plan.phases.end(), "{:?} of {:?}", shorter.phases, plan.phases);
            }
        }
    }

    fn plan_with_group() -> Plan {
        let text = "schema = 1\nname = \"s\"\nintent = \"i\"\nseed = 1\n[cluster]\nbrokers = 3\nzookeepers = 1\n\
                    [[topic]]\nname = \"t\"\npartitions = 4\nreplication = 1\n\
                    [[consumer]]\nname = \"c\"\ncount = 2\ngroup = \"g\"\ntopics = [\"t\"]\n\
                    [phases]\nwarmup = \"2s\"\nchaos = \"1s\"\nsettle = \"5s\"\n";
        scenario::parse_plan("plan.toml", text).unwrap_or_else(|error| panic!("{error}"))
    }

    #[test]
    fn condition_and_vacuity_failures_keep_their_consumers_and_cluster() {
        let plan = plan_with_group();
        let keeps = |smaller: &Plan| (&smaller.consumers, smaller.machines()) == (&plan.consumers, plan.machines());
        let all_keep = |signature| {
            for_signature(signature).1.iter().flat_map(|reduction| reduction(&plan)).all(|smaller| keeps(&smaller))
        };
        assert!(all_keep("eventually/members(g) == 2") && all_keep("never/isr(t/0) < 3") && all_keep("vacuous/cut"));
        assert!(!all_keep("lost-write/acked-all/after-election"));
    }

    #[test]
    fn removing_a_broker_lowers_the_offsets_replication_factor() {
        let mut plan = plan_with_group();
        remove_broker(&mut plan);
        assert_eq!(
            (plan.machines().brokers, plan.machines().config.integer("offsets.topic.replication.factor")),
            (2, 2)
        );
    }

    #[test]
    fn a_plan_without_a_service_has_none_of_its_entries() {
        let text = r#"
            schema = 1
            name = "s"
            intent = "i"
            seed = 1
            cluster = { brokers = 3, controllers = 1 }
            topic = [{ name = "t" }]
            producer = [{ name = "p", topic = "t", rate = "1/s", tombstones = "10%" }]
            consumer = [{ name = "c", share_group = "g", topics = ["t"], fails = [1] }]
            group = [{ name = "g", config = { share.delivery.count.limit = 3 } }]
        "#;
        let plan = scenario::parse_plan("plan.toml", text).unwrap_or_else(|error| panic!("{error}"));
        for smaller in fewer_clients(&plan).into_iter().chain(fewer_nodes(&plan)) {
            assert_eq!(scenario::parse_plan("plan.toml", &smaller.to_toml()).ok(), Some(smaller));
        }
    }

    #[test]
    fn a_fault_at_an_event_gets_earlier_events_and_no_delay() {
        let at_event = |nth, after_ms| Trigger::When {
            condition: Condition::events_at_least(plan::System::Kafka, "append", Duration::from_secs(2), nth),
            after: Duration::from_millis(after_ms),
        };
        let triggers_from = |trigger| {
            let mut plan = plan("30s", "5s");
            plan.faults[0].trigger = trigger;
            earlier_events(&plan).into_iter().map(|mut plan| plan.faults.remove(0).trigger).collect::<Vec<_>>()
        };
        assert_eq!(triggers_from(at_event(6, 5)), [at_event(1, 5), at_event(3, 5), at_event(5, 5), at_event(6, 0)]);
        assert_eq!(triggers_from(at_event(1, 0)), []);
    }

    #[test]
    fn half_of_the_idle_chaos_time_moves_to_settle() {
        let candidates = shorter_settle(&plan("30501ms", "5s"));
        let phases: Vec<_> =
            candidates.iter().map(|plan| (plan.phases.chaos.millis(), plan.phases.settle.millis())).collect();
        assert_eq!(phases, [(8_501, 16_000)], "settle is at its minimum, and the last fault ends at 8 s");
    }
}
