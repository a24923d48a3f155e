//! Feeds a server recorded conversations with frames inserted and bytes changed.

use std::sync::LazyLock;
use std::time::Duration;

use odradek_amqp::v091::ServerConfig;
use proptest::prelude::*;
use proptest::sample::Index;

use crate::support::{Server, client_frames, conversations, decode, from_hex};

static CONVERSATIONS: LazyLock<Vec<Vec<Vec<u8>>>> =
    LazyLock::new(|| conversations().map(|(_, lines)| client_frames(&lines)).collect());

/// Every method, every property, and every frame of the conversations.
static FRAMES: LazyLock<Vec<Vec<u8>>> = LazyLock::new(|| {
    let samples = include_str!("../data/methods.txt").lines().chain(include_str!("../data/properties.txt").lines());
    samples.map(|line| from_hex(line.split(' ').next().unwrap())).chain(CONVERSATIONS.concat()).collect()
});

proptest! {
    #![proptest_config(ProptestConfig::with_cases(5_000))]

    #[test]
    fn damaged_input_causes_no_panic_and_only_valid_frames_in_response(
        conversation: Index,
        insertions in prop::collection::vec(any::<(Index, Index)>(), 0..4),
        changes in prop::collection::vec(any::<(Index, Index, u8)>(), 0..3),
    ) {
        let mut frames = conversation.get(&CONVERSATIONS).clone();
        for (position, frame) in insertions {
            // Counted from the end, so that most insertions follow the handshake.
            frames.insert(frames.len() - position.index(frames.len().min(3)), frame.get(&FRAMES).clone());
        }
        for (frame, position, byte) in changes {
            let frame: &mut Vec<u8> = frame.get_mut(&mut frames);
            *position.get_mut(frame) = byte;
        }
        let mut server = Server::new(ServerConfig::default());
        frames.iter().for_each(|frame| server.receive(frame));
        server.wait(Duration::from_secs(60));
        server.connection.disconnect();
        server.process_outputs();
        prop_assert!(server.channels.is_empty());
        prop_assert_eq!(server.sent.pop().map(|(_, bytes)| bytes), Some(None));
        for (_, bytes) in server.sent {
            let bytes = bytes.expect("the socket is closed once, at the end");
            prop_assert!(bytes.starts_with(b"AMQP") || decode(&bytes).encode() == bytes);
        }
    }
}
