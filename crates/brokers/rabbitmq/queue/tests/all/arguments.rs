//! The errors of declarations and messages, and policies.

use amqp::v091::{AMQPValue, Exception, Properties};
use odradek_rabbitmq_queue::Kind::{Classic, Quorum};
use odradek_rabbitmq_queue::Version::{V3_10, V4_2};
use odradek_rabbitmq_queue::{
    Counts, Declaration, Message, Overflow, QueueName, Refusal, consumer_priority, policy_applies,
};

use crate::support::*;

/// Compares with the code and the text, in which `{Q}` stands for the queue and its virtual host.
#[track_caller]
fn assert_error<T: std::fmt::Debug>(result: Result<T, Exception>, expected: &str) {
    let error = result.unwrap_err();
    assert_eq!(
        format!("{} {}", error.code as u16, error.explanation),
        expected.replace("{Q}", "queue 'Q' in vhost '/'")
    );
}

#[test]
fn invalid_value_is_refused_with_its_reason() {
    for (key, value, reason) in [
        ("x-message-ttl", text("1000"), "\"expected integer, got longstr\""),
        ("x-message-ttl", int(-1), "{value_negative,-1}"),
        ("x-message-ttl", AMQPValue::LongLongInt(315_360_000_001), "{value_too_large,315360000001}"),
        ("x-expires", int(0), "{value_zero,0}"),
        ("x-queue-type", text("mirrored"), "\"unsupported queue type 'mirrored'\""),
        ("x-dead-letter-routing-key", text("key"), "routing_key_but_no_dlx_defined"),
        ("x-dead-letter-exchange", int(1), "{unacceptable_type,signedint}"),
        ("x-max-length", int(-5), "{value_negative,-5}"),
        ("x-max-priority", int(256), "{max_value_exceeded,256}"),
        ("x-overflow", text("block"), "invalid_overflow"),
        ("x-queue-mode", text("eager"), "\"unsupported queue mode 'eager'\""),
        ("x-single-active-consumer", text("true"), "{unacceptable_type,longstr}"),
    ] {
        let result = declaration(Classic, &[(key, value)]).validate(false, V4_2);
        assert_error(result, &format!("406 invalid arg '{key}' for {{Q}}: {reason}"));
    }
}

#[test]
fn argument_of_another_queue_type_is_refused() {
    assert_error(
        declaration(Quorum, &[("x-max-priority", int(5))]).validate(false, V4_2),
        "406 invalid arg 'x-max-priority' for {Q} of queue type rabbit_quorum_queue",
    );
    assert_error(
        declaration(Classic, &[("x-delivery-limit", int(5))]).validate(false, V4_2),
        "406 invalid arg 'x-delivery-limit' for {Q} of queue type rabbit_classic_queue",
    );
}

#[test]
fn quorum_queue_must_be_durable_shared_and_named() {
    let quorum = || declaration(Quorum, &[]);
    for (declaration, property) in [
        (Declaration { durable: false, ..quorum() }, "non-durable"),
        (Declaration { exclusive: true, ..quorum() }, "exclusive-owner"),
        (Declaration { auto_delete: true, ..quorum() }, "auto-delete"),
    ] {
        assert_error(declaration.validate(false, V4_2), &format!("406 invalid property '{property}' for {{Q}}"));
    }
    assert_error(quorum().validate(true, V4_2), "406 Cannot declare a server-named queue for type rabbit_quorum_queue");
}

#[test]
fn only_the_server_may_use_the_prefix_amq() {
    let reserved = Declaration { name: QueueName::new("/", "amq.mine"), ..declaration(Classic, &[]) };
    assert_error(reserved.validate(false, V4_2), "403 queue name 'amq.mine' contains reserved prefix 'amq.*'");
    assert_eq!(reserved.validate(true, V4_2), Ok(Classic));
}

#[test]
fn stream_is_refused_as_not_modelled() {
    assert_error(
        declaration(Classic, &[("x-queue-type", text("stream"))]).validate(false, V4_2),
        "406 cannot declare {Q}: Odradek does not model streams; use a classic or quorum queue",
    );
}

#[test]
fn different_redeclaration_names_the_difference() {
    let (classic, quorum) = (declaration(Classic, &[]), declaration(Quorum, &[]));
    let transient = Declaration { durable: false, ..classic.clone() };
    let [short, long] = [1000, 2000].map(|ttl| declaration(Classic, &[("x-message-ttl", int(ttl))]));
    for (new, current, version, key, difference) in [
        (&transient, &classic, V4_2, "durable", "'false' but current is 'true'"),
        (&quorum, &classic, V4_2, "x-queue-type", "'quorum' but current is 'classic'"),
        (&classic, &quorum, V4_2, "x-queue-type", "'classic' but current is 'quorum'"),
        (&classic, &quorum, V3_10, "x-queue-type", "none but current is the value 'quorum' of type 'longstr'"),
        (&short, &classic, V4_2, "x-message-ttl", "the value '1000' of type 'signedint' but current is none"),
        (&short, &long, V4_2, "x-message-ttl", "'1000' but current is '2000'"),
    ] {
        let expected = format!("406 inequivalent arg '{key}' for {{Q}}: received {difference}");
        assert_error(new.check_equivalent(current, version), &expected);
    }
}

#[test]
fn redeclaration_ignores_unknown_arguments_integer_widths_and_the_default_type() {
    let new = [("x-unknown", int(1)), ("x-max-length", AMQPValue::ShortShortInt(5)), ("x-queue-type", text("classic"))];
    let current = declaration(Classic, &[("x-max-length", int(5))]);
    assert_eq!(declaration(Classic, &new).check_equivalent(&current, V4_2), Ok(()));
}

#[test]
fn conditional_delete_fails_for_a_used_classic_queue_and_any_quorum_queue() {
    let (classic, used) = (declaration(Classic, &[]), Counts { ready: 1, consumers: 1, ..Counts::default() });
    assert_error(classic.check_delete(false, true, used), "406 {Q} not empty");
    assert_error(classic.check_delete(true, false, used), "406 {Q} in use");
    assert_eq!(classic.check_delete(true, true, Counts::default()), Ok(()));
    assert_error(
        declaration(Quorum, &[]).check_delete(false, true, Counts::default()),
        "540 cannot delete {Q}. queue.delete operations with if-empty flag set are not supported by quorum queues",
    );
}

#[test]
fn refused_consumer_gets_rabbitmqs_text() {
    let name = QueueName::new("/", "Q");
    assert_error(Err::<(), _>(Refusal::ExclusiveUse.to_exception(&name)), "403 {Q} in exclusive use");
    assert_error(Err::<(), _>(Refusal::GlobalPrefetch.to_exception(&name)), "540 {Q} does not support global qos");
    let priority = |value| consumer_priority(&table(&[("x-priority", value)]), &name, Classic);
    assert_error(priority(text("high")), "406 invalid arg 'x-priority' for {Q}: \"expected integer, got longstr\"");
    assert_eq!(priority(int(-3)), Ok(-3));
}

#[test]
fn message_with_an_invalid_expiration_or_cc_is_refused() {
    let publish = |properties: Properties| Message::new("", "Q", &content(1, &properties), &properties);
    for (expiration, reason) in
        [("soon", "no_integer"), ("10s", "{leftover_string,\"s\"}"), ("-1", "{value_negative,-1}")]
    {
        let result = publish(Properties { expiration: Some(expiration.into()), ..Properties::default() });
        assert_error(result, &format!("406 invalid expiration '{expiration}': {reason}"));
    }
    assert_error(
        publish(Properties { headers: Some(table(&[("CC", text("key"))])), ..Properties::default() }),
        "406 invalid message: {unacceptable_type_in_header,\"CC\",longstr}",
    );
}

#[test]
fn lower_limit_and_the_arguments_dead_letter_exchange_win_against_a_policy() {
    let arguments = [dlx(), ("x-max-length", int(5)), ("x-message-ttl", int(900)), ("x-overflow", text("drop-head"))];
    let policy = table(&[
        ("dead-letter-exchange", text("other")),
        ("max-length", int(9)),
        ("message-ttl", int(100)),
        ("overflow", text("reject-publish")),
    ]);
    for (kind, overflow) in [(Classic, Overflow::DropHead), (Quorum, Overflow::RejectPublish)] {
        let config = declaration(kind, &arguments).config(&policy, V4_2);
        assert_eq!((config.max_length, config.message_ttl, config.overflow), (Some(5), Some(100), overflow));
        assert_eq!(config.dead_letter.unwrap().exchange, "dlx");
    }
}

#[test]
fn policy_with_a_key_of_another_queue_type_does_not_apply() {
    let applies = |key| BOTH.map(|kind| policy_applies(&table(&[(key, int(1))]), kind));
    assert_eq!(["max-length", "delivery-limit", "ha-mode"].map(applies), [[true, true], [false, true], [true, false]]);
}
