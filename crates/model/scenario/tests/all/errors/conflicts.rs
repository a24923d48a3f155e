//! Errors in values that are valid alone but conflict with the rest of the scenario.

use odradek_scenario::Scenario;

use super::{VALID_SCENARIO, assert_error};

#[test]
fn an_impossible_topology_is_an_error() {
    assert_error(
        "replication = 3",
        "replication = 5",
        "13:15: replication 5 is above the number of brokers, 3 [every replica needs a broker of its own]",
    );
    assert_error("brokers = 3", "brokers = 0", "6:11: `brokers` must be from 1 to 99");
    assert_error(
        "replication = 3",
        "replication = 3\nassignment = [[1, 2, 3]]",
        "14:14: the assignment has 1 partitions, the topic 3",
    );
    assert_error(
        "replication = 3",
        "replication = 3\nassignment = [[1, 2, 3], [1, 2, 2], [1, 2, 4]]",
        "14:14: partition 1 needs 3 different replicas",
    );
    assert_error(
        "zookeepers = 3",
        "zookeepers = 3\nbroker = [{ id = 4, rack = \"b\" }]",
        "8:18: unknown broker 4: ids are 1 to 3",
    );
}

#[test]
fn parameters_that_exclude_each_other_are_errors() {
    assert_error(
        "at = \"5s\"",
        "at = \"5s\"\nwhen = \"isr(orders/0) == 1\"",
        "35:1: `at` and `when` are mutually exclusive",
    );
    assert_error(
        "at = \"5s\"",
        "at = \"5s\"\nafter = \"1s\"",
        "35:1: `after` requires `when` [add it to `at` instead]",
    );
    assert_error(
        "value = \"100B\"",
        "value = \"100B\"\ntemplate = \"order {n}\"",
        "21:1: `value` and `template` are mutually exclusive",
    );
    assert_error(
        "at = \"5s\"",
        "at = \"60s\"",
        "34:6: 60s is past the end of chaos, which lasts 60s [times count from the start of chaos]",
    );
    assert_error(
        "acks = \"all\"",
        "acks = 1, enable.idempotence = true",
        "21:19: enable.idempotence = true needs acks = \"all\"",
    );
    assert_error(
        "acks = \"all\"",
        "delivery.timeout.ms = \"10s\"",
        "21:34: delivery.timeout.ms (10s) is below linger.ms + request.timeout.ms (30s)",
    );
    assert_error(
        "[\"default\"]",
        "[\"default\", \"-lost-write\"]\nviolation = [\"lost-write\"]",
        "42:13: `lost-write` is expected as a violation, but `always` leaves it out",
    );
    assert_error(
        "[\"default\"]",
        "[\"default\"]\nallow = [\"lost-write\"]\nviolation = [\"lost-write\"]",
        "43:13: `lost-write` is both expected as a violation and allowed",
    );
    assert_error(
        "[\"orders\"]",
        "[\"orders\"]\ncommit = \"none\"\nconfig.auto.offset.reset = \"soonest\"",
        "27:28: unknown value `soonest` [expected one of: earliest, latest, none]",
    );
}

#[test]
fn zookeepers_and_controllers_together_are_an_error() {
    let both = "7:1: a cluster must have `zookeepers` or `controllers`, not both";
    assert_error("brokers = 3", "brokers = 3\ncontrollers = 3", both);
}

#[test]
fn conflicting_transaction_settings_are_errors() {
    assert_error(
        "acks = \"all\"",
        "transactional.id = \"t\"",
        "21:31: this service does not use transactions [write exactly_once = true in a [[processor]], or transaction = 10 in a \
         [[producer]]]",
    );
    let processor =
        "[[processor]]\nname = \"billing\"\ngroup = \"billing\"\nfrom = [\"orders\"]\nto = \"orders\"\n[[consumer]]";
    assert_error(
        "[[consumer]]",
        processor,
        "27:6: the processor would read its own output in an endless loop [write to another topic]",
    );
    assert_error(
        "acks = \"all\" }",
        "acks = \"1\" }\ntransaction = 10",
        "21:1: transactions need enable.idempotence [leave out acks, retries, enable.idempotence and max.in.flight.requests.per.connection]",
    );
    assert_error(
        "acks = \"all\" }",
        "acks = \"all\" }\naborts = \"10%\"",
        "22:10: the producer has no transactions to abort [write transaction = 10 as well]",
    );
}

#[test]
fn deleting_an_undeclared_or_internal_topic_is_an_error() {
    let cut = "for = \"20s\"\nkind = \"partition\"\nfrom = \"leader(orders/0)\"\nto = \"other(brokers)\"";
    let deletion = |topic: &str| format!("kind = \"delete-topic\"\ntopic = \"{topic}\"\nrecreate = \"3s\"");
    assert_error(cut, &deletion("order"), "36:9: unknown topic `order` [did you mean `orders`?]");
    let internal_deletion = format!("{}\n\n[[topic]]\nname = \"__consumer_offsets\"", deletion("__consumer_offsets"));
    assert_error(cut, &internal_deletion, "36:9: `__consumer_offsets` is an internal topic");
}

#[test]
fn conflicting_group_settings_are_errors() {
    let topics = "topics = [\"orders\"]";
    let member = |rest: &str| format!("{topics}\ngroup = \"mail\"\n{rest}");
    assert_error(
        topics,
        "group = \"mail\"\npattern = \"order\"",
        "26:11: no topic matches `order` [in a pattern `.*` matches any text, and everything else is literal]",
    );
    assert_error(
        topics,
        "pattern = \"order.*\"",
        "25:11: only a consumer with a `group` can subscribe by pattern [list its `topics`]",
    );
    assert_error(topics, &member("pattern = \"order.*\""), "25:1: `pattern` and `topics` are mutually exclusive");
    assert_error(
        topics,
        &member("config = { enable.auto.commit = true }"),
        "27:33: enable.auto.commit must be set through `commit` [write commit = \"auto\" for true; any other `commit` is false]",
    );
    assert_error(
        topics,
        &member("config = { session.timeout.ms = \"3s\" }"),
        "27:33: heartbeat.interval.ms (3s) must be below session.timeout.ms (3s) [a third of it is usual]",
    );
    assert_error(
        topics,
        &format!("{topics}\ncommit = \"auto\""),
        "26:10: only a consumer with a `group` can commit offsets [give it a `group`, or leave `commit` out]",
    );
    assert_error(
        topics,
        &format!("{topics}\nconfig = {{ group.instance.id = \"m\" }}"),
        "26:32: only a consumer with a `group` can be a static member",
    );
    assert_error(
        topics,
        &format!("{topics}\nrestart = \"5s\""),
        "26:11: a consumer without a `group` never exits, so it is never restarted [leave `restart` out]",
    );
}

#[test]
fn a_plan_needs_a_seed_and_a_schedule_seed_needs_a_plan() {
    let error = odradek_scenario::parse_plan("f.toml", VALID_SCENARIO).expect_err("no seed");
    assert_eq!(
        error.to_string(),
        "f.toml: this is a scenario, not a plan: it has no `seed`\nhelp: resolve it first: `odradek plan SCENARIO --seed N`"
    );
    assert_error(
        "name = \"good\"",
        "schedule_seed = 1\nname = \"good\"",
        "2:1: `schedule_seed` without `seed` [a plan has both; a scenario has neither]",
    );
    assert_error("name = \"good\"", "seed = 9007199254740992\nname = \"good\"", "2:8: `seed` must be below 2^53");
    let scenario = Scenario::parse("f.toml", VALID_SCENARIO, &Default::default()).expect("the scenario is valid");
    let error = scenario.resolve(1 << 53, None).expect_err("too large");
    assert_eq!(error.to_string(), "f.toml: the seed 9007199254740992 must be below 2^53");
}
