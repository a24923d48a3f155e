//! Errors in values that are valid alone but conflict with the rest of the scenario.

use odradek_scenario::{Plan, Scenario};

use super::{GOOD, check};

#[test]
fn an_impossible_topology_is_an_error() {
    check(
        "replication = 3",
        "replication = 5",
        "13:15: replication 5 is above the number of brokers, 3 [every replica needs a broker of its own]",
    );
    check("brokers = 3", "brokers = 0", "6:11: `brokers` is from 1 to 99");
    check(
        "replication = 3",
        "replication = 3\nassignment = [[1, 2, 3]]",
        "14:14: the assignment has 1 partitions, the topic 3",
    );
    check(
        "replication = 3",
        "replication = 3\nassignment = [[1, 2, 3], [1, 2, 2], [1, 2, 4]]",
        "14:14: partition 1 needs 3 different replicas",
    );
    check(
        "zookeepers = 3",
        "zookeepers = 3\nbroker = [{ id = 4, rack = \"b\" }]",
        "8:18: there is no broker 4: ids are 1 to 3",
    );
}

#[test]
fn parameters_that_exclude_each_other_are_errors() {
    check("at = \"5s\"", "at = \"5s\"\nwhen = \"isr(orders/0) == 1\"", "35:1: `at` and `when` exclude each other");
    check("at = \"5s\"", "at = \"5s\"\nafter = \"1s\"", "35:1: `after` goes with `when` [add it to `at` instead]");
    check(
        "value = \"100B\"",
        "value = \"100B\"\ntemplate = \"order {n}\"",
        "21:1: `value` and `template` exclude each other",
    );
    check(
        "at = \"5s\"",
        "at = \"60s\"",
        "34:6: 60s is past the end of chaos, which lasts 60s [times count from the start of chaos]",
    );
    check(
        "acks = \"all\"",
        "acks = 1, enable.idempotence = true",
        "21:19: enable.idempotence = true needs acks = \"all\"",
    );
    check(
        "acks = \"all\"",
        "delivery.timeout.ms = \"10s\"",
        "21:34: delivery.timeout.ms (10s) is below linger.ms + request.timeout.ms (30s)",
    );
    check(
        "[\"default\"]",
        "[\"default\", \"-lost-write\"]\nviolation = [\"lost-write\"]",
        "42:13: `lost-write` is expected as a violation, but `always` leaves it out",
    );
    check(
        "[\"default\"]",
        "[\"default\"]\nallow = [\"lost-write\"]\nviolation = [\"lost-write\"]",
        "43:13: `lost-write` is both expected as a violation and allowed",
    );
    check(
        "[\"orders\"]",
        "[\"orders\"]\ncommit = \"none\"\nconfig.auto.offset.reset = \"soonest\"",
        "27:28: unknown value `soonest` [known are earliest, latest, none]",
    );
}

#[test]
fn a_cluster_keeps_its_metadata_in_one_way() {
    let both = "7:1: a cluster has `zookeepers` or `controllers`, not both";
    check("brokers = 3", "brokers = 3\ncontrollers = 3", both);
}

#[test]
fn what_transactions_cannot_mean_is_refused() {
    check(
        "acks = \"all\"",
        "transactional.id = \"t\"",
        "21:31: this service works in no transactions [write exactly_once = true in a [[processor]], or transaction = 10 in a \
         [[producer]]]",
    );
    let processor =
        "[[processor]]\nname = \"billing\"\ngroup = \"billing\"\nfrom = [\"orders\"]\nto = \"orders\"\n[[consumer]]";
    check("[[consumer]]", processor, "27:6: it would read what it writes, for ever [write to another topic]");
    check(
        "acks = \"all\" }",
        "acks = \"1\" }\ntransaction = 10",
        "21:1: transactions need enable.idempotence [leave out acks, retries, enable.idempotence and max.in.flight.requests.per.connection]",
    );
    check(
        "acks = \"all\" }",
        "acks = \"all\" }\naborts = \"10%\"",
        "22:10: it has no transactions to abort [write transaction = 10 as well]",
    );
}

#[test]
fn only_topics_of_the_scenario_are_deleted_and_not_the_brokers_own() {
    let cut = "for = \"20s\"\nkind = \"partition\"\nfrom = \"leader(orders/0)\"\nto = \"other(brokers)\"";
    let deletion = |topic: &str| format!("kind = \"delete-topic\"\ntopic = \"{topic}\"\nrecreate = \"3s\"");
    check(cut, &deletion("order"), "36:9: unknown topic `order` [did you mean `orders`?]");
    let own = format!("{}\n\n[[topic]]\nname = \"__consumer_offsets\"", deletion("__consumer_offsets"));
    check(cut, &own, "36:9: `__consumer_offsets` is the brokers' own");
}

#[test]
fn what_a_group_cannot_mean_is_refused() {
    let topics = "topics = [\"orders\"]";
    let member = |rest: &str| format!("{topics}\ngroup = \"mail\"\n{rest}");
    check(
        topics,
        "group = \"mail\"\npattern = \"order\"",
        "26:11: no topic matches `order` [in a pattern `.*` stands for any text, all else for itself]",
    );
    check(
        topics,
        "pattern = \"order.*\"",
        "25:11: only a consumer with a `group` subscribes by pattern [list its `topics`]",
    );
    check(topics, &member("pattern = \"order.*\""), "25:1: `pattern` and `topics` exclude each other");
    check(
        topics,
        &member("config = { enable.auto.commit = true }"),
        "27:33: `commit` says whether enable.auto.commit is on [write commit = \"auto\" for true; any other `commit` is false]",
    );
    check(
        topics,
        &member("config = { session.timeout.ms = \"3s\" }"),
        "27:33: heartbeat.interval.ms (3s) is not below session.timeout.ms (3s) [a third of it is usual]",
    );
    check(
        topics,
        &format!("{topics}\ncommit = \"auto\""),
        "26:10: only a consumer with a `group` commits offsets [give it a `group`, or leave `commit` out]",
    );
    check(
        topics,
        &format!("{topics}\nconfig = {{ group.instance.id = \"m\" }}"),
        "26:32: only a consumer with a `group` is a static member",
    );
    check(
        topics,
        &format!("{topics}\nrestart = \"5s\""),
        "26:11: a consumer without a `group` never gives up [leave `restart` out]",
    );
}

#[test]
fn a_plan_needs_a_seed_and_a_schedule_seed_needs_a_plan() {
    let error = Plan::parse("f.toml", GOOD).expect_err("no seed");
    assert_eq!(
        error.to_string(),
        "f.toml: this is a scenario, not a plan: it has no `seed`\nhelp: resolve it first: `odradek plan SCENARIO --seed N`"
    );
    check(
        "name = \"good\"",
        "schedule_seed = 1\nname = \"good\"",
        "2:1: `schedule_seed` without `seed` [a plan has both; a scenario has neither]",
    );
    check("name = \"good\"", "seed = 9007199254740992\nname = \"good\"", "2:8: `seed` is below 2^53");
    let scenario = Scenario::parse("f.toml", GOOD).expect("it is good");
    let error = scenario.resolve(1 << 53, None).expect_err("too large");
    assert_eq!(error.to_string(), "f.toml: the seed 9007199254740992 is not below 2^53");
}
