//! The faults that a scenario may name, and that `[chaos]` draws, for servers and services.

use std::collections::BTreeSet;

use odradek_scenario::Scenario;
use plan::System;

use crate::support::assert_round_trips;

const APPLICATION: &str = r#"
schema = 1
name = "shop"
intent = "Orders are stored."
server = [{ name = "db", preset = "postgres" }]
service = [{ name = "api", count = 2, command = ["./api"], port = 8080, env = { DB = "{url:db}" } }]
"#;

/// The scenario on each system, and without a cluster.
fn scenarios(rest: &str) -> impl Iterator<Item = String> {
    let clusters = System::ALL.iter().map(|system| match system {
        System::Kafka => "cluster = { brokers = 3, controllers = 3 }\ntopic = [{ name = 'orders' }]\n".to_owned(),
        _ => format!("cluster = {{ system = '{system}', brokers = 3 }}\nqueue = [{{ name = 'orders' }}]\n"),
    });
    clusters.chain([String::new()]).map(move |cluster| format!("{APPLICATION}{cluster}{rest}"))
}

/// Each drawn fault on the server or the service, as its kind, its targets and its limit.
fn drawn(text: &str) -> BTreeSet<String> {
    let scenario = Scenario::parse("s.toml", text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
    let mut drawn = BTreeSet::new();
    for plan in (0..12).map(|seed| scenario.resolve(seed, None).unwrap()) {
        assert_round_trips(&plan);
        for fault in &plan.faults {
            let (first, second) = fault.kind.selectors();
            let names = [first].into_iter().chain(second).map(|it| it.to_string().replace("-0", "").replace("-1", ""));
            let names: Vec<String> = names.collect();
            if names.iter().all(|name| name == "db" || name == "api") {
                let limit = fault.max_down.map_or(String::new(), |limit| format!(" max {limit}"));
                drawn.insert(format!("{} {}{limit}", fault.kind.name(), names.join(">")));
            }
        }
    }
    drawn
}

#[test]
fn chaos_draws_only_the_weighted_kinds_for_servers_and_services_with_their_limits() {
    let chaos = "[chaos]\nkinds = 5\ngap = '1s'\nmax_down = { servers = 1, clients = 2 }\n\
                 weights = { crash = 1, power-loss = 1, full-disk = 1, partition = 1, clock = 1 }";
    let expected = [
        "clock api",
        "clock db",
        "crash db max 1",
        "full-disk api max 2",
        "full-disk db max 1",
        "kill-client api max 2",
        "partition api>db",
        "power-loss api max 2",
        "power-loss db max 1",
    ];
    for text in scenarios(chaos) {
        assert_eq!(drawn(&text), expected.map(String::from).into(), "{text}");
    }
}

#[test]
fn chaos_without_weights_reaches_a_server_with_every_kind_that_keeps_its_data() {
    for text in scenarios("[chaos]\nkinds = 20\ngap = '300ms'") {
        let drawn = drawn(&text);
        for kind in ["shutdown", "pause", "isolate", "power-loss", "slow-disk", "stall-disk", "disk-error"] {
            assert!(drawn.contains(&format!("{kind} db")), "no {kind} in {drawn:?} for {text}");
        }
        assert!(drawn.contains("reset-connections api>db") && !drawn.contains("replace-disk db"), "{drawn:?}");
    }
}

#[test]
fn the_disk_of_a_server_or_service_can_be_replaced_with_any_cluster() {
    for node in ["db", "servers", "api", "api-1"] {
        for text in scenarios(&format!("fault = [{{ at = '1s', kind = 'replace-disk', node = '{node}' }}]")) {
            Scenario::parse("s.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
        }
    }
}

#[test]
fn a_fault_of_a_log_directory_is_refused_for_a_server_by_name() {
    let text = scenarios("fault = [{ at = '1s', kind = 'log-dir-error', node = 'db' }]").next().unwrap();
    let error = Scenario::parse("s.toml", &text, &Default::default()).err().unwrap().to_string();
    assert!(error.contains("`log-dir-error` cannot act on the server `db`"), "{error}");
}
