//! The function `events`, the selector `emitter`, and the faults that `at_events`, `holds` and `outages` draw.

use std::collections::BTreeSet;

use odradek_scenario::Scenario;
use plan::{Condition, Duration, Fault, FaultKind, Plan, Selector, System, Trigger};

use crate::support::{assert_round_trips, faults, resolve_seeds};

const KRAFT: &str = "brokers = 4, controllers = 3";
const ZOOKEEPER: &str = "brokers = 4, zookeepers = 3";
const ALL_KEYS: &str = "at_events = '40%'\nholds = 'all'\noutages = 'long'";

fn text(cluster: &str, producer: &str, rest: &str) -> String {
    format!(
        "schema = 1\nname = 't'\nintent = 'i'\ncluster = {{ {cluster} }}\n\
         topic = [{{ name = 'orders', partitions = 2, replication = 3 }}]\n\
         producer = [{{ topic = 'orders', rate = '5/s', {producer} }}]\n\
         consumer = [{{ name = 'mail', group = 'mail', topics = ['orders'], commit = 'auto' }}]\n\
         phases = {{ warmup = '5s', chaos = '100s', settle = '60s' }}\n{rest}"
    )
}

fn plans(cluster: &str, producer: &str, chaos: &str) -> Vec<Plan> {
    let text = text(cluster, &format!("name = 'shop', {producer}"), &format!("[chaos]\n{chaos}"));
    resolve_seeds(&text, &[], 60)
}

fn event_of(fault: &Fault) -> Option<&str> {
    let Trigger::When { condition, .. } = &fault.trigger else { return None };
    condition.as_events_at_least().map(|(kind, ..)| kind)
}

/// The held APIs, each with whether its response is held.
fn held(plans: &[Plan]) -> BTreeSet<(&str, bool)> {
    let held = faults(plans).filter_map(|fault| match &fault.kind {
        FaultKind::Hold { api, response, .. } => Some((api.as_str(), *response)),
        _ => None,
    });
    held.collect()
}

fn error_of(producer: &str, rest: &str) -> Option<String> {
    Scenario::parse("t.toml", &text(KRAFT, producer, rest), &Default::default()).err().map(|error| error.to_string())
}

#[test]
fn a_count_of_events_is_printed_as_it_is_parsed() {
    for (text, since) in
        [("events(vote) >= 3", Duration::ZERO), ("events(vote, 1500ms) >= 3", Duration::from_millis(1_500))]
    {
        let condition = odradek_scenario::parse_condition(System::Kafka, text).unwrap();
        assert_eq!(condition, Condition::events_at_least(System::Kafka, "vote", since, 3));
        assert_eq!(condition.to_string(), text);
    }
}

#[test]
fn each_kind_of_event_has_one_entry_and_is_explained() {
    for system in System::ALL {
        let names: BTreeSet<&str> = system.events().map(|event| event.name).collect();
        assert_eq!(names.len(), system.events().count(), "{system}");
        assert!(
            names.iter().all(|name| odradek_scenario::explain(name).is_some_and(|it| it.contains("kind of event")))
        );
    }
}

#[test]
fn bad_events_and_keys_are_errors() {
    let crash = |trigger: &str| format!("[[fault]]\n{trigger}\nkind = 'crash'\nnode = 'emitter'");
    for (rest, message) in [
        (crash("when = 'events(vot) >= 1'"), "did you mean `vote`?"),
        (crash("when = 'events() >= 1'"), "`events` takes a kind of event"),
        (crash("when = 'events(vote, soon) >= 1'"), "soon"),
        (crash("at = '1s'"), "`emitter` requires `when`"),
        ("[chaos]\nholds = 'every'".into(), "unknown value for `holds`"),
        ("[chaos]\nholds = 'all'\nweights = { crash = 1 }".into(), "`holds` has no effect here"),
        ("[chaos]\nat_events = '120%'".into(), "more than 100%"),
    ] {
        let error = error_of("name = 'shop'", &rest).unwrap_or_default();
        assert!(error.contains(message), "{rest}: {error}");
    }
}

#[test]
fn a_client_named_emitter_keeps_its_name() {
    assert_eq!(error_of("name = 'emitter'", "[[fault]]\nat = '1s'\nkind = 'kill-client'\nnode = 'emitter'"), None);
}

#[test]
#[ignore = "slow"]
fn plans_with_all_keys_round_trip_and_keep_max_down() {
    for cluster in [KRAFT, ZOOKEEPER, "brokers = 3, controllers = 'combined'", "brokers = 3, controllers = 1"] {
        let chaos = format!("{ALL_KEYS}\nmax_down = {{ brokers = 1, zookeepers = 1 }}");
        for plan in plans(cluster, "transaction = 5", &chaos).into_iter().take(25) {
            assert_round_trips(&plan);
            let stops_machine = |it: &&Fault| matches!(it.kind.name(), "crash" | "shutdown" | "power-loss");
            assert!(plan.faults.iter().filter(stops_machine).all(|fault| fault.max_down == Some(1)));
        }
    }
}

#[test]
fn events_are_drawn_only_where_the_plan_can_have_them() {
    let (kraft, zookeeper) = (plans(KRAFT, "transaction = 5", ALL_KEYS), plans(ZOOKEEPER, "keys = 4", ALL_KEYS));
    let events = |plans| faults(plans).filter_map(event_of).collect::<BTreeSet<_>>();
    let (kraft, zookeeper) = (events(&kraft), events(&zookeeper));
    for kind in ["vote", "marker"] {
        assert!(kraft.contains(kind) && !zookeeper.contains(kind), "{kind}");
    }
    assert!(zookeeper.contains("znode-change") && !kraft.contains("znode-change"));
    assert!(!kraft.contains("share-state") && !kraft.contains("fact"));
}

#[test]
fn a_fault_at_a_vote_follows_a_fault_on_the_quorum_leader() {
    let plans = plans(KRAFT, "keys = 4", "at_events = '100%'");
    let mut pairs = plans.iter().flat_map(|plan| plan.faults.windows(2)).filter(|it| event_of(&it[1]) == Some("vote"));
    assert!(pairs.clone().count() > 0);
    assert!(pairs.all(|pair| *pair[0].kind.selectors().0 == Selector::QuorumLeader));
}

#[test]
fn causes_and_outages_use_only_the_kinds_that_the_weights_permit() {
    let plans = plans(KRAFT, "keys = 4", "at_events = '50%'\noutages = 'long'\nweights = { pause = 1, reassign = 0 }");
    let kinds: BTreeSet<&str> = faults(&plans).map(|fault| fault.kind.name()).collect();
    assert_eq!(kinds, ["add-partitions", "create-topic", "delete-topic", "elect-preferred", "pause"].into());
    let changes_orders = |it: &&Fault| it.kind.operated_topic() == Some("orders");
    assert!(faults(&plans).filter(changes_orders).all(|fault| fault.kind.name() == "elect-preferred"));
}

#[test]
fn holds_cover_the_apis_of_the_plan_and_no_others() {
    let chaos = "holds = 'all'\nkinds = '3'\nweights = { hold = 9, crash = 1, isolate = 1 }";
    let (kraft, zookeeper) = (plans(KRAFT, "transaction = 5", chaos), plans(ZOOKEEPER, "keys = 4", chaos));
    let (kraft, zookeeper) = (held(&kraft), held(&zookeeper));
    for api in ["Vote", "BrokerHeartbeat", "AlterPartition", "EndTxn", "WriteTxnMarkers"] {
        assert!(
            kraft.contains(&(api, false)) && kraft.contains(&(api, true)) && !zookeeper.contains(&(api, true)),
            "{api}"
        );
    }
    assert!(zookeeper.contains(&("LeaderAndIsr", false)) && !kraft.contains(&("LeaderAndIsr", false)));
}

#[test]
fn a_fault_at_a_held_frame_follows_its_hold_and_ends_before_it() {
    let mut count = 0;
    for plan in plans(KRAFT, "keys = 4", "holds = 'all'\nweights = { hold = 9, crash = 1, isolate = 1 }") {
        for inner in plan.faults.iter().filter(|fault| event_of(fault) == Some("frame-held")) {
            let hold = plan.faults.iter().find(|fault| inner.id == format!("{}-inner", fault.id)).unwrap();
            assert!(hold.kind.name() == "hold" && hold.kind.lasts() > inner.kind.lasts(), "{}", inner.id);
            count += 1;
        }
    }
    assert!(count > 20, "{count}");
}

#[test]
fn requests_of_transactions_version_1_are_held_if_the_scenario_allows_a_late_end() {
    let allow = "allow = ['transaction-atomicity/torn/late-end-txn', 'exactly-once/late-end-txn']";
    let plans =
        plans(ZOOKEEPER, "transaction = 5", &format!("holds = 'all'\nweights = {{ hold = 1 }}\n[expect]\n{allow}"));
    assert!(held(&plans).contains(&("EndTxn", false)));
}

#[test]
fn no_request_of_transactions_version_1_is_held() {
    for (cluster, client) in [(ZOOKEEPER, "java"), (KRAFT, "java-3")] {
        let plans =
            plans(cluster, &format!("transaction = 5, client = '{client}'"), "holds = 'all'\nweights = { hold = 1 }");
        let held = held(&plans);
        for api in ["Produce", "EndTxn", "AddPartitionsToTxn", "WriteTxnMarkers"] {
            assert!(held.contains(&(api, true)) && !held.contains(&(api, false)), "{api}");
        }
    }
}

#[test]
fn a_long_outage_outlasts_the_sessions_and_has_other_faults_inside() {
    let span = |fault: &Fault| match fault.trigger {
        Trigger::At(at) => Some(at..at.plus(fault.kind.lasts()?)),
        Trigger::When { .. } => None,
    };
    let mut count = 0;
    for plan in plans(KRAFT, "keys = 4", "outages = 'long'") {
        for inner in plan.faults.iter().filter(|fault| fault.id.contains("-inner-")) {
            let outer = plan.faults.iter().find(|fault| inner.id.starts_with(&format!("{}-inner", fault.id))).unwrap();
            assert!(span(outer).unwrap().contains(&span(inner).unwrap().start), "{}", inner.id);
            // The consumer's session timeout is 45 s.
            count += usize::from(outer.kind.lasts() > Some(Duration::from_secs(68)));
        }
    }
    assert!(count > 5, "{count}");
}
