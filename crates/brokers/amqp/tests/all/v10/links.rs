//! Attaching, credit, windows, transfers and settlement.

use bytes::Bytes;
use odradek_amqp::v10::*;

use super::support::*;

fn disposition(first: u32, last: u32, settled: bool, state: Option<DeliveryState>) -> Performative {
    Performative::Disposition(Disposition {
        role: Role::Receiver,
        first,
        last: Some(last),
        settled,
        state,
        batchable: false,
    })
}

fn settled_numbers(events: Vec<Output>) -> Vec<u64> {
    events
        .into_iter()
        .filter_map(|it| if let Output::Settled { number, .. } = it { Some(number) } else { None })
        .collect()
}

/// A link on which the server has sent `count` unsettled messages.
fn after_sending(count: u32) -> (Pair, LinkId, LinkId) {
    let mut pair = Pair::with_defaults();
    let (server, client) = pair.link(request(Role::Receiver), count);
    for number in 0..count {
        assert_eq!(pair.server.core.send(server, "m".into(), false), Ok(number.into()));
    }
    pair.exchange();
    (pair, server, client)
}

#[test]
fn a_refusal_is_an_attach_without_termini_and_a_detach_and_frees_the_handle() {
    let mut pair = Pair::with_defaults();
    let (server, client) = pair.request(request(Role::Receiver));
    let error = error(AmqpError::NotFound, "no queue");
    pair.server.core.refuse_link(server, error.clone());
    pair.exchange();
    let refusal = attach_request("link", Role::Sender, None, None);
    let detachment = Detachment { cause: DetachCause::Peer, closed: true, error: Some(error) };
    assert_eq!(
        pair.client.take_events(),
        [Output::Attached(client, refusal.into()), Output::Detached(client, detachment)]
    );

    let (next, _) = pair.link(request(Role::Receiver), 1);
    assert_eq!(pair.server.core.peer_attach(next).unwrap().handle, Handle(0));
    assert_eq!(pair.server.core.send(server, "m".into(), false), Err(SendError::Detached));
    assert_eq!(pair.server.core.credit(next), 1);
}

#[test]
fn credit_before_the_decision_is_reported_after_it_and_a_detach_before_it_makes_it_void() {
    let (mut pair, attach) = (Pair::with_defaults(), request(Role::Receiver));
    let (link, client) = pair.request(attach.clone());
    pair.client.core.set_credit(client, 3, false);
    pair.exchange();
    assert_eq!(pair.server.take_events(), []);
    pair.server.core.accept_link(link, Attach { initial_delivery_count: Some(u32::MAX), ..attach_response(&attach) });
    assert_eq!(pair.server.take_events(), [Output::Credit { link, credit: 3, drain: false }]);
    pair.exchange();

    pair.server.inject(Performative::Attach(Attach { handle: Handle(5), ..attach.clone() }));
    pair.server.inject(Performative::Detach(Detach { handle: Handle(5), closed: true, error: None }));
    let [Output::AttachRequested(link, _), Output::Detached(..)] = pair.server.take_events()[..] else {
        panic!("other events")
    };
    pair.server.core.accept_link(link, attach_response(&attach));
    assert_eq!(pair.server.pending(), ["attach", "detach"]);
}

#[test]
fn deliveries_on_their_way_count_against_new_credit_also_when_the_count_wraps() {
    let (mut pair, attach) = (Pair::with_defaults(), request(Role::Receiver));
    let (server, client) = pair.request(attach.clone());
    pair.server.core.accept_link(server, Attach { initial_delivery_count: Some(u32::MAX), ..attach_response(&attach) });
    pair.client.core.set_credit(client, 2, false);
    pair.exchange();
    let results = [(); 3].map(|()| pair.server.core.send(server, "m".into(), false));
    assert_eq!(results, [Ok(0), Ok(1), Err(SendError::NoCredit)]);
    pair.client.core.set_credit(client, 5, false);
    pair.exchange();
    assert_eq!((pair.server.core.credit(server), pair.client.core.credit(client)), (3, 3));
}

#[test]
fn transfers_under_credit_that_was_taken_back_are_accepted_and_more_detach_the_link() {
    let mut pair = Pair::with_defaults();
    let (link, _) = pair.link(request(Role::Sender), 1);
    pair.server.core.set_credit(link, 0, false);
    (0..3).for_each(|id| pair.server.inject(Performative::Transfer(transfer(id))));
    assert_eq!(pair.server.pending(), ["flow", "detach amqp:link:transfer-limit-exceeded"]);
    assert_eq!(deliveries(pair.server.take_events()).len(), 1);
}

#[test]
fn a_drain_ends_once_whether_the_credit_is_used_up_given_back_or_zero() {
    for (credit, messages) in [(2, 2), (5, 1), (0, 0)] {
        let mut pair = Pair::with_defaults();
        let (server, client) = pair.link(request(Role::Receiver), 0);
        pair.client.core.set_credit(client, credit, true);
        pair.exchange();
        (0..messages).for_each(|_| assert!(pair.server.core.send(server, "m".into(), false).is_ok()));
        pair.server.core.finish_drain(server);
        pair.exchange();
        let events = pair.client.take_events();
        assert_eq!(events[messages..], [Output::Drained(client)]);
        assert_eq!((pair.server.core.credit(server), pair.client.core.credit(client)), (0, 0));
    }
}

#[test]
fn an_echo_gets_the_state_of_the_session_or_the_link() {
    let mut pair = Pair::new(Config { reports_available: true, ..Config::default() }, Config::default());
    let (link, _) = pair.link(request(Role::Receiver), 4);
    pair.server.core.set_available(link, 7);
    for (handle, expected) in [(None, (None, None)), (Some(0), (Some(4), Some(7)))] {
        pair.server.inject(Performative::Flow(Flow { echo: true, ..flow(handle) }));
        let Some(Performative::Flow(flow)) = performative(&pair.server.take_frames()[0]) else { panic!("no flow") };
        assert_eq!(((flow.link_credit, flow.available), flow.echo), (expected, false));
    }
}

#[test]
fn a_large_message_waits_for_the_window_and_the_end_of_a_drain_waits_for_the_message() {
    let mut pair =
        Pair::new(Config::default(), Config { max_frame_size: 512, incoming_window: 2, ..Config::default() });
    let (server, client) = pair.link(request(Role::Receiver), 0);
    pair.client.core.set_credit(client, 5, true);
    pair.exchange();
    let message: Bytes = (0..5000).map(|it| it as u8).collect();
    pair.server.core.send(server, message.clone(), false).unwrap();
    pair.server.core.finish_drain(server);
    assert_eq!((pair.server.pending(), pair.server.core.queued(server)), (vec!["transfer".to_owned(); 2], 1));
    pair.exchange();
    let events = pair.client.take_events();
    assert!(matches!(&events[..], [Output::Delivery(_, it), Output::Drained(_)] if it.payload == message));
}

#[test]
fn a_paused_connection_gets_no_transfers_and_a_peer_that_ignores_the_window_loses_its_session() {
    let mut pair = Pair::new(Config { incoming_window: 2, ..Config::default() }, Config::default());
    let (_, client) = pair.link(request(Role::Sender), 10);
    pair.server.core.set_paused(true);
    pair.exchange();
    pair.client.core.send(client, "m".into(), true).unwrap();
    assert!(pair.client.pending().is_empty());
    pair.server.core.set_paused(false);
    pair.exchange();
    assert_eq!(deliveries(pair.server.take_events()).len(), 1);
    pair.server.core.set_paused(true);
    (1..4).for_each(|id| pair.server.inject(Performative::Transfer(transfer(id))));
    assert_eq!(pair.server.pending(), ["flow", "end amqp:session:window-violation"]);
}

#[test]
fn an_aborted_delivery_is_discarded_and_its_credit_is_given_again() {
    let mut pair = Pair::with_defaults();
    pair.link(request(Role::Sender), 1);
    pair.server.receive(&frame(0, Performative::Transfer(Transfer { more: true, ..transfer(0) }), b"lost"));
    pair.server.inject(Performative::Transfer(Transfer { aborted: true, ..transfer(0) }));
    pair.server.receive(&frame(0, Performative::Transfer(transfer(1)), b"kept"));
    assert_eq!(pair.server.pending(), ["flow"]);
    assert!(matches!(&deliveries(pair.server.take_events())[..], [only] if only.payload == "kept"));
}

#[test]
fn wrong_transfers_cost_their_link() {
    let first = Transfer { more: true, ..transfer(0) };
    for (role, transfers, expected) in [
        (Role::Sender, vec![first.clone(); 3], "detach amqp:link:message-size-exceeded"),
        (Role::Sender, vec![first, transfer(1)], "detach amqp:invalid-field"),
        (Role::Sender, vec![Transfer { delivery_id: None, ..transfer(0) }], "detach amqp:invalid-field"),
        (
            Role::Sender,
            vec![Transfer { delivery_tag: Some(vec![0; 33].into()), ..transfer(0) }],
            "detach amqp:invalid-field",
        ),
        (Role::Sender, vec![Transfer { resume: true, ..transfer(0) }], "detach amqp:not-implemented"),
        (Role::Receiver, vec![transfer(0)], "detach amqp:not-allowed"),
    ] {
        let mut pair = Pair::new(Config { max_message_size: 10, ..Config::default() }, Config::default());
        pair.link(request(role), 5);
        transfers.into_iter().for_each(|it| pair.server.receive(&frame(0, Performative::Transfer(it), b"12345")));
        assert_eq!(pair.server.pending(), [expected]);
    }
}

#[test]
fn the_links_settlement_mode_decides_about_presettling_unless_it_is_mixed() {
    use SenderSettleMode::{Mixed, Settled, Unsettled};
    for (snd_settle_mode, expected) in [(Unsettled, [false, false]), (Settled, [true, true]), (Mixed, [false, true])] {
        let mut pair = Pair::with_defaults();
        let (server, client) = pair.link(Attach { snd_settle_mode, ..request(Role::Sender) }, 2);
        [false, true].into_iter().for_each(|it| assert!(pair.client.core.send(client, "m".into(), it).is_ok()));
        pair.exchange();
        assert_eq!(deliveries(pair.server.take_events()).iter().map(|it| it.is_settled).collect::<Vec<_>>(), expected);
        pair.server.core.settle_all(server, &[0, 1], ACCEPTED);
        pair.exchange();
        assert_eq!(settled_numbers(pair.client.take_events()).len(), expected.iter().filter(|it| !**it).count());
    }
}

#[test]
fn each_of_the_four_outcomes_reaches_the_sender_once() {
    let (mut pair, link, client) = after_sending(4);
    let modified = Modified { delivery_failed: Some(true), undeliverable_here: Some(true), message_annotations: None };
    let rejected = Rejected { error: Some(error(ErrorCondition::Custom("mail:invalid".into()), "no address")) };
    for (id, outcome) in (0..).zip([ACCEPTED, rejected.into(), Released {}.into(), modified.into()]) {
        pair.client.core.settle(client, id, outcome.clone());
        pair.client.core.settle(client, id, ACCEPTED);
        pair.exchange();
        assert_eq!(pair.server.take_events(), [Output::Settled { link, number: id.into(), outcome: Some(outcome) }]);
    }
}

#[test]
fn consecutive_ids_share_a_disposition_and_a_range_may_be_huge_or_wrap() {
    let (mut pair, _, client) = after_sending(7);
    pair.client.core.settle_all(client, &[2, 3, 5], ACCEPTED);
    assert_eq!(pair.client.pending(), ["disposition"; 2]);
    pair.exchange();
    assert_eq!(settled_numbers(pair.server.take_events()), [2, 3, 5]);
    for (first, last, expected) in [(6, 4, vec![]), (u32::MAX, 0, vec![0]), (0, u32::MAX, vec![1, 4, 6])] {
        pair.server.inject(disposition(first, last, true, None));
        assert_eq!(settled_numbers(pair.server.take_events()), expected);
    }
}

#[test]
fn an_unsettled_outcome_is_settled_by_the_sender_and_a_state_without_outcome_changes_nothing() {
    let (mut pair, link, _) = after_sending(1);
    pair.server.inject(disposition(0, 0, false, Some(Received { section_number: 0, section_offset: 0 }.into())));
    assert_eq!(pair.server.take_events(), []);
    pair.server.inject(disposition(0, 0, false, Some(ACCEPTED.into())));
    assert_eq!(pair.server.take_events(), [Output::Settled { link, number: 0, outcome: Some(ACCEPTED) }]);
    let response = performative(&pair.server.frames[0]);
    assert!(matches!(response, Some(Performative::Disposition(Disposition { role: Role::Sender, settled: true, .. }))));
}
