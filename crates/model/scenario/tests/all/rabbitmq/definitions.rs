//! `[[policy]]`, and `definitions` and `vhosts` of `[cluster]`.

use std::collections::BTreeMap;

use ::plan::{Plan, QueueType, System};

use super::{parse, plan};
use crate::support::{assert_round_trips, summarize};

/// An export of RabbitMQ 4.2.5.
const EXPORT: &str = include_str!("../../../../../../tests/external/originals/policies/definitions.json");

fn definitions(json: &str) -> String {
    format!("cluster.definitions={{ text = '''{json}''' }}")
}

/// The export's names `mail` and `orders` are those of the scenario's tables, so they are changed.
fn plan_with_export(extra: &str) -> Plan {
    plan(extra, &[&definitions(&EXPORT.replace("\"mail\"", "\"post\"").replace("\"orders\"", "\"sales\""))])
}

fn policy(name: &str, keys: &str) -> String {
    format!("[[policy]]\nname = '{name}'\n{}\n", keys.replace("; ", "\n"))
}

#[test]
fn a_queue_has_the_effect_of_its_policy_and_is_declared_without_it() {
    let limits = policy("p", "pattern = '^mail$'; definition = { max-length = 3, message-ttl = '2s' }");
    let plan = plan(&limits, &["queue.mail.arguments.x-max-length=9"]);
    let (effective, declared) = (&plan.queueing().queues[0], &plan.declared_topology().queues[0]);
    assert_eq!([effective.integer("x-max-length"), effective.integer("x-message-ttl")], [Some(3), Some(2_000)]);
    assert_eq!([declared.integer("x-max-length"), declared.integer("x-message-ttl")], [Some(9), None]);
    assert_eq!(odradek_scenario::warnings(&plan), []);
    assert_round_trips(&plan);
}

#[test]
fn the_example_of_every_key_of_a_policy_round_trips() {
    for key in System::RabbitMq.keys().filter(|key| key.table == "policy") {
        let example = format!("policy.p.{}={}", key.name, key.example);
        assert_round_trips(&plan(&policy("p", "pattern = ''; definition = { expires = 9 }"), &[&example]));
    }
}

#[test]
fn a_policy_mirrors_a_classic_queue_in_version_3() {
    let mirrors = policy("ha", "pattern = ''; definition = { ha-mode = 'nodes', ha-params = ['a', 'b'] }");
    let plan = plan(&mirrors, &["cluster.version='3.10'"]);
    let types: Vec<_> = plan.queueing().queues.iter().map(|queue| queue.queue_type).collect();
    assert_eq!(types, [QueueType::Quorum, QueueType::Mirrored]);
    assert_round_trips(&plan);
}

#[test]
fn the_entities_of_an_export_can_be_named_and_are_routed_in_their_virtual_hosts() {
    let plan = plan_with_export(
        "[[producer]]\nname = 'web'\nexchange = 'shop/carts'\nrouting_key = 'new'\nrate = '1/s'\n\
         [[consumer]]\nname = 'till'\nqueues = ['shop/dead']",
    );
    let route = |exchange, key| Vec::from_iter(plan.queueing().route(exchange, key, &BTreeMap::new()));
    assert_eq!([route("shop/carts", "new"), route("shop/", "dead")], [["shop/carts"], ["shop/dead"]]);
    // A policy gives these two an alternate exchange.
    assert_eq!([route("orders", "other"), route("amq.direct", "")], [["dead"], ["dead"]]);
    assert_eq!(plan.queueing().queue("shop/carts").unwrap().text("x-dead-letter-exchange"), Some("shop/dlx"));
    assert_eq!(summarize(&odradek_scenario::warnings(&plan)), [""; 0]);
    assert_round_trips(&plan);
    let mut again = plan.clone();
    again.apply_definitions();
    assert_eq!(again, plan);
}

#[test]
fn the_plan_for_a_trace_has_no_password_or_hash_of_the_file() {
    let users = r#"{"users": [{"name": "a", "password": "in-the-clear"}, {"name": "b", "password_hash": "c2FsdGVk"}]}"#;
    let plan = plan("", &[&definitions(users)]);
    let header = plan.document().masked();
    for secret in ["in-the-clear", "c2FsdGVk"] {
        assert!(plan.to_toml().contains(secret) && !header.contains(secret) && !format!("{plan:?}").contains(secret));
        assert!(!plan.masker().hide(format!("login {secret}")).contains(secret));
    }
    assert_eq!(odradek_scenario::parse_plan("header", &header).unwrap().queueing(), plan.queueing());
}

#[test]
fn an_invalid_policy_or_entry_is_refused_with_its_place() {
    let queue = |keys: &str| definitions(&format!(r#"{{"queues": [{{"name": "q", {keys}}}]}}"#));
    let shop = r#"{"vhosts": [{"name": "shop"}], "queues": [{"vhost": "shop", "name": "q"}]}"#;
    for (extra, set, expected) in [
        (policy("p", "pattern = ''; definition = { x-expires = 1 }"), None, "are not recognised policy settings"),
        (policy("p", "pattern = '('; definition = { expires = 1 }"), None, "pattern should be regular expression"),
        (policy("p", "pattern = ''; vhost = 'v'; definition = { expires = 1 }"), None, "unknown virtual host `v`"),
        (policy("p", "pattern = ''; definition = { expires = 1 }").repeat(2), None, "duplicate policy `p`"),
        (String::new(), Some(queue(r#""vhost": 1"#)), r#"queues[0] ("q"): "vhost" must be a string"#),
        (String::new(), Some(queue(r#""vhost": "v""#)), r#"queue 'q' in vhost 'v': "vhosts" does not list"#),
        (String::new(), Some(queue(r#""vhost": "/", "arguments": {"x-expires": "1"}"#)), "`x-expires` must be a whole"),
        (String::new(), Some(definitions(EXPORT)), "duplicate queue `mail`"),
        (
            "[[consumer]]\nname = 'c'\nqueues = ['mail', 'shop/q']".into(),
            Some(definitions(shop)),
            "several virtual hosts",
        ),
        ("[[binding]]\nexchange = 'orders'\nqueue = 'shop/q'".into(), Some(definitions(shop)), "cannot name `shop/q`"),
    ] {
        let error = parse(&extra, &Vec::from_iter(set.as_deref())).unwrap_err();
        assert!(summarize(&error.diagnostics).iter().any(|it| it.contains(expected)), "{expected}: {error}");
    }
}

#[test]
fn a_policy_without_its_whole_effect_gets_a_warning() {
    let tied = policy("a", "pattern = '^mail'; definition = { max-length = 900 }");
    for (policies, expected) in [
        (policy("p", "pattern = '^mial'; definition = { max-length = 1 }"), "the policy `p` matches no queue"),
        (policy("p", "pattern = 'retry'; definition = { delivery-limit = 1 }"), "a classic queue does not support"),
        (
            policy("p", "pattern = ''; definition = { federation-upstream = 'u' }"),
            "`federation-upstream` of the policy",
        ),
        (tied.clone() + &tied.replace("'a'", "'b'"), "the policy `b` matches `mail` with the priority of `a`"),
    ] {
        let warnings = summarize(&odradek_scenario::warnings(&plan(&policies, &[])));
        assert!(warnings.len() == 1 && warnings[0].contains(expected), "{warnings:?}");
    }
}

#[test]
fn names_that_an_invalid_file_may_have_get_no_errors_of_their_own() {
    let set = [&*definitions("{"), "producer.shop.exchange='shop/carts'", "consumer.mailer.queues=['shop/carts']"];
    let errors = summarize(&parse("", &set).unwrap_err().diagnostics);
    assert!(errors.len() == 1 && errors[0].contains("invalid JSON"), "{errors:?}");
}
