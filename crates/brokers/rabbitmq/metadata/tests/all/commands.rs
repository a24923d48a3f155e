//! Tests the effects and the errors of commands.

use odradek_rabbitmq_metadata::ExchangeType::{Direct, Fanout, Topic};
use odradek_rabbitmq_metadata::*;

use crate::support::*;

fn delete_exchange(name: &str, if_unused: bool) -> Command {
    Command::DeleteExchange { vhost: "/".into(), name: name.into(), if_unused }
}

#[test]
fn a_new_virtual_host_has_the_predeclared_exchanges_and_its_own_names() {
    let mut store = Store::with_queues(&["q"]);
    let added = store.run(Command::AddVirtualHost("v".into())).join(" ");
    assert_eq!(added, "+ +amq.direct +amq.fanout +amq.headers +amq.match +amq.rabbitmq.trace +amq.topic");
    assert_eq!(store.run(Command::DeclareQueue(Queue { vhost: "v".into(), ..queue("q") })), ["+q"]);
    assert_eq!(store.metadata.vhost("v").unwrap().route("", &["q"], None)[0].id, 3);
    let elsewhere = Queue { vhost: "missing".into(), ..queue("q") };
    assert_eq!(store.error(Command::DeclareQueue(elsewhere)), "530 vhost missing not found");
}

#[test]
fn a_retried_deletion_spares_a_later_queue_of_the_same_name() {
    let mut store = Store::with_queues(&["q"]);
    let delete = Command::DeleteQueue { id: 1, reason: DeleteReason::Client };
    assert_eq!(store.run(delete.clone()), ["-q client"]);
    store.run(Command::DeclareQueue(queue("q")));
    assert!(store.run(delete).is_empty());
    let existing = store.apply(&Command::DeclareQueue(queue("q"))).result;
    assert_eq!(existing, Ok(Outcome::QueueExists(Queue { id: 3, ..queue("q") }.into())));
}

#[test]
fn deleting_a_queue_deletes_a_chain_of_auto_delete_exchanges() {
    let mut store = Store::with_queues(&["q", "other"]);
    for name in ["outer", "inner", "shared", "never-bound"] {
        store.declare(Exchange { auto_delete: true, ..exchange(name, Fanout) });
    }
    store.bind(to_exchange("outer", "inner", ""));
    for (source, queue) in [("inner", "q"), ("shared", "q"), ("shared", "other")] {
        store.bind(to_queue(source, queue, ""));
    }
    let changes = store.run(Command::DeleteQueue { id: 1, reason: DeleteReason::AutoDelete });
    assert_eq!(changes, ["-inner>q", "-shared>q", "-outer>inner", "-inner", "-outer", "-q auto-delete"]);
    assert!(store.run(Command::Unbind(to_queue("never-bound", "other", ""))).is_empty());
    assert_eq!(store.run(Command::Unbind(to_queue("shared", "other", ""))), ["-shared>other", "-shared"]);
}

#[test]
fn deleting_an_exchange_removes_the_bindings_from_and_to_it() {
    let mut store = Store::with_queues(&["q"]);
    store.declare(exchange("x", Direct));
    store.bind(to_queue("x", "q", ""));
    store.bind(to_exchange("amq.direct", "x", ""));
    assert_eq!(store.run(delete_exchange("x", false)), ["-x>q", "-amq.direct>x", "-x"]);
}

#[test]
fn bindings_that_differ_only_in_arguments_are_distinct() {
    let mut store = Store::with_queues(&["q"]);
    let plain = to_queue("amq.direct", "q", "k");
    store.bind(plain.clone());
    store.bind(Binding { arguments: table(&[("a", text("b"))]), ..plain.clone() });
    assert_eq!(store.run(Command::Unbind(plain)), ["-amq.direct>q"]);
    assert_eq!(store.route("amq.direct", "k"), "q");
}

#[test]
fn the_cleanup_of_a_node_deletes_only_the_transient_queues_of_its_other_runs() {
    let mut store = Store::with_queues(&["durable"]);
    for queue in [
        Queue { durable: false, ..queue("transient") },
        Queue { owner: Some(7), ..queue("exclusive") },
        Queue { auto_delete: true, ..queue("auto-delete") },
        Queue { durable: false, members: vec![2], ..queue("elsewhere") },
        Queue { durable: false, incarnation: 1, ..queue("new") },
    ] {
        store.run(Command::DeclareQueue(queue));
    }
    let cleanup = |except_incarnation| Command::DeleteTransientQueues { node: 1, except_incarnation };
    assert_eq!(store.run(cleanup(Some(1))), ["-transient node-down", "-exclusive node-down"]);
    assert_eq!(store.run(cleanup(None)), ["-new node-down"]);
}

#[test]
fn an_inequivalent_exchange_gets_rabbitmqs_text() {
    let mut store = Store::default();
    let current = with_alternate("X", "a");
    store.declare(current.clone());
    for (received, key, difference) in [
        (Exchange { kind: Topic, ..current.clone() }, "type", "'topic' but current is 'direct'"),
        (Exchange { durable: true, ..current.clone() }, "durable", "'true' but current is 'false'"),
        (Exchange { auto_delete: true, ..current.clone() }, "auto_delete", "'true' but current is 'false'"),
        (Exchange { internal: true, ..current.clone() }, "internal", "'true' but current is 'false'"),
        (with_alternate("X", "b"), "alternate-exchange", "'b' but current is 'a'"),
        (exchange("X", Direct), "alternate-exchange", "none but current is the value 'a' of type 'longstr'"),
    ] {
        let expected = format!("406 inequivalent arg '{key}' for exchange 'X' in vhost '/': received {difference}");
        assert_eq!(store.error(Command::DeclareExchange(received)), expected);
    }
    let arguments = table(&[("alternate-exchange", text("a")), ("unknown", text("b"))]);
    assert!(store.run(Command::DeclareExchange(Exchange { arguments, ..current })).is_empty());
}

#[test]
fn mistakes_get_rabbitmqs_code_and_text() {
    let mut store = Store::with_queues(&["q"]);
    store.declare(exchange("used", Direct));
    store.bind(to_queue("used", "q", ""));
    let default = "403 operation not permitted on the default exchange";
    let x_match = |mode| Binding { arguments: table(&[("x-match", mode)]), ..to_queue("amq.match", "q", "") };
    let arguments = table(&[("alternate-exchange", true.into())]);
    for (command, expected) in [
        (
            Command::DeclareExchange(exchange("amq.mine", Direct)),
            "403 exchange name 'amq.mine' contains reserved prefix 'amq.*'",
        ),
        (
            Command::DeclareExchange(Exchange { arguments, ..exchange("X", Direct) }),
            "406 invalid type 'bool' for arg 'alternate-exchange' in exchange 'X' in vhost '/'",
        ),
        (Command::DeclareExchange(exchange("", Direct)), default),
        (delete_exchange("", false), default),
        (delete_exchange("amq.direct", false), "403 deletion of system exchange 'amq.direct' in vhost '/' not allowed"),
        (delete_exchange("used", true), "406 exchange 'used' in vhost '/' in use"),
        (Command::Bind(to_queue("", "q", "")), default),
        (Command::Unbind(to_exchange("used", "", "")), default),
        (Command::Bind(to_queue("X", "q", "")), "404 no exchange 'X' in vhost '/'"),
        (Command::Bind(to_queue("used", "Q", "")), "404 no queue 'Q' in vhost '/'"),
        (
            Command::Bind(x_match(text("some"))),
            "406 Invalid x-match field value <<\"some\">>; expected all, any, all-with-x, or any-with-x",
        ),
        (Command::Bind(x_match(true.into())), "406 Invalid x-match field type bool (value true); expected longstr"),
    ] {
        assert_eq!(store.error(command), expected);
    }
    let unknown = ExchangeType::parse("x-delayed-message").unwrap_err();
    assert_eq!((unknown.code as u16, &*unknown.explanation), (406, "unknown exchange type 'x-delayed-message'"));
}

#[test]
fn only_repeated_declarations_are_handled_locally() {
    let mut store = Store::default();
    for command in [
        Command::DeclareQueue(queue("q")),
        Command::DeclareExchange(exchange("x", Direct)),
        Command::Bind(to_queue("x", "q", "")),
    ] {
        assert_eq!(store.metadata.try_locally(&command), None);
        store.apply(&command);
        assert_eq!(store.metadata.try_locally(&command), Some(store.apply(&command).result));
    }
    assert_eq!(store.metadata.try_locally(&delete_exchange("missing", false)), None);
}

#[test]
fn the_successor_of_a_deleted_configured_user_has_no_permission_also_after_a_snapshot() {
    let (configured, mut metadata) = ([User::with_password("guest", "guest", Vec::new())], Metadata::new());
    let set_user = || Command::SetUser(User::with_password("guest", "other", vec!["management".into()]));
    metadata.apply(1, set_user());
    assert!(metadata.accounts(&configured).may_open("guest", "/"));
    metadata.apply(2, Command::DeleteUser("guest".into()));
    metadata.apply(3, set_user());
    for mut metadata in [Metadata::restore(metadata.snapshot()).unwrap(), metadata] {
        let accounts = metadata.accounts(&configured);
        assert!(accounts.user("guest").is_some() && accounts.permission("guest", "/").is_none());
        metadata.apply(4, Command::SetPermission(Permission::full("guest", "/")));
        assert!(metadata.accounts(&configured).may_open("guest", "/"));
    }
}
