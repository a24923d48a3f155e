//! Errors in names: unknown references, unknown catalogue entries and duplicates.

use odradek_scenario::Scenario;

use super::{GOOD, check, errors};

#[test]
fn a_core_without_a_quorum_and_unknown_marks_are_refused() {
    for (old, new, words) in [
        ("settle = \"30s\"", "settle = { for = \"30s\", core = [\"zk-1\", \"broker-1\"] }", "a quorum is 2"),
        ("settle = \"30s\"", "settle = { for = \"30s\", core = [\"zk-1\", \"zk-2\", \"zk-9\"] }", "zk-9"),
        ("settle = \"30s\"", "settle = { core = \"random\" }", "for"),
        ("intent =", "buggify = [\"broker/no-such\"]\nintent =", "broker/no-such"),
    ] {
        assert_eq!(GOOD.matches(old).count(), 1);
        let error = errors(&GOOD.replace(old, new)).to_string();
        assert!(error.contains(words), "{error}");
    }
}

#[test]
fn a_reference_to_nothing_is_an_error() {
    check("leader(orders/0)", "leader(order/0)", "37:8: unknown topic `order` [did you mean `orders`?]");
    check("leader(orders/0)", "leader(orders/3)", "37:8: topic `orders` has no partition 3: it has 3, numbered from 0");
    check(
        "leader(orders/0)",
        "leader(orders)",
        "37:8: `orders` is not a partition [write TOPIC/PARTITION, such as `orders/0`]",
    );
    check("leader(orders/0)", "broker-4", "37:8: unknown node `broker-4` [there are `broker-1` to `broker-3`]");
    check("leader(orders/0)", "broker-0", "37:8: unknown node `broker-0` [there are `broker-1` to `broker-3`]");
    check(
        "leader(orders/0)",
        "order-service-1",
        "37:8: unknown node `order-service-1` [there is only `order-service-0`]",
    );
    check(
        "leader(orders/0)",
        "mail-servce",
        "37:8: unknown node or selector `mail-servce` [did you mean `mail-service`?]",
    );
    check("leader(orders/0)", "lead(orders/0)", "37:8: unknown selector `lead` [did you mean `leader`?]");
    check("other(brokers)", "other(brokers", "38:6: a `)` is missing in `other(brokers`");
    check("topic = \"orders\"", "topic = \"order\"", "18:9: unknown topic `order` [did you mean `orders`?]");
    check("isr(orders/*)", "isr(order/*)", "42:24: unknown topic `order` [did you mean `orders`?]");
    check(
        "leader(orders/0)",
        "other(brokers)",
        "37:8: `other` in `from` has no one to leave out: it means all except those of `from`",
    );
}

#[test]
fn a_condition_is_checked() {
    check("isr(orders/*) == 3", "irs(orders/*) == 3", "42:24: unknown function `irs` [did you mean `isr`?]");
    check(
        "isr(orders/*) == 3",
        "isr(orders/*)",
        "42:24: a comparison is missing after `isr(orders/*)` [write for example `isr(orders/0) == 1`]",
    );
    check(
        "isr(orders/*) == 3",
        "isr(orders/*) == many",
        "42:24: `many` is not a whole number, which `isr` is compared with [write for example `isr(orders/0) == 1`]",
    );
    check(
        "isr(orders/*) == 3",
        "blocked(orders) < 3",
        "42:24: `3` has no unit [a duration takes ns, us, ms, s, m, h or d]",
    );
    check("isr(orders/*) == 3", "done(cutt)", "42:24: unknown fault id `cutt` [did you mean `cut`?]");
    check(
        "isr(orders/*) == 3",
        "lag(mail-servic) == 0",
        "42:24: unknown consumer group, or consumer without a group, `mail-servic` [did you mean `mail-service`?]",
    );
    check("isr(orders/*) == 3", "sessions(orders) == 0", "42:24: `sessions` takes no argument");
    check(
        "isr(orders/*) == 3",
        "isr(orders/*) == 3 and lag(mail) == 0",
        "42:24: unknown consumer group, or consumer without a group, `mail` [did you mean `mail-service`?]",
    );
    check(
        "isr(orders/*) == 3",
        "refused(orders, NOT_ENOUGH_REPLICA) == 0",
        "42:24: unknown error of a write `NOT_ENOUGH_REPLICA` [did you mean `NOT_ENOUGH_REPLICAS`?]",
    );
    check("within = \"20s\"", "within = \"31s\"", "42:55: settle lasts only 30s, so this cannot be judged within 31s");
}

#[test]
fn an_unknown_name_in_a_catalogue_is_an_error() {
    check(
        "zookeepers = 3",
        "zookeepers = 3\nflaws = [\"hw-truncation-los\"]",
        "8:10: unknown flaw `hw-truncation-los` [did you mean `hw-truncation-loss`?]",
    );
    check(
        "zookeepers = 3",
        "zookeepers = 3\nflaws = [\"torn-hw-read\"]",
        "8:10: flaw `torn-hw-read` is in the catalogue but not supported yet [`odradek flaws` lists those that are]",
    );
    check(
        "kind = \"partition\"",
        "kind = \"partitio\"",
        "36:8: unknown fault kind `partitio` [did you mean `partition`?]",
    );
    check(
        "[\"default\"]",
        "[\"default\", \"-hi-watermark\"]",
        "41:22: unknown oracle `hi-watermark` [did you mean `high-watermark`?]",
    );
    check("[\"default\"]", "[\"O5\"]", "41:11: unknown oracle `O5` [oracles go by their slug: `high-watermark`]");
    check("[\"default\"]", "[\"int-poll-skip\"]", "41:11: oracle `int-poll-skip` is not supported yet");
    check("acks = \"all\"", "ack = \"all\"", "21:12: unknown producer setting `ack` [did you mean `acks`?]");
    check(
        "replica.lag.time.max.ms",
        "replica.lag.tim.max.ms",
        "8:12: unknown cluster setting `replica.lag.tim.max.ms` [did you mean `replica.lag.time.max.ms`?]",
    );
    check(
        "acks = \"all\"",
        "min.insync.replicas = 2",
        "21:12: unknown producer setting `min.insync.replicas` [it belongs in the `config` of [cluster] or [[topic]]]",
    );
    check("acks = \"all\"", "acks = \"al\"", "21:19: unknown value `al` [did you mean `all`?]");
}

#[test]
fn names_are_unique_and_say_what_they_are() {
    check("name = \"mail-service\"", "name = \"order-service\"", "24:8: client `order-service` is declared twice");
    check("name = \"mail-service\"", "name = \"brokers\"", "24:8: `brokers` already means something else in selectors");
    check(
        "name = \"mail-service\"",
        "name = \"mail-1\"",
        "24:8: `mail-1` looks like the name of a node [a client's nodes are numbered anyway: NAME-0, NAME-1, ...]",
    );
    check(
        "name = \"good\"",
        "name = \"../good\"",
        "2:8: `../good` is not a name: letters, digits, `.`, `_` and `-`, at most 100",
    );
    check(
        "[expect]",
        "[[fault]]\nid = \"cut\"\nat = \"1s\"\nkind = \"crash\"\nnode = \"broker-1\"\n[expect]",
        "41:6: fault id `cut` is used twice",
    );
    check("[[producer]]", "[[topic]]\nname = \"orders\"\n[[producer]]", "17:8: topic `orders` is declared twice");
    let text = GOOD.replace("id = \"cut\"", "id = \"crash-1\"")
        + "[[fault]]\nat = \"1s\"\nkind = \"crash\"\nnode = \"broker-1\"\n";
    assert!(errors(&text).to_string().contains("fault id `crash-1` is used twice"), "a default id counts too");
}

#[test]
fn only_anomalies_and_oracles_can_be_allowed() {
    check(
        "[\"default\"]",
        "[\"default\"]\nallow = [\"redelivry\"]",
        "42:10: unknown anomaly `redelivry` [did you mean `redelivery`?]",
    );
    check(
        "[\"default\"]",
        "[\"default\"]\nallow = [\"los-write/acked-one\"]",
        "42:10: unknown anomaly `los-write/acked-one`",
    );
    let allowed = GOOD.replace("[\"default\"]", "[\"default\"]\nallow = [\"lost-write/acked-one\", \"log-matching\"]");
    assert!(Scenario::parse("f.toml", &allowed).is_ok());
}

#[test]
fn a_typing_error_in_a_text_is_found() {
    check(
        "value = \"100B\"",
        "template = \"{n} of {kye}\"",
        "20:12: unknown placeholder `{kye}` [known are n, k, key, client]",
    );
    check(
        "value = \"100B\"",
        "fields = { to = \"{clint}\" }",
        "20:17: unknown placeholder `{clint}` [known are n, k, key, client]",
    );
    check("value = \"100B\"", "value = \"17MiB\"", "20:9: a value is at most 16MiB");
    check("config = { acks", "key = \"m{n}\"\nconfig = { acks", "21:7: unknown placeholder `{n}` [there is only `k`]");
}

#[test]
fn what_is_not_built_is_refused_by_name() {
    check(
        "[expect]",
        "[chaos]\nweights = { create-topic = 1 }\n[expect]",
        "41:13: drawing `create-topic` is not supported yet",
    );
    check(
        "[expect]",
        "[[reseed]]\nseed = 3\n[expect]",
        "40:1: `at` is missing in [[reseed]] (a duration with a unit (ns, us, ms, s, m, h or d))",
    );
    check(
        "topics = [\"orders\"]",
        "topics = [\"orders\"]\nconfig = { group.protocol = \"consumer\" }",
        "26:12: consumer setting `group.protocol` is not supported yet",
    );
}
