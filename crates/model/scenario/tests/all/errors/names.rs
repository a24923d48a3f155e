//! Errors in names: unknown references, unknown catalogue entries and duplicates.

use odradek_scenario::Scenario;

use super::{VALID_SCENARIO, assert_error, errors};

#[test]
fn a_core_without_a_quorum_and_unknown_marks_are_refused() {
    for (old, new, expected) in [
        ("settle = \"30s\"", "settle = { for = \"30s\", core = [\"zk-1\", \"broker-1\"] }", "a quorum is 2"),
        ("settle = \"30s\"", "settle = { for = \"30s\", core = [\"zk-1\", \"zk-2\", \"zk-9\"] }", "zk-9"),
        ("settle = \"30s\"", "settle = { core = \"random\" }", "for"),
        ("intent =", "buggify = [\"broker/no-such\"]\nintent =", "broker/no-such"),
    ] {
        assert_eq!(VALID_SCENARIO.matches(old).count(), 1);
        let error = errors(&VALID_SCENARIO.replace(old, new)).to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn a_reference_to_an_undeclared_name_is_an_error() {
    assert_error("leader(orders/0)", "leader(order/0)", "37:8: unknown topic `order` [did you mean `orders`?]");
    assert_error(
        "leader(orders/0)",
        "leader(orders/3)",
        "37:8: topic `orders` has no partition 3: it has 3, numbered from 0",
    );
    assert_error(
        "leader(orders/0)",
        "leader(orders)",
        "37:8: `orders` is not a partition [write TOPIC/PARTITION, such as `orders/0`]",
    );
    assert_error("leader(orders/0)", "broker-4", "37:8: unknown node `broker-4` [there are `broker-1` to `broker-3`]");
    assert_error("leader(orders/0)", "broker-0", "37:8: unknown node `broker-0` [there are `broker-1` to `broker-3`]");
    assert_error(
        "leader(orders/0)",
        "order-service-1",
        "37:8: unknown node `order-service-1` [there is only `order-service-0`]",
    );
    assert_error(
        "leader(orders/0)",
        "mail-servce",
        "37:8: unknown node or selector `mail-servce` [did you mean `mail-service`?]",
    );
    assert_error("leader(orders/0)", "lead(orders/0)", "37:8: unknown selector `lead` [did you mean `leader`?]");
    assert_error("other(brokers)", "other(brokers", "38:6: a `)` is missing in `other(brokers`");
    assert_error("topic = \"orders\"", "topic = \"order\"", "18:9: unknown topic `order` [did you mean `orders`?]");
    assert_error("isr(orders/*)", "isr(order/*)", "42:24: unknown topic `order` [did you mean `orders`?]");
    assert_error(
        "leader(orders/0)",
        "other(brokers)",
        "37:8: `other` in `from` has no nodes to exclude: it selects all nodes except those of `from`",
    );
}

#[test]
fn an_invalid_condition_is_an_error() {
    assert_error("isr(orders/*) == 3", "irs(orders/*) == 3", "42:24: unknown function `irs` [did you mean `isr`?]");
    assert_error(
        "isr(orders/*) == 3",
        "isr(orders/*)",
        "42:24: a comparison is missing after `isr(orders/*)` [write for example `isr(orders/0) == 1`]",
    );
    assert_error(
        "isr(orders/*) == 3",
        "isr(orders/*) == many",
        "42:24: `many` is not a whole number, which `isr` is compared with [write for example `isr(orders/0) == 1`]",
    );
    assert_error(
        "isr(orders/*) == 3",
        "blocked(orders) < 3",
        "42:24: `3` has no unit [a duration takes ns, us, ms, s, m, h or d]",
    );
    assert_error("isr(orders/*) == 3", "done(cutt)", "42:24: unknown fault id `cutt` [did you mean `cut`?]");
    assert_error(
        "isr(orders/*) == 3",
        "lag(mail-servic) == 0",
        "42:24: unknown consumer group, or consumer without a group, `mail-servic` [did you mean `mail-service`?]",
    );
    assert_error("isr(orders/*) == 3", "sessions(orders) == 0", "42:24: `sessions` does not accept arguments");
    assert_error(
        "isr(orders/*) == 3",
        "isr(orders/*) == 3 and lag(mail) == 0",
        "42:24: unknown consumer group, or consumer without a group, `mail` [did you mean `mail-service`?]",
    );
    assert_error(
        "isr(orders/*) == 3",
        "refused(orders, NOT_ENOUGH_REPLICA) == 0",
        "42:24: unknown write error `NOT_ENOUGH_REPLICA` [did you mean `NOT_ENOUGH_REPLICAS`?]",
    );
    assert_error(
        "within = \"20s\"",
        "within = \"31s\"",
        "42:55: settle lasts only 30s, so this cannot be judged within 31s",
    );
}

#[test]
fn an_unknown_name_in_a_catalogue_is_an_error() {
    assert_error(
        "zookeepers = 3",
        "zookeepers = 3\nflaws = [\"hw-truncation-los\"]",
        "8:10: unknown flaw `hw-truncation-los` [did you mean `hw-truncation-loss`?]",
    );
    assert_error(
        "zookeepers = 3",
        "zookeepers = 3\nflaws = [\"torn-hw-read\"]",
        "8:10: flaw `torn-hw-read` is in the catalogue but not supported yet [`odradek flaws` lists those that are]",
    );
    assert_error(
        "kind = \"partition\"",
        "kind = \"partitio\"",
        "36:8: unknown fault kind `partitio` [did you mean `partition`?]",
    );
    assert_error(
        "[\"default\"]",
        "[\"default\", \"-hi-watermark\"]",
        "41:22: unknown oracle `hi-watermark` [did you mean `high-watermark`?]",
    );
    assert_error("[\"default\"]", "[\"O5\"]", "41:11: unknown oracle `O5` [use the oracle's name: `high-watermark`]");
    assert_error("[\"default\"]", "[\"int-poll-skip\"]", "41:11: oracle `int-poll-skip` is not supported yet");
    assert_error("acks = \"all\"", "ack = \"all\"", "21:12: unknown producer setting `ack` [did you mean `acks`?]");
    assert_error(
        "replica.lag.time.max.ms",
        "replica.lag.tim.max.ms",
        "8:12: unknown cluster setting `replica.lag.tim.max.ms` [did you mean `replica.lag.time.max.ms`?]",
    );
    assert_error(
        "acks = \"all\"",
        "min.insync.replicas = 2",
        "21:12: unknown producer setting `min.insync.replicas` [it belongs in the `config` of [cluster] or [[topic]]]",
    );
    assert_error("acks = \"all\"", "acks = \"al\"", "21:19: unknown value `al` [did you mean `all`?]");
}

#[test]
fn duplicate_reserved_and_malformed_names_are_errors() {
    assert_error("name = \"mail-service\"", "name = \"order-service\"", "24:8: duplicate client `order-service`");
    assert_error("name = \"mail-service\"", "name = \"brokers\"", "24:8: `brokers` is a reserved word in selectors");
    assert_error(
        "name = \"mail-service\"",
        "name = \"mail-1\"",
        "24:8: `mail-1` looks like the name of a node [a client's nodes are numbered anyway: NAME-0, NAME-1, ...]",
    );
    assert_error(
        "name = \"good\"",
        "name = \"../good\"",
        "2:8: invalid name `../good`: use letters, digits, `.`, `_` and `-`, at most 100 characters",
    );
    assert_error(
        "[expect]",
        "[[fault]]\nid = \"cut\"\nat = \"1s\"\nkind = \"crash\"\nnode = \"broker-1\"\n[expect]",
        "41:6: duplicate fault id `cut`",
    );
    assert_error("[[producer]]", "[[topic]]\nname = \"orders\"\n[[producer]]", "17:8: duplicate topic `orders`");
    let text = VALID_SCENARIO.replace("id = \"cut\"", "id = \"crash-1\"")
        + "[[fault]]\nat = \"1s\"\nkind = \"crash\"\nnode = \"broker-1\"\n";
    assert!(errors(&text).to_string().contains("duplicate fault id `crash-1`"), "a default id counts too");
}

#[test]
fn only_anomalies_and_oracles_can_be_allowed() {
    assert_error(
        "[\"default\"]",
        "[\"default\"]\nallow = [\"redelivry\"]",
        "42:10: unknown anomaly `redelivry` [did you mean `redelivery`?]",
    );
    assert_error(
        "[\"default\"]",
        "[\"default\"]\nallow = [\"los-write/acked-one\"]",
        "42:10: unknown anomaly `los-write/acked-one`",
    );
    let allowed =
        VALID_SCENARIO.replace("[\"default\"]", "[\"default\"]\nallow = [\"lost-write/acked-one\", \"log-matching\"]");
    assert!(Scenario::parse("f.toml", &allowed, &Default::default()).is_ok());
}

#[test]
fn unknown_placeholders_and_oversized_values_are_errors() {
    assert_error(
        "value = \"100B\"",
        "template = \"{n} of {kye}\"",
        "20:12: unknown placeholder `{kye}` [expected one of: n, k, key, client, uuid, timestamp, millis]",
    );
    assert_error(
        "value = \"100B\"",
        "fields = { to = \"{clint}\" }",
        "20:17: unknown placeholder `{clint}` [expected one of: n, k, key, client, uuid, timestamp, millis]",
    );
    assert_error("value = \"100B\"", "value = \"17MiB\"", "20:9: a value must be at most 16MiB");
    assert_error(
        "config = { acks",
        "key = \"m{nn}\"\nconfig = { acks",
        "21:7: unknown placeholder `{nn}` [expected one of: k, n, client, uuid, timestamp, millis]",
    );
}

#[test]
fn unsupported_features_are_rejected_by_name() {
    assert_error(
        "[expect]",
        "[chaos]\nweights = { create-topic = 1 }\n[expect]",
        "41:13: drawing `create-topic` is not supported yet",
    );
    assert_error(
        "[expect]",
        "[[reseed]]\nseed = 3\n[expect]",
        "40:1: `at` is missing in [[reseed]] (a duration with a unit (ns, us, ms, s, m, h or d))",
    );
    assert_error(
        "topics = [\"orders\"]",
        "topics = [\"orders\"]\nconfig = { share.acquire.mode = \"record_limit\" }",
        "26:33: share.acquire.mode cannot be set outside a share group [write `share_group`, or leave it out]",
    );
}
