//! `--set`, `[control]` and variants: their precedence and their errors.

use odradek_scenario::{Options, Scenario};
use plan::{Plan, Scope};

use super::{VALID_SCENARIO, assert_error, errors, summarize};
use crate::support::try_resolve;

/// The scenario with `--set` flags, or the only error.
fn set(flags: &[&str]) -> Result<Plan, String> {
    try_resolve(VALID_SCENARIO, flags)
}

#[test]
fn set_changes_a_scenario_by_path() {
    let plan = set(&[
        "topic.orders.partitions=6",
        "cluster.brokers=5",
        "producer.order-service.config.acks=1",
        "topic.orders.config.min.insync.replicas=1",
        "cluster.config.replica.lag.time.max.ms=2s",
        "fault.cut.for=8s",
        "phases.settle=\"45s\"",
        "expect.eventually.0.within=45s",
    ])
    .expect("all of these fit");
    assert_eq!((plan.topics()[0].partitions, plan.machines().brokers), (6, 5));
    assert_eq!(plan.producers[0].config.text("acks").as_deref(), Some("1"));
    assert_eq!(plan.topics()[0].config.integer("min.insync.replicas"), 1);
    assert_eq!(plan.machines().config.duration("replica.lag.time.max.ms").millis(), 2_000);
    assert_eq!(plan.faults[0].kind.lasts().map(|lasts| lasts.millis()), Some(8_000));
    assert_eq!(plan.expect.eventually[0].within.millis(), 45_000);
}

#[test]
fn every_setting_of_the_cluster_can_be_set_by_its_name() {
    for setting in plan::kafka::all_settings().filter(|it| Scope::Cluster.accepts(it.scope) && it.implemented()) {
        let unset = setting.default == plan::Fallback::Unset;
        let value = if unset { "a".to_owned() } else { setting.default.value().to_string() };
        let flag = format!("cluster.config.{}={value}", setting.name);
        if let Err(error) = set(&[&flag]) {
            assert!(!error.contains("unknown") && !error.contains("has no"), "{error}");
        }
    }
}

#[test]
fn an_error_in_a_set_flag_cites_the_flag() {
    for (flag, expected) in [
        ("topic.orders.partition=6", "unknown key `partition` in [[topic]]\nhelp: did you mean `partitions`?"),
        ("topic.order.partitions=6", "unknown topic `order`\nhelp: did you mean `orders`?"),
        ("topic.orders.partitions=six", "expected a whole number, not a text"),
        (
            "topic.orders.replication=4",
            "replication 4 is above the number of brokers, 3\nhelp: every replica needs a broker of its own",
        ),
        ("cluster.config.replica.lag.time.max.ms=2", ""),
        ("fault.crash-1.down=6s", "unknown fault `crash-1`\nhelp: there is only `cut`"),
        ("note.1.at=6s", "the scenario has no [[note]]"),
        ("cluster.brokers.more=6", "`brokers` is not a table, so it has no `more`"),
        ("topic.orders.partitions", "a `=` is missing\nhelp: write PATH=VALUE, such as topic.orders.partitions=6"),
        ("=6", "invalid path ``\nhelp: write PATH=VALUE, such as topic.orders.partitions=6"),
        ("producer.order-service.config.aks=1", "unknown producer setting `aks`\nhelp: did you mean `acks`?"),
    ] {
        match (set(&[flag]), expected) {
            (Ok(_), "") => {}
            (Err(found), expected) => assert_eq!(found, format!("--set {flag}: {expected}")),
            (Ok(_), expected) => panic!("--set {flag} must fail with {expected}"),
        }
    }
}

#[test]
fn an_invalid_control_is_an_error_even_when_it_is_unused() {
    let text = format!("{VALID_SCENARIO}[control]\nset = {{ \"topic.orders.partitons\" = 1 }}\n");
    let found: Vec<String> = errors(&text).diagnostics.iter().map(summarize).collect();
    assert_eq!(found.len(), 1, "{found:?}");
    assert!(found[0].contains("unknown key `partitons` in [[topic]]"), "{found:?}");
    assert!(found[0].starts_with("44:"), "the error is in [control]: {found:?}");
}

/// Adds these variants to [`VALID_SCENARIO`], and asserts the only error.
fn assert_variant_error(variants: &str, expected: &str) {
    assert_error("[expect]", &format!("{variants}\n[expect]"), expected);
}

#[test]
fn every_variant_must_be_valid_before_any_is_run() {
    assert_variant_error(
        "[[variant]]\nname = \"b\"\nset = { \"topic.orders.partitoins\" = 1 }",
        "42:37: unknown key `partitoins` in [[topic]] [did you mean `partitions`?]",
    );
    assert_variant_error("[[variant]]\nname = \"7\"", "41:8: variant `7` looks like a seed: add a letter to its name");
    assert_variant_error("[[variant]]\nname = \"b\"\n[[variant]]\nname = \"b\"", "43:8: duplicate variant `b`");
}

#[test]
fn an_unknown_variant_is_an_error_that_cites_the_flag() {
    let variant_error = |name: &str, text: &str| {
        let options = Options { variant: Some(name.into()), ..Options::default() };
        Scenario::parse("f.toml", text, &options).expect_err("there is none").to_string()
    };
    let two = VALID_SCENARIO
        .replace("[expect]", "[[variant]]\nname = \"acks-1\"\n[[variant]]\nname = \"acks-all\"\n[expect]");
    assert_eq!(
        variant_error("acks-2", &two),
        "--variant acks-2: unknown variant `acks-2`\nhelp: did you mean `acks-1`?"
    );
    assert_eq!(variant_error("acks-2", VALID_SCENARIO), "--variant acks-2: f.toml has no [[variant]]");
}

#[test]
fn a_variant_overrides_control_and_chaos_and_set_overrides_the_variant() {
    let text = VALID_SCENARIO.replace(
        "[expect]",
        "[control]\nset = { topic.orders.partitions = 4, cluster.brokers = 4 }\n[chaos]\nvary = { \"topic.orders.config.min.insync.replicas\" = \"3..3\" }\n\
         [[variant]]\nname = \"loose\"\nset = { producer.order-service.config.acks = \"1\", topic.orders.partitions = 5, \
         \"topic.orders.config.min.insync.replicas\" = 1, \"expect.violation\" = [\"lost-write\"] }\n[expect]",
    );
    let plan = |variant: Option<&str>, set: &[&str], without_flaws| {
        let set = set.iter().map(|flag| flag.to_string()).collect();
        let options = Options { set, without_flaws, variant: variant.map(str::to_owned), ..Options::default() };
        let scenario = Scenario::parse("f.toml", &text, &options).unwrap_or_else(|error| panic!("{error}"));
        assert_eq!(scenario.variants.len(), 1);
        assert_eq!(scenario.variant(), variant);
        scenario.resolve(1, None).unwrap_or_else(|error| panic!("{error}"))
    };
    let min = |plan: &Plan| plan.topics()[0].config.integer("min.insync.replicas");
    let base = plan(None, &[], false);
    assert_eq!(
        (base.topics()[0].partitions, min(&base), base.expect.violation.len()),
        (3, 3, 0),
        "what is drawn counts"
    );
    let loose = plan(Some("loose"), &[], false);
    assert_eq!((loose.topics()[0].partitions, min(&loose)), (5, 1), "a variant wins over what is drawn");
    assert_eq!(loose.expect.violation, ["lost-write"]);
    assert_eq!(loose.producers[0].config.text("acks").as_deref(), Some("1"));
    let set = plan(Some("loose"), &["topic.orders.partitions=7"], false);
    assert_eq!(set.topics()[0].partitions, 7, "--set wins over a variant");
    let control = plan(Some("loose"), &[], true);
    assert_eq!((control.machines().brokers, control.topics()[0].partitions), (4, 5), "a variant wins over [control]");
    assert!(control.expect.violation.is_empty(), "--without-flaws expects no violation");
}
