//! Tests the abstraction on written events, and its independence from the way in which a run is traced.

use crate::RunRequest;
use harness::coverage::{Collector, Coverage};
use harness::options::Extras;
use judge::Context;
use plan::Plan;
use scenario::Scenario;
use trace::{BrokerList, Event, EventId, EventKind, Mode, Name, Partition, Phase, StopReason, broker_name};

use crate::assemble::components;

fn plan() -> Plan {
    // The file is read when the test runs, so that editing it recompiles nothing.
    #[allow(clippy::disallowed_methods)]
    let text =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../scenarios/chaos/replication.toml"));
    Scenario::parse("chaos.toml", &text.unwrap(), &Default::default()).unwrap().resolve(1, None).unwrap()
}

/// Collects events of a Kafka cluster that are one second apart.
fn collect(events: Vec<(Name, EventKind)>) -> Coverage {
    let mut collector = Collector::new(components(&plan()).abstract_states(&Context::default()));
    for ((node, kind), index) in events.into_iter().zip(1..) {
        collector.observe(&Event { id: EventId(index), at: index * 1_000_000_000, node, cause: EventId::ROOT, kind });
    }
    collector.finish()
}

/// A leader is elected during warm-up, and stops in the second second of chaos, under a fault on `faulty`.
fn failover(topic: &str, leader: i32, leader_epoch: i32, faulty: i32) -> Coverage {
    let (partition, isr, world) = (Partition::new(topic, 0), BrokerList::new([1, 2, 3]), Name::new("world"));
    let (node, controller) = (broker_name(leader), Name::new("controller-1"));
    let (partition_epoch, controller_epoch, unclean) = (0, 1, false);
    collect(vec![
        (node, EventKind::NodeStarted { incarnation: 0 }),
        (controller, EventKind::PartitionCreated { partition, replicas: isr }),
        (
            controller,
            EventKind::LeadershipDecided {
                partition,
                leader,
                leader_epoch,
                isr,
                partition_epoch,
                controller_epoch,
                unclean,
            },
        ),
        (world, EventKind::PhaseBegan { phase: Phase::Chaos }),
        (
            world,
            EventKind::FaultBegan {
                fault: "a".into(),
                kind: "crash".into(),
                target: trace::FaultTarget::node(broker_name(faulty)),
            },
        ),
        (node, EventKind::NodeStopped { reason: StopReason::Crash }),
    ])
}

#[test]
fn runs_that_differ_only_in_names_and_epochs_have_equal_coverage() {
    assert_eq!(failover("orders", 1, 0, 1), failover("payments", 3, 7, 3));
}

#[test]
fn a_state_has_its_time_from_the_start_of_chaos_and_a_stable_id() {
    let states = failover("orders", 1, 0, 1).states;
    let late: Vec<_> = states.iter().filter(|it| it.at_ms > 0).map(|it| (it.area.as_str(), it.at_ms)).collect();
    assert_eq!(late, [("broker", 2000), ("faults", 2000), ("partition", 2000), ("partition", 2000)]);
    assert_eq!(states[0].id, 7_243_508_908_542_053, "stored corpora depend on the ids");
}

#[test]
fn a_fault_on_another_node_is_not_paired_with_an_event() {
    assert!(failover("orders", 1, 0, 2).states.iter().all(|state| state.area != "faults"));
}

#[test]
fn coverage_is_equal_in_all_trace_modes_and_leaves_the_fingerprint() {
    let plan = plan();
    let run = |trace, coverage| {
        let extras = Extras { coverage, ..Extras::default() };
        crate::run(&plan, RunRequest { trace, extras, ..RunRequest::default() }).unwrap()
    };
    let (plain, batched, traced) = (run(Mode::None, false), run(Mode::None, true), run(Mode::Full, true));
    assert_eq!(plain.coverage, None);
    assert_eq!(batched.coverage, traced.coverage);
    assert!((100..2000).contains(&batched.coverage.unwrap().states.len()));
    assert_eq!(plain.record.fingerprint, batched.record.fingerprint);
    assert!(plain.consulted_flaws.iter().any(|flaw| flaw == "hw-truncation-loss"));
    assert!(
        !plain.consulted_flaws.iter().any(|flaw| flaw == "concurrent-expirations"),
        "the cluster has no KRaft controller"
    );
}
