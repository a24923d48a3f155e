//! Compares the versions that Kafka 4.0 removed with bodies that the classes of kafka-clients 3.9.1 have encoded.

use bytes::Bytes;
use odradek_wire::kafka::{Api, Slices, decode_request, decode_response, encode_request, encode_response};

/// One message in hexadecimal, from version 0 to the oldest remaining one.
type Sample = (Api, &'static [&'static str]);

const REQUESTS: &[Sample] = &[
    (
        Api::OffsetCommit,
        &[
            "000167000000010001740000000100000002000000000000000700016d",
            "000167ffffffff00000000000100017400000001000000020000000000000007ffffffffffffffff00016d",
            "000167ffffffff0000ffffffffffffffff000000010001740000000100000002000000000000000700016d",
        ],
    ),
    (
        Api::CreateTopics,
        &[
            "0000000100017400000003000200000001000000000000000100000001000000010001610001620000ea60",
            "0000000100017400000003000200000001000000000000000100000001000000010001610001620000ea6000",
            "0000000100017400000003000200000001000000000000000100000001000000010001610001620000ea6000",
        ],
    ),
    (
        Api::ListOffsets,
        &[
            "ffffffff000000010001740000000100000002fffffffffffffffe00000001",
            "ffffffff000000010001740000000100000002fffffffffffffffe",
        ],
    ),
    (
        Api::OffsetForLeaderEpoch,
        &[
            "00000001000174000000010000000200000005",
            "00000001000174000000010000000200000005",
            "000000010001740000000100000002ffffffff00000005",
        ],
    ),
    (Api::DescribeConfigs, &["0000000102000174ffffffff", "0000000102000174ffffffff00"]),
];

const RESPONSES: &[Sample] = &[
    (Api::CreateTopics, &["000000010001740024", "000000010001740024ffff", "00000000000000010001740024ffff"]),
    (Api::DeleteTopics, &["000000010001740003", "00000000000000010001740003"]),
    (
        Api::OffsetForLeaderEpoch,
        &[
            "00000001000174000000010000000000020000000000000007",
            "0000000100017400000001000000000002ffffffff0000000000000007",
            "000000000000000100017400000001000000000002ffffffff0000000000000007",
        ],
    ),
    (
        Api::ListOffsets,
        &[
            "0000000100017400000001000000020000000000010000000000000007",
            "0000000100017400000001000000020000ffffffffffffffff0000000000000007",
        ],
    ),
    (
        Api::ListOffsets,
        &[
            "000000010001740000000100000002000600000000",
            "0000000100017400000001000000020006ffffffffffffffffffffffffffffffff",
        ],
    ),
    (
        Api::DescribeConfigs,
        &[
            "0000000000000001000000000200017400000001000161000162000100",
            "000000000000000100000000020001740000000100016100016200050000000000",
        ],
    ),
];

fn frame(hex: &str) -> Bytes {
    let hex = format!("{:08x}{hex}", hex.len() / 2);
    (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect()
}

fn request(api: Api, version: usize, body: &str) -> Bytes {
    frame(&format!("{:04x}{version:04x}00000001ffff{body}", api.key()))
}

#[test]
fn a_removed_version_of_a_request_has_kafkas_bytes_and_the_meaning_of_the_remaining_one() {
    for &(api, bodies) in REQUESTS {
        let (_, expected) = decode_request(request(api, bodies.len() - 1, bodies[bodies.len() - 1])).unwrap();
        for (version, body) in bodies.iter().enumerate() {
            let (header, decoded) = decode_request(request(api, version, body)).unwrap();
            assert_eq!(decoded, expected);
            assert_eq!(encode_request(&header, &decoded).map(Slices::join), Ok(request(api, version, body)));
        }
    }
}

#[test]
fn a_removed_version_of_a_response_has_kafkas_bytes_and_the_meaning_of_the_remaining_one() {
    for &(api, bodies) in RESPONSES {
        let at = |version: i16| frame(&format!("00000001{}", bodies[version as usize]));
        let oldest = api.range().served_minimum;
        let (_, expected) = decode_response(api.key(), oldest, at(oldest)).unwrap();
        for version in 0..oldest {
            assert_eq!(encode_response(api.key(), version, 1, &expected).map(Slices::join), Ok(at(version)));
            assert_eq!(decode_response(api.key(), version, at(version)), Ok((1, expected.clone())));
        }
    }
}

#[test]
fn a_truncated_request_or_a_huge_count_in_a_removed_version_is_an_error() {
    for &(api, bodies) in REQUESTS {
        for length in (0..bodies[0].len()).step_by(2) {
            assert!(decode_request(request(api, 0, &bodies[0][..length])).is_err(), "{api:?} with {length} digits");
        }
        assert!(decode_request(request(api, 0, &bodies[0].replace("00000001", "7fffffff"))).is_err(), "{api:?}");
    }
}
