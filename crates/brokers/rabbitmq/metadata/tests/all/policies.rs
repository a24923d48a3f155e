//! Tests the selection of a policy.

use odradek_rabbitmq_metadata::*;

use crate::support::*;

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

#[test]
fn a_snapshot_and_an_export_have_the_default_queue_type_and_no_exclusive_queue() {
    let mut store = Store::with_queues(&["shared"]);
    store.run(Command::DeclareQueue(Queue { owner: Some(7), ..queue("own") }));
    ["shared", "own"].into_iter().for_each(|name| store.bind(to_queue("amq.fanout", name, "")));
    store.run(Command::SetDefaultQueueKind { vhost: "/".into(), kind: Some(QueueKind::Quorum) });
    let exported = Metadata::restore(store.metadata.snapshot()).unwrap().export(None).to_json();
    assert_eq!(exported["vhosts"][0]["metadata"]["default_queue_type"], "quorum");
    assert_eq!([&exported["queues"][0]["type"], &exported["bindings"][0]["destination"]], ["classic", "shared"]);
    assert!(exported["queues"][1].is_null() && exported["bindings"][1].is_null() && exported["exchanges"][0].is_null());
}
