//! Scenarios without `[cluster]`: their plans, errors, warnings and drawn faults.

use std::collections::BTreeSet;

use odradek_scenario::{Continuation, Scenario};
use plan::{FaultGroup, Plan};

use crate::support::{assert_round_trips, parse_text};

const HEAD: &str = "schema = 1\nname = \"s\"\nintent = \"A program calls a stub.\"\n";

const SERVICES: &str = r#"
stub = [{ name = "payments" }]
producer = [{ name = "job", command = ["./job"] }]
expect.flows = [{ from = "fact(accepted)", to = "fact(payments)", by = "id" }]
[[consumer]]
name = "caller"
count = 2
command = ["./caller", "{url:payments}"]
facts = { accepted = 'accepted (\S+)' }
"#;

fn parse(tables: &str, set: &[&str]) -> Result<Scenario, String> {
    parse_text(&format!("{HEAD}{tables}"), set).map_err(|error| error.to_string())
}

/// Resolves the scenario, and asserts that its plan is read back as an equal one.
#[track_caller]
fn plan(tables: &str, set: &[&str], seed: u64) -> Plan {
    let plan = parse(tables, set).unwrap_or_else(|error| panic!("{error}")).resolve(seed, None).unwrap();
    assert_round_trips(&plan);
    plan
}

#[track_caller]
fn assert_needs_cluster(set: &str, subject: &str) {
    let error = parse(SERVICES, &[set]).expect_err(set);
    assert!(error.contains(&format!("{subject} needs a [cluster]")), "{set}: {error}");
}

#[test]
fn a_stub_and_a_program_are_a_plan_without_brokers_and_oracles() {
    let plan = plan("stub = [{ name = 'payments' }]\nconsumer = [{ name = 'caller', command = ['true'] }]", &[], 1);
    assert!(!plan.has_cluster() && plan.oracles().is_empty());
    assert_eq!(plan.nodes(), ["caller-0", "payments"]);
    assert!(!plan.to_toml().contains("cluster"));
}

#[test]
fn faults_and_conditions_on_programs_and_stubs_are_accepted_without_warnings() {
    let set = [
        "fault = [{ id = 'down', at = '1s', kind = 'crash', node = 'payments', down = '2s' },
                  { when = 'done(down) and events(fact) >= 3', kind = 'kill-client', node = 'any(caller)' },
                  { at = '5s', kind = 'partition', from = 'caller-1', to = ['payments', 'other(clients)'] },
                  { at = '6s', kind = 'add-member', consumer = 'caller' }]",
        "expect.never = ['events(http-request) > 100']",
        "expect.allow = ['flow/lost']",
    ];
    let plan = plan(SERVICES, &set, 1);
    assert_eq!((plan.faults.len(), plan.producers[0].topic.as_str()), (4, ""));
    assert_eq!(odradek_scenario::warnings(&plan), []);
    assert_eq!(odradek_scenario::exceeds_memory(&plan, 1 << 30, true), None);
}

#[test]
fn a_scenario_without_programs_still_needs_a_cluster() {
    let error = parse("stub = [{ name = 'payments' }]", &[]).unwrap_err();
    assert!(error.contains("`[cluster]` is missing") && error.contains("each has a `command`"), "{error}");
}

#[test]
fn tables_and_keys_about_brokers_need_a_cluster() {
    for table in ["topic", "queue", "exchange", "binding", "policy", "group", "processor"] {
        assert_needs_cluster(&format!("{table} = [{{ name = 'a' }}]"), &format!("`{table}`"));
    }
    for (path, value) in [
        ("buggify", "['client/fetches-little']"),
        ("disk", "{ sync = { p50 = '1ms', p99 = '2ms' } }"),
        ("producer.job.topic", "'orders'"),
        ("consumer.caller.group", "'mail'"),
        ("consumer.caller.queues", "['mail']"),
        ("consumer.caller.config", "{ max.poll.records = 1 }"),
        ("expect.sometimes", "['leader-changed']"),
        ("chaos.swarm", "['timeouts']"),
        ("chaos.outages", "'long'"),
        ("chaos.follow_ups", "'50%'"),
        ("chaos.max_down.brokers", "1"),
        ("chaos.weights.hold", "1"),
        ("chaos.weights.rebalance", "1"),
    ] {
        assert_needs_cluster(&format!("{path} = {value}"), &format!("`{}`", path.rsplit('.').next().unwrap()));
    }
    assert_needs_cluster("phases.settle = { for = '9s', core = 'random' }", "`core`");
    assert_needs_cluster("producer = [{ name = 'shop', rate = '5/s' }]", "a built-in service");
    assert_needs_cluster("consumer.caller.env = { A = '{bootstrap}' }", "`{bootstrap}`");
    assert_needs_cluster("producer.job.command = ['./job', '{url}']", "`{url}`");
}

#[test]
fn faults_and_selectors_about_brokers_need_a_cluster() {
    for kind in ["reassign", "hold", "bit-rot", "new-address"] {
        assert_needs_cluster(&format!("fault = [{{ at = '1s', kind = '{kind}' }}]"), &format!("`{kind}`"));
    }
    for node in ["brokers", "broker-1", "zk-1", "zookeepers", "controller", "leader(orders/0)", "primary", "store-1"] {
        let fault = format!("fault = [{{ at = '1s', kind = 'crash', node = 'any({node})' }}]");
        assert_needs_cluster(&fault, &format!("`{node}`"));
    }
}

#[test]
fn expectations_about_brokers_need_a_cluster() {
    for condition in ["isr(orders/0)", "delivered(caller)", "events(vote)"] {
        assert_needs_cluster(&format!("expect.never = ['{condition} > 1']"), &format!("`{condition}`"));
    }
    assert_needs_cluster("expect.never = ['send-failed']", "the mark `send-failed`");
    assert_needs_cluster("expect.flows = [{ from = 'orders', to = 'fact(payments)', by = 'id' }]", "`orders`");
    for key in ["always", "allow", "violation"] {
        assert_needs_cluster(&format!("expect.{key} = ['lost-write']"), "`lost-write`");
    }
}

#[test]
fn a_misspelt_node_gets_the_nearest_program_or_stub() {
    let error = parse(SERVICES, &["fault = [{ at = '1s', kind = 'crash', node = 'paymnts' }]"]).unwrap_err();
    assert!(error.contains("did you mean `payments`?"), "{error}");
}

#[test]
fn warnings_name_no_broker() {
    let plan = plan(SERVICES, &["producer.job.env = { A = '{instanse}' }"], 1);
    let text: String =
        odradek_scenario::warnings(&plan).iter().map(|it| format!("{} {:?}\n", it.message, it.suggestion)).collect();
    assert!(text.contains("did you mean `{instance}`?"), "{text}");
    assert!(!text.contains("Kafka") && !text.contains("record"), "{text}");
}

#[test]
fn chaos_draws_valid_faults_of_every_kind_on_programs_and_stubs() {
    let chaos = ["chaos = { at_events = '30%', max_down = { clients = 1 } }"];
    let plans: Vec<Plan> = (0..60).map(|seed| plan(SERVICES, &chaos, seed)).collect();
    let kinds: BTreeSet<&str> = plans.iter().flat_map(|plan| &plan.faults).map(|fault| fault.kind.name()).collect();
    assert_eq!(kinds.len(), 11, "{kinds:?}");
    let scenario = parse(SERVICES, &chaos).unwrap();
    for plan in plans.into_iter().take(20) {
        assert!(plan.buggify.is_empty());
        scenario.continue_plan(plan, &[Continuation { seed: 1, at_ms: 20_000 }]).unwrap();
    }
}

#[test]
fn chaos_draws_no_fault_on_a_link_if_there_is_no_stub() {
    let plans = (0..20).map(|seed| plan("consumer = [{ name = 'caller', command = ['true'] }]\n[chaos]", &[], seed));
    let faults: Vec<_> = plans.flat_map(|plan| plan.faults).collect();
    assert!(!faults.is_empty() && faults.iter().all(|fault| fault.kind.fault_type().group() != FaultGroup::Link));
}
