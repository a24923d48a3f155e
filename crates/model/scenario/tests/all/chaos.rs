//! Drawn faults are concrete, repeatable and within the scenario's limits.

use std::collections::BTreeSet;

use odradek_scenario::{Scenario, template};
use plan::{FaultKind, Plan, Selector};

use crate::support::assert_round_trips;

fn scenario(chaos: &str) -> Scenario {
    let text = format!("{}\n[chaos]\n{chaos}\n", template(plan::System::Kafka, "t"));
    Scenario::parse("t.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"))
}

fn plans(chaos: &str, seeds: u64) -> Vec<Plan> {
    let scenario = scenario(chaos);
    (0..seeds).map(|seed| scenario.resolve(seed, None).unwrap_or_else(|error| panic!("{error}"))).collect()
}

fn kinds(plan: &Plan) -> BTreeSet<&'static str> {
    let drawn = plan.faults.iter().filter(|fault| fault.id.starts_with("chaos-"));
    drawn.map(|fault| fault.kind.name()).collect()
}

#[test]
fn a_seed_always_draws_the_same_plan_and_the_plan_round_trips() {
    let again = plans("kinds = \"1..6\"", 60);
    for (plan, again) in plans("kinds = \"1..6\"", 60).iter().zip(&again) {
        assert_eq!(plan, again);
        let read = odradek_scenario::parse_plan("plan.toml", &plan.to_toml())
            .unwrap_or_else(|error| panic!("{}\n{error}", plan.to_toml()));
        assert_eq!(*plan, read);
        assert!(plan.faults.iter().filter(|fault| fault.id.starts_with("chaos-")).all(|fault| fault.optional));
    }
}

#[test]
fn each_seed_uses_few_kinds_and_a_sweep_uses_all_default_kinds() {
    let plans = plans("kinds = \"1..3\"\ngap = \"exp(1s)\"", 300);
    assert!(plans.iter().all(|plan| kinds(plan).len() <= 3));
    let all: BTreeSet<_> = plans.iter().flat_map(kinds).collect();
    assert_eq!(all.len(), 17, "{all:?}");
    assert!(!all.contains("bit-rot") && !all.contains("replace-disk"), "data is destroyed only on request");
}

#[test]
fn kinds_without_a_weight_are_never_drawn() {
    for plan in plans("kinds = \"4\"\nweights = { crash = 1, pause = 9 }", 40) {
        assert!(kinds(&plan).is_subset(&BTreeSet::from(["crash", "pause"])));
    }
}

#[test]
fn drawing_power_loss_enables_a_flush_of_every_message() {
    for plan in plans("kinds = \"1\"\nweights = { crash = 1, power-loss = 1 }\ngap = \"1s\"", 40) {
        let flush = plan.machines().config.gives("log.flush.interval.messages");
        assert_eq!(flush, kinds(&plan).contains("power-loss"), "seed {}", plan.seed);
    }
}

#[test]
fn only_one_disk_loses_data_unless_chaos_is_unrestricted() {
    let damaged_disks = |chaos: &str| {
        let disks_of = |plan: &Plan| -> BTreeSet<String> {
            let disks = plan.faults.iter().filter_map(|fault| match &fault.kind {
                FaultKind::BitRot { node, .. } | FaultKind::ReplaceDisk { node, .. } => Some((node, fault.max_down)),
                _ => None,
            });
            disks.map(|(node, limit)| format!("{node} {limit:?}")).collect()
        };
        plans(chaos, 40).iter().map(disks_of).collect::<Vec<_>>()
    };
    let weights = "kinds = \"2\"\ngap = \"1s\"\nweights = { bit-rot = 1, replace-disk = 1 }";
    assert!(
        damaged_disks(weights)
            .iter()
            .all(|nodes| nodes.len() <= 1 && nodes.iter().all(|node| node.ends_with("Some(1)")))
    );
    let unrestricted = format!("{weights}\nunrestricted = true");
    assert!(damaged_disks(&unrestricted).iter().any(|nodes| nodes.len() > 1));
    assert!(plans(&unrestricted, 5).iter().all(|plan| !plan.expect.oracles().contains(&"liveness")));
}

#[test]
fn max_down_is_set_on_every_fault_that_takes_a_machine_down() {
    for plan in plans("max_down = { brokers = 1, zookeepers = 1 }", 60) {
        for fault in plan.faults.iter().filter(|fault| fault.id.starts_with("chaos-")) {
            let takes_node_down = matches!(
                fault.kind,
                FaultKind::Crash { .. }
                    | FaultKind::PowerLoss { .. }
                    | FaultKind::Pause { .. }
                    | FaultKind::FullDisk { .. }
            );
            assert!(!takes_node_down || fault.max_down == Some(1), "{fault:?}");
        }
    }
}

#[test]
fn settings_vary_within_their_ranges_and_the_command_line_wins() {
    let vary = "vary = { brokers = \"3..5\", \"cluster.config.replica.lag.time.max.ms\" = \"2s..30s\" }";
    let drawn: BTreeSet<u32> = plans(vary, 40).iter().map(|plan| plan.machines().brokers).collect();
    assert_eq!(drawn, BTreeSet::from([3, 4, 5]));
    for plan in plans(vary, 40) {
        let lag = plan.machines().config.duration("replica.lag.time.max.ms").millis();
        assert!((2_000..=30_000).contains(&lag), "{lag}");
    }
    let text = format!("{}\n[chaos]\n{vary}\n", template(plan::System::Kafka, "t"));
    let options = odradek_scenario::Options { set: vec!["cluster.brokers=7".into()], ..Default::default() };
    let scenario = Scenario::parse("t.toml", &text, &options).unwrap_or_else(|error| panic!("{error}"));
    assert!((0..9).all(|seed| scenario.resolve(seed, None).unwrap().machines().brokers == 7));
}

#[test]
fn invalid_vary_ranges_are_rejected_at_parse_time() {
    for wrong in [
        "vary = { brokers = \"5..3\" }",
        "vary = { brokers = \"0..3\" }",
        "vary = { \"topic.nope.partitions\" = \"1..2\" }",
    ] {
        let text = format!("{}\n[chaos]\n{wrong}\n", template(plan::System::Kafka, "t"));
        assert!(Scenario::parse("t.toml", &text, &Default::default()).is_err(), "{wrong}");
    }
}

#[test]
fn drawn_targets_are_nodes_or_roles() {
    for plan in plans("kinds = \"16\"\ngap = \"200ms\"", 20) {
        let nodes = plan.nodes();
        for fault in &plan.faults {
            fault.kind.selectors().0.walk(&mut |part| {
                if let Selector::Node(name) = part {
                    assert!(nodes.contains(name), "{name}");
                }
            });
        }
    }
}

#[test]
fn half_of_all_seeds_enable_a_quarter_of_the_buggify_marks() {
    let plans = plans("kinds = \"1\"", 400);
    let marked = plans.iter().filter(|plan| !plan.buggify.is_empty()).count();
    assert!((150..=230).contains(&marked), "{marked} of 400 seeds");
    let marks: usize = plans.iter().map(|plan| plan.buggify.len()).sum();
    let has_family = |name: &str| name.starts_with("errors/") || name.starts_with("thresholds/");
    assert!(!plans.iter().flat_map(|plan| &plan.buggify).any(|mark| has_family(mark)));
    let max = 200 * plan::BUGGIFY.iter().filter(|mark| !has_family(mark.name)).count();
    assert!((max / 5..=max / 3).contains(&marks), "{marks} of {max}");
    assert!(self::plans("buggify = false", 60).iter().all(|plan| plan.buggify.is_empty()));
}

#[test]
fn the_same_seed_draws_different_marks_in_another_scenario() {
    let marks = |name: &str| {
        let text = format!("{}\n[chaos]\nkinds = \"1\"\n", template(plan::System::Kafka, name));
        let scenario = Scenario::parse("t.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
        (0..20).map(|seed| scenario.resolve(seed, None).expect("a seed").buggify).collect::<Vec<_>>()
    };
    assert_eq!(marks("mail"), marks("mail"));
    assert_ne!(marks("mail"), marks("orders"));
}

#[test]
fn a_broker_with_a_replaced_disk_stays_down_until_it_has_left_every_isr() {
    let downtime = |chaos: &str| {
        let plans = plans(chaos, 60);
        let down = |fault: &plan::Fault| match &fault.kind {
            FaultKind::ReplaceDisk { down, .. } => *down,
            _ => None,
        };
        plans.iter().flat_map(|plan| plan.faults.iter().filter_map(down)).map(|down| down.millis()).min()
    };
    let weights = "gap = \"2s\"\nweights = { replace-disk = 1 }";
    // Two sessions of 6 s, and 5 s for the controller.
    assert!(downtime(weights).is_some_and(|min| min >= 17_000));
    assert!(downtime(&format!("{weights}\nunrestricted = true")).is_some_and(|min| min < 17_000));
}

#[test]
fn correlated_power_loss_is_opt_in_and_never_combined_with_disk_replacement() {
    let correlated_plan_count = |chaos: &str| {
        let plans = plans(chaos, 200);
        let all = |plan: &Plan| {
            plan.faults.iter().any(|fault| {
                matches!(&fault.kind, FaultKind::PowerLoss { node: Selector::Group(_), .. }) && fault.max_down.is_none()
            })
        };
        plans.iter().filter(|plan| all(plan)).count()
    };
    assert!(correlated_plan_count("weights = { power-loss = 1 }\ncorrelated = true\nmax_down = { brokers = 1 }") > 100);
    assert_eq!(correlated_plan_count("weights = { power-loss = 1 }"), 0);
    assert_eq!(
        correlated_plan_count("kinds = \"2\"\nweights = { power-loss = 1, replace-disk = 1 }\ncorrelated = true"),
        0
    );
}

#[test]
fn a_random_core_resolves_to_a_bare_majority_of_named_nodes() {
    let text =
        template(plan::System::Kafka, "t").replace("settle = \"30s\"", "settle = { for = \"30s\", core = \"random\" }");
    assert!(text.contains("core"), "the template has a settle phase to change");
    let scenario = Scenario::parse("t.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
    let mut cores = BTreeSet::new();
    for seed in 0..40 {
        let plan = scenario.resolve(seed, None).unwrap();
        let plan::Core::Nodes(names) = &plan.phases.core else { panic!("{:?}", plan.phases.core) };
        assert_eq!(names.iter().filter(|name| name.starts_with("controller-")).count(), 2);
        assert_eq!(names.iter().filter(|name| name.starts_with("broker-")).count(), 2);
        assert_round_trips(&plan);
        cores.insert(names.clone());
    }
    assert!(cores.len() > 5, "{cores:?}");
}

#[test]
#[ignore = "slow"]
fn transactional_requests_are_held_only_with_transactions_v2() {
    let text = &crate::read_shipped("chaos/transactions");
    let held_apis = |text: &str| -> BTreeSet<String> {
        let scenario = Scenario::parse("t.toml", text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
        let plans = (0..200).map(|seed| scenario.resolve(seed, None).expect("a seed"));
        let apis = plans.flat_map(|plan| plan.faults).filter_map(|fault| match fault.kind {
            FaultKind::Hold { api, .. } => Some(api),
            _ => None,
        });
        apis.collect()
    };
    let transaction_apis = ["EndTxn", "WriteTxnMarkers", "TxnOffsetCommit"];
    assert!(transaction_apis.iter().all(|api| !held_apis(text).contains(*api)));
    let controllers = held_apis(&text.replace("\nzookeepers = 3", "\ncontrollers = 3"));
    assert!(transaction_apis.iter().all(|api| controllers.contains(*api)), "{controllers:?}");
}
