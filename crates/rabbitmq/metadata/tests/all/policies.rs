//! Tests patterns, and the selection of a policy.

use odradek_rabbitmq_metadata::*;

use crate::support::*;

#[test]
fn patterns_match_as_regular_expressions() {
    for (pattern, matching, other) in [
        ("mail", "e-mails", "mai"),
        (r"^ha\.", "ha.q", "haq"),
        ("^a.*z$", "abcz", "abczy"),
        ("^ab+c?$", "abb", "ac"),
        ("^a$|^b$", "b", "ab"),
        ("^.$", "é", ""),
    ] {
        let pattern = Pattern::parse(pattern).unwrap();
        assert!(pattern.matches(matching) && !pattern.matches(other), "{pattern:?}");
    }
    assert!(Pattern::parse("").unwrap().matches("any"));
}

#[test]
fn unsupported_syntax_in_a_pattern_is_an_error() {
    for (pattern, character) in
        [("^(?!amq)", '('), ("[ab]", '['), (r"\d", '\\'), ("a{2}", '{'), ("*", '*'), ("a*?", '?')]
    {
        assert_eq!(Pattern::parse(pattern).unwrap_err().character, character);
    }
}

#[test]
fn the_matching_policy_with_the_highest_priority_applies() {
    let mut store = Store::default();
    for policy in [
        policy("all", "", -1, ApplyTo::All),
        policy("mail", "^mail", 1, ApplyTo::Queues),
        policy("quorum", "^mail", 2, ApplyTo::QuorumQueues),
        policy("exchanges", "", 9, ApplyTo::Exchanges),
    ] {
        assert_eq!(store.run(Command::SetPolicy(policy)), ["policies /"]);
    }
    let queues = [queue("other"), queue("mail"), Queue { kind: QueueKind::Quorum, ..queue("mail") }];
    assert_eq!(queues.map(|queue| &store.vhost().queue_policy(&queue).unwrap().name), ["all", "mail", "quorum"]);
}

#[test]
fn a_policy_sets_the_alternate_exchange_unless_an_argument_does() {
    let mut store = Store::with_queues(&["rest"]);
    store.bind(to_queue("amq.fanout", "rest", ""));
    store.declare(with_alternate("own", "missing"));
    store.run(Command::SetPolicy(policy("p", "", 0, ApplyTo::Exchanges)));
    assert_eq!(["amq.direct", "own", ""].map(|exchange| store.route(exchange, "k")), ["rest", "", ""]);
    store.run(Command::ClearPolicy { vhost: "/".into(), name: "p".into() });
    assert_eq!(store.route("amq.direct", "k"), "");
}
