//! Checks that the catalogues of crate `scenario` match what is implemented.

use std::collections::BTreeSet;

use plan::Scope;
use scenario::Scenario;

use crate::support::file;

#[test]
fn a_hold_can_name_exactly_the_kafka_apis_that_the_broker_serves() {
    let is_kafka = |name: &&str| name.starts_with(char::is_uppercase);
    let offered: BTreeSet<&str> = plan::APIS.iter().copied().filter(is_kafka).collect();
    let served: BTreeSet<&str> = wire::kafka::Api::ALL.iter().map(|api| api.name()).collect();
    assert_eq!(offered, served);
}

#[test]
fn the_broker_reads_every_topic_setting_that_a_scenario_accepts() {
    for setting in plan::kafka::all_settings().filter(|it| it.scope == Scope::Topic && it.implemented()) {
        assert!(broker::TopicSettings::NAMES.contains(&setting.name), "{} is accepted and ignored", setting.name);
    }
}

#[test]
fn the_write_errors_of_conditions_have_kafkas_names() {
    for error in scenario::WRITE_ERRORS.iter().filter(|error| error.by_broker) {
        assert!(wire::kafka::ErrorCode::ALL.iter().any(|code| code.name() == error.name), "{}", error.name);
    }
}

#[test]
fn every_group_flaw_has_a_scenario_with_a_group() {
    for flaw in plan::FLAWS.iter().filter(|flaw| flaw.implemented && flaw.needs_group()) {
        let path = file(&format!("scenarios/flaws/{}.toml", flaw.name));
        let text = std::fs::read_to_string(&path).unwrap();
        assert!(Scenario::parse(flaw.name, &text, &Default::default()).unwrap().has_group(), "{}", flaw.name);
    }
}
