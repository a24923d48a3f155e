//! Tests the encoding of fields and messages.

use bytes::Bytes;
use odradek_rabbitmq_raft::codec::{DecodeError, Reader, Writer};
use odradek_rabbitmq_raft::{Body, Entry, Message, Position, Snapshot};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::cluster::Cluster;

fn messages(number: u64, flag: bool, data: Bytes) -> [Message; 7] {
    let last = Position { term: number / 3, index: number / 2 };
    let entries = vec![Entry { term: 1, command: None }, Entry { term: number, command: Some(data.clone()) }];
    [
        Body::RequestVote { pre_vote: flag, last },
        Body::Vote { pre_vote: flag, granted: !flag },
        Body::AppendEntries { previous: last, entries, commit_index: number / 5, round: number / 7, probe: flag },
        Body::InstallSnapshot(Snapshot { last, data }),
        Body::Appended { match_index: number, commit_index: number / 2 },
        Body::Rejected { round: number / 2, resend_after: number },
        Body::TimeoutNow,
    ]
    .map(|body| Message { term: number, body })
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    fn messages_decode_whole_and_fail_when_truncated(number in 0..1_u64 << 63, flag: bool, data in vec(any::<u8>(), 0..9)) {
        for message in messages(number, flag, data.into()) {
            let bytes = message.encode(&mut Writer::new()).finish();
            let mut reader = Reader::new(bytes.clone());
            prop_assert_eq!((Message::decode(&mut reader), reader.finish()), (Ok(message), Ok(())));
            for length in 0..bytes.len() {
                prop_assert_eq!(Message::decode(&mut Reader::new(bytes.slice(..length))), Err(DecodeError::Truncated));
            }
        }
    }

    #[test]
    fn arbitrary_bytes_are_refused_or_decode_to_an_encodable_message(bytes in vec(prop_oneof![0..8_u8, any::<u8>()], 0..40)) {
        if let Ok(message) = Message::decode(&mut Reader::new(bytes.into())) {
            prop_assert_eq!(Message::decode(&mut Reader::new(message.encode(&mut Writer::new()).finish())), Ok(message));
        }
    }
}

#[test]
fn integers_beyond_their_type_are_refused() {
    assert_eq!(Reader::new(Writer::new().u64(u64::MAX).finish()).u64(), Ok(u64::MAX));
    assert_eq!(Reader::new(vec![0xff; 11].into()).u64(), Err(DecodeError::Invalid("64-bit integer")));
    assert_eq!(Reader::new(Writer::new().u64(1 << 32).finish()).u32(), Err(DecodeError::Invalid("32-bit integer")));
    assert_eq!(Reader::new(Writer::new().u64(u64::MAX).finish()).bytes(), Err(DecodeError::Truncated));
}

#[test]
fn messages_from_outside_the_group_are_ignored() {
    let mut cluster = Cluster::elected(3, 0, |_| {});
    for message in messages(99, false, Bytes::new()) {
        cluster.input(0, |member, now| member.on_message(7, message, now));
    }
    assert_eq!((cluster.leader(), cluster.member(0).term()), (Some(0), 1));
}
