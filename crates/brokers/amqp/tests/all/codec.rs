//! Compares the codec with pika's encoder.

use odradek_amqp::v091::{Payload, Properties};

use crate::support::{decode, from_hex};

/// The words and numbers of a value's `Debug` text, without the names of wrapper types and of the samples' table value.
fn words(value: &impl std::fmt::Debug) -> Vec<String> {
    let text = format!("{value:?}").replace("Boolean(true)", "");
    let words = text.split(|it: char| !it.is_alphanumeric() && it != '_').filter(|word| !word.is_empty());
    words
        .filter(|word| !["Some", "ShortString", "LongString", "FieldTable", "b"].contains(word))
        .map(str::to_owned)
        .collect()
}

#[test]
fn every_method_that_pika_encodes_decodes_to_its_fields_and_encodes_to_the_same_bytes() {
    let mut ids = std::collections::BTreeSet::new();
    for line in include_str!("../data/methods.txt").lines() {
        let (hex, expected) = line.split_once(' ').unwrap();
        let frame = decode(&from_hex(hex));
        let Payload::Method(method) = &frame.payload else { panic!("not a method: {line}") };
        let expected = expected.replace(" type=", " exchange_type=");
        assert_eq!(words(method), expected.split([' ', '=']).collect::<Vec<_>>());
        assert_eq!(frame.encode(), from_hex(hex), "{line}");
        ids.insert(method.id());
    }
    assert_eq!(ids.len(), 64);
}

#[test]
fn every_property_that_pika_encodes_decodes_to_its_field_and_encodes_to_the_same_bytes() {
    let frame = decode(&from_hex(include_str!("../data/properties.txt").trim()));
    let Payload::Header { class: 60, body_size: 4, properties: bytes } = frame.payload else { panic!("{frame:?}") };
    let properties = Properties::decode(&bytes).unwrap();
    let expected = "Properties content_type content_type content_encoding content_encoding headers key delivery_mode 2 priority 5 \
        correlation_id correlation_id reply_to reply_to expiration expiration message_id message_id timestamp 1700000000 \
        message_type type user_id user_id app_id app_id cluster_id cluster_id";
    assert_eq!(words(&properties).join(" "), expected);
    assert_eq!(properties.encode(), bytes);
    assert_eq!(Properties::decode(&Properties::default().encode()), Some(Properties::default()));
}

#[test]
fn headers_that_nest_a_thousand_deep_are_refused() {
    let with_length = |bytes: Vec<u8>| [(bytes.len() as u32).to_be_bytes().to_vec(), bytes].concat();
    let nested =
        |depth| (0..depth).fold(with_length(Vec::new()), |inner, _| with_length([b"\x01kF".to_vec(), inner].concat()));
    let headers = |depth| Properties::decode(&[vec![0x20, 0], nested(depth)].concat());
    assert!(headers(10).is_some());
    assert_eq!(headers(1000), None);
}

#[test]
fn a_header_whose_name_contains_a_nul_byte_is_refused_also_inside_an_array() {
    let headers = |name: u8| {
        Properties::decode(&[&b"\x20\0\0\0\0\x0f\x01aA\0\0\0\x08F\0\0\0\x03\x01"[..], &[name], b"V"].concat())
    };
    assert!(headers(b'k').is_some());
    assert_eq!(headers(0), None);
}
