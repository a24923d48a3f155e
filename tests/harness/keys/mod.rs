//! Checks that every scenario key and every simulated setting has an effect.
//!
//! The keys come from the catalogues of crate `scenario`. Each key has one or more cases in `cases/`:
//!
//! ```toml
//! [broker]
//! "replica.lag.time.max.ms" = { with = "follower-paused", to = "2s", more = "IsrProposed" }
//! ```
//!
//! A case runs a scenario, changes this one key, and runs it again, with ZooKeeper and with KRaft. `case.rs` lists the
//! fields that describe the scenario, and `effect.rs` those that name the effect. The entry `"*"` holds the fields that
//! all cases of a section share.
//!
//! RabbitMQ's keys, settings and queue arguments have their own cases and setups in `rabbitmq/`, and ActiveMQ's in `activemq/`.
//!
//! A changed fingerprint alone proves little: an unused value changes it too, if it is stored in the metadata or sent
//! in a request. So a case names the events that become more or less frequent, or occur sooner or later. A control run,
//! in which only the schedule changes, must not show that effect.
//!
//! `ODRADEK_KEYS=retention .ci/slow-tests keys::` runs the cases whose `SECTION/KEY` contains that text.
//! Separate several texts with commas.

mod case;
mod catalogue;
mod check;
mod effect;
mod events;

use std::collections::{BTreeMap, BTreeSet};

use outcome::Verdict;
use plan::{Fallback, Scope, Setting, System};
use scenario::{Options, Scenario};
use toml::Value;

use crate::support::{read_file, run, run_traced};
use case::{Case, Cases, Mode};
use catalogue::{Group, Key};
use check::Checker;

#[test]
fn every_key_has_a_case_and_every_case_has_a_key() {
    System::ALL.iter().copied().for_each(assert_cases_match_keys);
}

fn assert_cases_match_keys(system: System) {
    let (cases, folder) = (Cases::load(system), case::folder(system));
    let keys: BTreeSet<String> = catalogue::keys(system).iter().map(Key::id).collect();
    let covered: BTreeSet<String> = cases.ids().collect();
    let missing = keys.difference(&covered).map(|id| {
        let (section, name) = id.split_once('/').expect("an id is SECTION/KEY");
        format!(
            "{id} has no case. Add a line under [\"{section}\"] in {folder}/cases/, such as\n    \
             \"{name}\" = {{ with = \"SETUP\", to = VALUE, more = \"EVENT\" }}\n  \
             tests/harness/keys/mod.rs describes the fields."
        )
    });
    let stale =
        covered.difference(&keys).map(|id| format!("{id} has a case but is not in the catalogue: delete the case."));
    assert_no_failures(missing.chain(stale).collect());
}

#[test]
#[ignore = "slow"]
fn every_key_of_a_table_has_its_effect() {
    assert_effects(System::Kafka, |group| group == Group::Table);
}

#[test]
#[ignore = "slow"]
fn every_parameter_of_a_fault_has_its_effect() {
    assert_effects(System::Kafka, |group| group == Group::Fault);
}

#[test]
#[ignore = "slow"]
fn every_setting_of_brokers_and_zookeeper_has_its_effect() {
    assert_effects(System::Kafka, |group| matches!(group, Group::Setting(Scope::Broker | Scope::ZooKeeper)));
}

#[test]
#[ignore = "slow"]
fn every_setting_of_topics_clients_and_groups_has_its_effect() {
    assert_effects(System::Kafka, |group| {
        matches!(group, Group::Setting(Scope::Topic | Scope::Producer | Scope::Consumer | Scope::Group))
    });
}

#[test]
#[ignore = "slow"]
fn every_key_of_a_rabbitmq_scenario_has_its_effect() {
    assert_effects(System::RabbitMq, |group| matches!(group, Group::Table | Group::Fault));
}

#[test]
#[ignore = "slow"]
fn every_setting_and_queue_argument_of_rabbitmq_has_its_effect() {
    assert_effects(System::RabbitMq, |group| matches!(group, Group::Setting(_) | Group::QueueArgument));
}

#[test]
#[ignore = "slow"]
fn every_key_of_an_activemq_scenario_has_its_effect() {
    assert_effects(System::ActiveMq, |group| matches!(group, Group::Table | Group::Fault));
}

#[test]
#[ignore = "slow"]
fn every_setting_of_activemq_has_its_effect() {
    assert_effects(System::ActiveMq, |group| matches!(group, Group::Setting(_)));
}

#[test]
#[ignore = "slow"]
fn activemq_starts_with_the_least_and_with_the_largest_values_that_a_scenario_accepts() {
    let base = Cases::load(System::ActiveMq).base(Mode::Store).to_string();
    for bound in [|it: &Setting| it.least, Setting::max] {
        let settings = System::ActiveMq.catalogue().settings.iter().copied().flatten();
        let numeric = settings.filter(|it| matches!(it.default, Fallback::Integer(_)));
        let set = numeric.map(|it| format!("cluster.config.{}={}", it.name, bound(it))).collect();
        let scenario = Scenario::parse("keys.toml", &base, &Options { set, ..Options::default() });
        let plan = scenario.expect("the values are valid").resolve(1, None).expect("1 is a seed");
        let outcome = run_traced(&plan);
        assert_eq!(events::select(&outcome.events, "PrimaryChanged").total, 1, "{}", outcome.record.reason);
    }
}

/// Retention of 100 or 200 days cannot matter in a run of seconds, but the cluster stores the value.
#[test]
#[ignore = "slow"]
fn a_value_that_is_only_stored_changes_the_fingerprint_but_does_not_count_as_an_effect() {
    let (cases, key) = (Cases::load(System::Kafka), catalogue::find("topic-config/retention.ms"));
    let case = |effect: &str| Case::parse(&format!("from = \"100d\"\nto = \"200d\"\n{effect}"));
    for mode in Mode::BOTH {
        let mut checker = Checker::new(&cases);
        assert_eq!(checker.check(&key, &case("fingerprint = \"The value is stored.\""), mode), Ok(()));
        for effect in ["more", "fewer", "sooner", "later"] {
            let case = case(&format!("{effect} = \"FrameSent sum=bytes\""));
            assert!(checker.check(&key, &case, mode).is_err(), "{effect}, {mode:?}");
        }
    }
}

/// The cases show that the parser accepts every key of the catalogue. This test shows that it accepts no other.
#[test]
#[ignore = "slow"]
fn every_table_refuses_the_keys_that_the_catalogue_lists_only_elsewhere() {
    System::ALL.iter().copied().for_each(assert_foreign_keys_are_refused);
}

fn assert_foreign_keys_are_refused(system: System) {
    let (cases, keys) = (Cases::load(system), catalogue::accepted_keys(system));
    let tables = system.tables().map(|table| table.name).filter(|name| !name.is_empty() && !name.contains('.'));
    let tables: BTreeSet<&str> = tables.collect();
    let of_grammar = || keys.iter().filter(|key| matches!(key.group, Group::Table | Group::Fault));
    let names: BTreeSet<&str> = of_grammar().map(|key| key.name).chain(["no_such_key"]).collect();
    let sections: BTreeMap<&str, &Key> = of_grammar().map(|key| (key.section, key)).collect();
    let mut failures = Vec::new();
    for (section, key) in sections {
        let Some(case) = cases.of(key).first() else { continue };
        // The cases of `[fault]` use the kind `crash`, and so may have its parameters.
        let shared: &[&str] = match (section, key.group) {
            ("fault", _) => &["crash"],
            (_, Group::Fault) => &["fault"],
            ("producer" | "consumer" | "processor" | "service", _) => &["program", "container"],
            ("program" | "container", _) => &["consumer", "program", "container"],
            ("server", _) => &["container"],
            _ => &[],
        };
        let is_own = |name: &str| {
            let is_listed =
                keys.iter().any(|it| it.name == name && (it.section == section || shared.contains(&it.section)));
            // A variant may hold the file's tables.
            is_listed || (matches!(key.table, "" | "variant") && tables.contains(name))
        };
        let foreign: Vec<&str> = names.iter().copied().filter(|name| !is_own(name)).collect();
        // The parser reports at most 100 errors.
        for foreign in foreign.chunks(80) {
            let mut document = cases.baseline(key, case, Mode::of(system)[0]);
            for name in foreign {
                Key { name, ..*key }.set(&mut document, case.of.as_deref(), &Value::Integer(1));
            }
            let error =
                Scenario::parse(section, &document.to_string(), &Options::default()).err().map(|it| it.to_string());
            let error = error.unwrap_or_default();
            let accepted = foreign.iter().filter(|name| !error.contains(&format!("unknown key `{name}`")));
            failures.extend(
                accepted.map(|name| format!("[{section}] accepts `{name}`, which its catalogue does not list")),
            );
        }
    }
    assert_no_failures(failures);
}

#[test]
fn every_setting_that_is_not_simulated_is_refused_by_name() {
    let cases = Cases::load(System::Kafka);
    let case = Case::parse("with = \"group\"\nto = 1\nwarned = true");
    for setting in plan::kafka::all_settings().filter(|setting| !setting.implemented()) {
        let key = Key::of_setting(setting);
        let mut document = cases.baseline(&key, &case, Mode::ZooKeeper);
        key.set(&mut document, None, &case.to);
        let error =
            Scenario::parse("keys", &document.to_string(), &Options::default()).expect_err(setting.name).to_string();
        assert!(error.contains(&format!("`{}`", setting.name)), "{error}");
    }
}

#[test]
#[ignore = "slow"]
fn a_setting_of_one_broker_does_not_reach_the_controllers() {
    let (cases, key) = (Cases::load(System::Kafka), catalogue::find("cluster/broker"));
    let case = Case::parse(
        r#"to = [{ id = 1, config = { metadata.max.idle.interval.ms = 0 } }]
           fewer = "MetadataAppended node=controller-1""#,
    );
    let result = Checker::new(&cases).check(&key, &case, Mode::Kraft);
    assert!(result.as_ref().is_err_and(|error| error.starts_with("no effect")), "{result:?}");
}

#[test]
#[ignore = "slow"]
fn more_network_loss_makes_records_slower_until_the_run_does_not_pass() {
    let text = read_file("tests/cases/verdict/network-loss.toml");
    let [none, some, most] = ["0%", "20%", "99%"].map(|loss| {
        let set = vec![format!("network.loss=\"{loss}\""), "phases.chaos=\"10s\"".to_owned()];
        let scenario = Scenario::parse("network-loss.toml", &text, &Options { set, ..Options::default() });
        run(&scenario.expect("the scenario is valid").resolve(1, None).expect("1 is a seed")).record
    });
    assert_eq!(none.verdict, Verdict::Pass, "{}", none.reason);
    assert!(some.send_to_poll_ms.p50 > 10.0 * none.send_to_poll_ms.p50, "{:?}", some.send_to_poll_ms);
    assert_ne!(most.verdict, Verdict::Pass, "{}", most.reason);
}

fn assert_effects(system: System, is_in_group: impl Fn(Group) -> bool) {
    let selection = std::env::var("ODRADEK_KEYS").unwrap_or_default();
    let selected = |system: &System| {
        let mut keys = catalogue::keys(*system);
        keys.retain(|key| selection.split(',').any(|text| key.id().contains(text)));
        keys
    };
    assert!(System::ALL.iter().any(|it| !selected(it).is_empty()), "ODRADEK_KEYS={selection} selects no key");
    let (cases, keys) = (Cases::load(system), selected(&system));
    let mut checker = Checker::new(&cases);
    checker.runs_controls = crate::support::runs_all_seeds();
    let mut failures = Vec::new();
    for key in keys.iter().filter(|key| is_in_group(key.group)) {
        for case in cases.of(key) {
            // A case that holds in both modes runs with ZooKeeper only in CI.
            let is_wanted =
                |mode: &Mode| *mode != Mode::ZooKeeper || case.only.is_some() || crate::support::runs_all_seeds();
            for mode in Mode::of(system).iter().copied().filter(is_wanted) {
                if let Err(error) = checker.check(key, case, mode) {
                    failures.push(format!("{} = {} with {mode:?}: {error}", key.id(), case.to));
                }
            }
        }
    }
    assert_no_failures(failures);
}

fn assert_no_failures(failures: Vec<String>) {
    assert!(failures.is_empty(), "{} failures:\n{}", failures.len(), failures.join("\n"));
}
