//! Seeded property tests: two cores under any order of calls and frames, and a server under damaged input.

use std::collections::BTreeSet;

use odradek_amqp::v10::*;
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::RngSeed;

use super::support::*;

fn seeded(cases: u32) -> ProptestConfig {
    ProptestConfig { rng_seed: RngSeed::Fixed(10), failure_persistence: None, ..ProptestConfig::with_cases(cases) }
}

fn pass_one_frame(from: &mut Peer, to: &mut Peer) {
    from.collect();
    if !from.frames.is_empty() {
        to.receive(&from.frames.remove(0));
    }
}

proptest! {
    #![proptest_config(seeded(200))]

    #[test]
    fn under_any_credit_window_and_timing_each_message_arrives_once_in_order_and_is_settled_once(
        incoming_window in 1..6_u32,
        next_outgoing_id in u32::MAX - 20..,
        steps in prop::collection::vec((0..12_u8, 0..2_usize, 0..1500_usize), 0..150),
    ) {
        let server = Config { next_outgoing_id, delivery_tags: DeliveryTags::Reused, ..Config::default() };
        let mut pair = Pair::new(server, Config { incoming_window, max_frame_size: 512, ..Config::default() });
        let links = [(); 2].map(|()| pair.link(request(Role::Receiver), 2));
        let mut sent = [Vec::new(), Vec::new()];
        for (action, index, size) in steps {
            let (server, client) = links[index];
            match action {
                0..3 => {
                    let message = vec![sent[index].len() as u8; size];
                    if pair.server.core.send(server, message.clone().into(), false).is_ok() {
                        sent[index].push(message);
                    }
                }
                3 => pair.client.core.set_credit(client, size as u32 % 5, size % 3 == 0),
                4 => pair.server.core.finish_drain(server),
                5 => pair.client.core.set_paused(size % 4 == 0),
                6..9 => pass_one_frame(&mut pair.server, &mut pair.client),
                _ => pass_one_frame(&mut pair.client, &mut pair.server),
            }
        }
        pair.client.core.set_paused(false);
        pair.exchange();
        let events = pair.client.take_events();
        for ((server, client), sent) in links.into_iter().zip(sent) {
            let own = events.iter().filter(|it| matches!(it, Output::Delivery(link, _) if *link == client));
            let (ids, payloads): (Vec<_>, Vec<_>) = deliveries(own.cloned().collect()).into_iter().map(|it| (it.id, it.payload)).unzip();
            prop_assert_eq!(&payloads, &sent);
            prop_assert_eq!(pair.server.core.credit(server), pair.client.core.credit(client));
            pair.server.events.clear();
            pair.client.core.settle_all(client, &ids, ACCEPTED);
            pair.exchange();
            let settled = (0..sent.len() as u64).map(|number| Output::Settled { link: server, number, outcome: Some(ACCEPTED) });
            prop_assert_eq!(pair.server.take_events(), settled.collect::<Vec<_>>());
        }
    }
}

proptest! {
    #![proptest_config(seeded(1500))]

    #[test]
    fn damaged_input_causes_only_valid_frames_and_every_link_is_detached_once(
        insertions in prop::collection::vec(any::<(Index, Index)>(), 0..4),
        changes in prop::collection::vec(any::<(Index, Index, u8)>(), 0..3),
    ) {
        let (mut frames, others) = (recorded(RABBITMQ, 'C'), [recorded(RABBITMQ, 'C'), recorded(RABBITMQ, 'S')].concat());
        for (position, frame) in insertions {
            frames.insert(5 + position.index(frames.len() - 5), frame.get(&others).clone());
        }
        for (frame, position, byte) in changes {
            let frame: &mut Vec<u8> = frame.get_mut(&mut frames);
            *position.get_mut(frame) = byte;
        }
        let (mut server, mut links) = (Peer::server(Config::default()), BTreeSet::new());
        for frame in frames.iter().map(Some).chain([None]) {
            match frame {
                Some(frame) => server.receive(frame),
                None => server.core.on_socket_closed(),
            }
            for event in server.take_events() {
                match event {
                    Output::AttachRequested(link, attach) => {
                        links.insert(link);
                        server.core.accept_link(link, attach_response(&attach));
                        if attach.role == Role::Sender {
                            server.core.set_credit(link, 2, false);
                        }
                    }
                    Output::Delivery(link, delivery) => {
                        drop(Message::decode(delivery.payload).map(|it| it.id_bytes()));
                        server.core.settle(link, delivery.id, ACCEPTED);
                    }
                    Output::Credit { link, .. } => {
                        let _ = server.core.send(link, "m".into(), false);
                        server.core.finish_drain(link);
                    }
                    Output::Detached(link, _) => prop_assert!(links.remove(&link)),
                    _ => {}
                }
            }
        }
        prop_assert!(links.is_empty());
        server.take_frames().iter().for_each(|frame| drop(decode(frame)));
    }
}
