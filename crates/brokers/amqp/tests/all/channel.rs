//! Tests acknowledgements, prefetch, confirms and transactions.

use odradek_amqp::v091::{Action, Channel, Command, Content, Method, Prefetch, Properties, Settlement};

/// A channel that has delivered the messages `a` to `d` with the tags 1 to 4.
fn with_deliveries() -> Channel<char> {
    let mut channel = Channel::default();
    assert_eq!(['a', 'b', 'c', 'd'].map(|message| channel.deliver(Some(message))), [1, 2, 3, 4]);
    channel
}

fn handle(channel: &mut Channel<char>, method: Method) -> Result<Vec<Action<char>>, String> {
    let content =
        method.has_content().then(|| Content { properties: Properties::default().encode(), body: "mail".into() });
    channel.handle(Command { method, content }).map_err(|exception| exception.explanation)
}

fn ack(delivery_tag: u64, multiple: bool) -> Method {
    Method::BasicAck { delivery_tag, multiple }
}

fn publish() -> Method {
    Method::BasicPublish {
        ticket: 0,
        exchange: "".into(),
        routing_key: "mail".into(),
        mandatory: false,
        immediate: false,
    }
}

fn settle(messages: &str, settlement: Settlement) -> Action<char> {
    Action::Settle(messages.chars().collect(), settlement)
}

#[test]
fn an_ack_settles_one_message_or_all_up_to_its_tag() {
    let channel = &mut with_deliveries();
    assert_eq!(handle(channel, ack(2, false)), Ok(vec![settle("b", Settlement::Ack)]));
    assert_eq!(handle(channel, ack(3, true)), Ok(vec![settle("ac", Settlement::Ack)]));
    assert_eq!(handle(channel, ack(0, true)), Ok(vec![settle("d", Settlement::Ack)]));
}

#[test]
fn a_second_ack_and_an_ack_after_automatic_acknowledgement_are_errors() {
    let channel = &mut with_deliveries();
    handle(channel, ack(1, false)).unwrap();
    assert_eq!(handle(channel, ack(1, false)), Err("unknown delivery tag 1".into()));
    let tag = channel.deliver(None);
    assert_eq!(handle(channel, ack(tag, false)), Err("unknown delivery tag 5".into()));
}

#[test]
fn reject_nack_and_recover_requeue_or_discard() {
    let channel = &mut with_deliveries();
    let reject = Method::BasicReject { delivery_tag: 2, requeue: false };
    assert_eq!(handle(channel, reject), Ok(vec![settle("b", Settlement::Discard)]));
    let nack = Method::BasicNack { delivery_tag: 3, multiple: true, requeue: true };
    assert_eq!(handle(channel, nack), Ok(vec![settle("ac", Settlement::Requeue)]));
    let recovered = vec![settle("d", Settlement::Requeue), Action::Respond(Method::BasicRecoverOk)];
    assert_eq!(handle(channel, Method::BasicRecover { requeue: true }), Ok(recovered));
}

#[test]
fn qos_sets_the_limit_for_consumers_or_for_the_channel() {
    let channel = &mut Channel::default();
    for (prefetch_count, global_qos) in [(10, false), (25, true)] {
        handle(channel, Method::BasicQos { prefetch_size: 0, prefetch_count, global_qos }).unwrap();
    }
    assert_eq!(channel.prefetch(), Prefetch { per_consumer: 10, global: 25 });
}

#[test]
fn confirm_tags_count_from_the_first_select() {
    let channel = &mut Channel::default();
    let mut tags = Vec::new();
    for _ in 0..3 {
        let [Action::Publish(published)] = &handle(channel, publish()).unwrap()[..] else { panic!("not published") };
        tags.push(published.confirm_tag);
        assert_eq!(handle(channel, Method::ConfirmSelect { nowait: true }), Ok(Vec::new()));
    }
    assert_eq!(tags, [None, Some(1), Some(2)]);
}

#[test]
fn a_transaction_holds_publishes_and_acks_until_its_commit() {
    let channel = &mut with_deliveries();
    handle(channel, Method::TxSelect).unwrap();
    assert_eq!(handle(channel, ack(2, true)), Ok(Vec::new()));
    assert_eq!(handle(channel, publish()), Ok(Vec::new()));
    let actions = handle(channel, Method::TxCommit).unwrap();
    assert!(matches!(actions[0], Action::Publish(_)));
    assert_eq!(actions[1..], [settle("ab", Settlement::Ack), Action::Commit]);
    assert_eq!(handle(channel, Method::TxCommit), Ok(vec![Action::Commit]));
}

#[test]
fn a_rollback_or_a_close_makes_acknowledged_messages_unacknowledged_again() {
    let mut channel = with_deliveries();
    for method in [Method::TxSelect, ack(2, false), publish(), Method::TxRollback] {
        handle(&mut channel, method).unwrap();
    }
    assert_eq!(handle(&mut channel, Method::TxCommit), Ok(vec![Action::Commit]));
    handle(&mut channel, ack(2, true)).unwrap();
    assert_eq!(channel.close(), ['a', 'b', 'c', 'd']);
}
