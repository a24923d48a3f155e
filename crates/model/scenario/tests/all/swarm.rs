//! `[chaos] swarm` draws valid settings, and only where the scenario gives none.

use std::collections::BTreeSet;

use odradek_scenario::{Options, ProgramTemplate, Scenario};
use plan::{ClientLibrary, Duration, Fault, Plan, System, Trigger};

use crate::support::{assert_round_trips, overrides, resolve_seeds};

fn search_set() -> [String; 8] {
    ["replication", "operators", "unflushed", "retention", "live-core", "groups", "share-groups", "transactions"]
        .map(|name| crate::read_shipped(&format!("search/{name}")))
}

const OPEN: &str = r#"
schema = 1
name = "open"
intent = "Nearly everything is drawn."
cluster = {}
topic = [{ name = "t", replication = 3 }]
producer = [{ name = "p", topic = "t", rate = "1/s" }]
consumer = [{ name = "c", group = "g", topics = ["t"], config = { auto.offset.reset = "earliest" } }]
chaos = { gap = "1h", swarm = ["topology", "timeouts", "snapshots", "clients", "counters"] }
"#;

fn parse(text: &str, set: &[&str], variant: Option<&str>) -> Result<Scenario, String> {
    let options = Options { variant: variant.map(str::to_owned), ..overrides(set) };
    Scenario::parse("t.toml", text, &options).map_err(|error| error.to_string())
}

fn assert_valid(plan: &Plan) {
    assert_round_trips(plan);
    let mut warnings = odradek_scenario::warnings(plan);
    // groups.toml gives two members one name on purpose.
    warnings.retain(|it| !it.message.contains("have the same group.instance.id"));
    assert_eq!(warnings, [], "{}", plan.to_toml());
}

#[test]
#[ignore = "slow"]
fn every_plan_of_the_search_set_round_trips_and_has_no_warnings() {
    search_set().iter().flat_map(|text| resolve_seeds(text, &[], 15)).for_each(|plan| assert_valid(&plan));
}

#[test]
#[ignore = "slow"]
fn the_search_set_runs_in_the_mode_that_the_command_line_names() {
    for text in &search_set() {
        assert!(resolve_seeds(text, &["cluster.controllers=3"], 4).iter().all(|plan| plan.quorum().controllers == 3));
        if !text.contains("share_group") {
            assert!(
                resolve_seeds(text, &["cluster.controllers=0"], 4).iter().all(|plan| plan.quorum().zookeepers == 3)
            );
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_flaw_of_kraft_gets_quorums_of_every_size_and_no_zookeeper() {
    let flaw = plan::FLAWS.iter().find(|it| it.implemented && it.needs_controllers()).unwrap();
    let plans = resolve_seeds(OPEN, &[&format!("cluster.flaws=[\"{}\"]", flaw.name)], 60);
    let sizes: BTreeSet<u32> = plans.iter().map(|plan| plan.quorum().controllers).collect();
    assert_eq!(sizes, BTreeSet::from([1, 3, 5]));
}

#[test]
#[ignore = "slow"]
fn each_family_is_drawn_in_some_seeds_and_keeps_its_defaults_in_others() {
    let plans = resolve_seeds(OPEN, &[], 80);
    let gives = |plan: &Plan, setting| plan.machines().config.gives(setting);
    let properties: [&dyn Fn(&Plan) -> bool; 10] = [
        &|plan| plan.quorum().zookeepers > 0,
        &|plan| plan.quorum().combined,
        &|plan| plan.topics()[0].partitions >= 8,
        &|plan| gives(plan, "replica.lag.time.max.ms"),
        &|plan| gives(plan, "metadata.max.retention.bytes") || gives(plan, "snapCount"),
        &|plan| gives(plan, "odradek.initial.producer.epoch"),
        &|plan| plan.producers[0].idempotent(),
        &|plan| plan.consumers[0].uses_consumer_protocol(),
        &|plan| plan.consumers[0].config.gives("group.instance.id"),
        &|plan| plan.consumers[0].config.library() == ClientLibrary::Librdkafka,
    ];
    for (index, property) in properties.iter().enumerate() {
        assert!(plans.iter().any(property) && !plans.iter().all(property), "property {index}");
    }
}

#[test]
fn a_family_of_marks_draws_only_its_own_and_leaves_the_other_marks_as_they_are() {
    let marks =
        |set: &[&str]| resolve_seeds(OPEN, set, 20).into_iter().flat_map(|plan| plan.buggify).collect::<Vec<_>>();
    let with_errors = "chaos.swarm=['topology', 'errors']";
    let (errors, others): (Vec<_>, Vec<_>) =
        marks(&[with_errors]).into_iter().partition(|it| it.starts_with("errors/"));
    assert!(!errors.is_empty());
    assert_eq!(others, marks(&["chaos.swarm=['topology']"]));
    assert_eq!(marks(&[with_errors, "chaos.buggify=false"]), [""; 0]);
}

#[test]
fn a_written_mark_stays_once_beside_the_drawn_ones() {
    for plan in resolve_seeds(OPEN, &["buggify=['client/fetches-little']"], 20) {
        assert_eq!(plan.buggify.iter().filter(|mark| *mark == "client/fetches-little").count(), 1);
    }
}

#[test]
fn a_follow_up_restarts_other_nodes_one_by_one_after_its_outage_and_changes_no_other_fault() {
    let set = ["chaos.gap=5s", "phases.chaos=90s", "chaos.follow_ups=100%"];
    for (plan, without) in resolve_seeds(OPEN, &set, 10).iter().zip(resolve_seeds(OPEN, &set[..2], 10)) {
        let (others, follow_up) = plan.faults.split_at(without.faults.len());
        assert_eq!(others, without.faults);
        let nodes: BTreeSet<String> = follow_up.iter().map(|it| it.kind.selectors().0.to_string()).collect();
        assert!(nodes.len() >= 3 && nodes.len() == follow_up.len(), "{follow_up:?}");
        let start = |fault: &Fault| match fault.trigger {
            Trigger::At(at) => at,
            Trigger::When { .. } => panic!("{fault:?} has no fixed time"),
        };
        let end = |fault: &Fault| start(fault).plus(fault.kind.lasts().expect("an outage has a length"));
        assert!(follow_up.windows(2).all(|pair| end(&pair[0]) < start(&pair[1])), "{follow_up:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_given_value_is_kept_and_drawn_values_fit_it() {
    let given = [
        "cluster.zookeepers=5",
        "cluster.brokers=4",
        "cluster.config.num.partitions=7",
        "cluster.config.replica.lag.time.max.ms=25s",
        "producer.p.config.acks=1",
        "producer.p.client=java-3",
        "consumer.c.config.heartbeat.interval.ms=20s",
        "phases.settle=33s",
    ];
    for plan in resolve_seeds(OPEN, &given, 30) {
        assert_eq!((plan.quorum().zookeepers, plan.machines().brokers, plan.topics()[0].partitions), (5, 4, 7));
        assert_eq!(plan.machines().config.duration("replica.lag.time.max.ms"), Duration::from_secs(25));
        assert!(!plan.producers[0].idempotent() && plan.producers[0].config.library() == ClientLibrary::Java3);
        assert_eq!(plan.consumers[0].config.duration("session.timeout.ms"), Duration::from_secs(45));
        assert_eq!(plan.phases.settle, Duration::from_secs(33));
        assert_valid(&plan);
    }
}

#[test]
#[ignore = "slow"]
fn settle_outlasts_the_timeouts_of_each_seed() {
    for plan in resolve_seeds(OPEN, &[], 30) {
        assert!(plan.phases.settle > plan.consumers[0].config.duration("max.poll.interval.ms"), "{}", plan.seed);
    }
}

#[test]
#[ignore = "slow"]
fn duplicates_are_allowed_only_where_producers_expire_and_never_if_their_oracle_is_named() {
    let expires = |plan: &Plan| plan.machines().config.gives("producer.id.expiration.ms");
    let open = resolve_seeds(OPEN, &[], 40);
    assert!(open.iter().any(expires));
    assert!(open.iter().all(|plan| expires(plan) == plan.expect.allow.iter().any(|it| it == "duplicate")));
    let named = resolve_seeds(OPEN, &["expect.always=[\"default\", \"duplicate\"]"], 40);
    assert!(named.iter().all(|plan| !expires(plan) && plan.producers[0].idempotent()));
}

#[test]
fn an_unknown_family_and_a_cluster_without_nodes_or_topology_are_errors() {
    let error = parse(&OPEN.replace("\"topology\"", "\"topolgy\""), &[], None).unwrap_err();
    assert!(error.contains("unknown family of settings `topolgy`") && error.contains("`brokers`"), "{error}");
}

#[test]
#[ignore = "slow"]
fn the_search_variant_of_every_new_scenario_draws_valid_plans_and_written_changes_nothing() {
    for &system in System::ALL {
        let (reads, writes) = (vec!["in".into()], vec!["out".into()]);
        let program =
            ProgramTemplate { system, name: "s".into(), command: vec!["s".into()], dir: ".".into(), reads, writes };
        for text in [odradek_scenario::template(system, "s"), program.render()] {
            let written = parse(&text, &[], Some("written")).unwrap();
            assert_eq!(written.resolve(0, None).unwrap(), resolve_seeds(&text, &[], 1)[0]);
            let search = parse(&text, &[], Some("search")).unwrap();
            for plan in (0..5).map(|seed| search.resolve(seed, None).unwrap()) {
                assert!(plan.faults.iter().all(|fault| fault.optional));
                assert_valid(&plan);
            }
        }
    }
}

#[test]
fn the_search_variant_keeps_the_allowances_of_its_scenario() {
    for &system in System::ALL {
        let text = odradek_scenario::template(system, "s") + "allow = ['redelivery']";
        let search = parse(&text, &[], Some("search")).unwrap();
        let allow = search.resolve(1, None).unwrap().expect.allow;
        assert!(allow.contains(&"redelivery".to_owned()), "{allow:?}");
        assert_eq!(allow.contains(&"duplicate/forgotten".to_owned()), system == System::Kafka);
    }
}

#[test]
fn a_files_own_search_wins_and_only_a_scenario_without_chaos_or_variants_is_searched_in_sweeps() {
    let plain = odradek_scenario::template(System::Kafka, "s");
    let own = format!("{plain}[[variant]]\nname = 'search'\nset.phases.settle = '40s'");
    let search = parse(&own, &[], Some("search")).unwrap();
    assert!(search.chaos.is_none() && search.resolve(1, None).unwrap().faults.len() == 3);
    let is_searched = |text: &str| parse(text, &[], None).unwrap().is_searched_in_sweeps();
    assert!(is_searched(&plain));
    for other in [own, format!("{plain}[chaos]"), format!("{plain}violation = ['lost-write']")] {
        assert!(!is_searched(&other), "{other}");
    }
}

#[test]
fn the_built_in_search_drops_the_conditions_of_the_written_faults_and_yields_to_the_command_line() {
    let text = odradek_scenario::template(System::Kafka, "s") + "never = ['done(cut) and blocked(orders) > 9s']";
    let plan = parse(&text, &["phases.settle=77s"], Some("search")).unwrap().resolve(1, None).unwrap();
    assert!(plan.expect.never.is_empty() && plan.faults.iter().all(|fault| fault.id != "cut"));
    assert_eq!(plan.phases.settle.millis(), 77_000);
}

#[test]
fn a_path_with_a_plus_adds_each_text_once_and_only_to_a_list() {
    let added = ["expect.allow+=['redelivery']", "expect.allow+=['redelivery', 'duplicate']"];
    assert_eq!(resolve_seeds(OPEN, &added, 1)[0].expect.allow[..2], ["redelivery", "duplicate"]);
    for wrong in ["expect.allow+=redelivery", "name+=['a']", "consumer.a.topics+=['a']"] {
        assert!(parse(OPEN, &[wrong], None).unwrap_err().to_string().contains("cannot add this value"), "{wrong}");
    }
}

#[test]
#[ignore = "slow"]
fn no_codec_is_drawn_in_a_scenario_with_a_program() {
    let has_codec =
        |text: &str| resolve_seeds(text, &[], 60).iter().any(|it| it.producers[0].config.gives("compression.type"));
    assert!(has_codec(OPEN));
    assert!(!has_codec(&format!("{OPEN}service = [{{ name = 'app', command = ['./app'] }}]")));
}
