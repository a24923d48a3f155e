//! Values, frames, framing and messages. `serde_amqp` serves as a second codec.

use bytes::{Bytes, BytesMut};
use odradek_amqp::v10::*;
use odradek_amqp::{framing, v091};

use super::support::*;
use crate::support::{client_frames, conversations, from_hex};

fn encoded(value: &Value) -> Vec<u8> {
    let mut out = Vec::new();
    encode_value(value, &mut out);
    out
}

fn described(code: u64, value: Value) -> Value {
    Value::Described(Box::new(Described { descriptor: Descriptor::Code(code), value }))
}

#[test]
fn values_of_every_type_and_width_mean_the_same_to_serde_amqp() {
    let mut values = vec![
        Value::Null,
        Value::Bool(true),
        Value::Ubyte(200),
        Value::Ushort(300),
        Value::Byte(-3),
        Value::Short(-300),
        Value::Float(1.5.into()),
        Value::Double((-2.5).into()),
        Value::Decimal32([1; 4].into()),
        Value::Decimal64([2; 8].into()),
        Value::Decimal128([3; 16].into()),
        Value::Char('한'),
        Value::Timestamp(1_800_000_000_000.into()),
        Value::Uuid([4; 16].into()),
        Value::Array(Array(vec![Value::Uint(0), Value::Uint(70_000)])),
        described(0x468c_0000_0004, "a > 1".into()),
    ];
    for number in [0_u16, 127, 128, 253, 254, 255, 256] {
        let (text, signed) = ("x".repeat(number.into()), i32::from(number));
        values.extend([
            Value::Uint(number.into()),
            Value::Ulong(number.into()),
            Value::Int(signed),
            Value::Long((-signed).into()),
        ]);
        values.extend([
            Value::Binary(text.clone().into_bytes().into()),
            Value::Symbol(text.as_str().into()),
            text.into(),
        ]);
        values.push(Value::List(vec![Value::Null; number.into()]));
        values.push(Value::Map((0..signed).map(|it| (Value::Int(it), Value::Null)).collect()));
    }
    for value in values {
        assert_eq!(serde_amqp::from_slice::<Value>(&encoded(&value)).unwrap(), value);
        assert_eq!(decode_value(&serde_amqp::to_vec(&value).unwrap()).unwrap(), value);
        let array = Value::Array(Array(vec![value; 2]));
        assert_eq!(decode_value(&encoded(&array)).unwrap(), array);
    }
}

#[test]
fn recorded_performatives_mean_the_same_to_serde_amqp_and_survive_encoding() {
    let frames = [ACTIVEMQ, RABBITMQ].into_iter().flat_map(|it| [recorded(it, 'C'), recorded(it, 'S')].concat());
    let performatives: Vec<_> = frames.filter_map(|bytes| Some((performative(&bytes)?, bytes))).collect();
    assert_eq!(performatives.len(), 60);
    for (decoded, bytes) in performatives {
        assert_eq!(serde_amqp::from_slice::<Performative>(&bytes[8..]).unwrap(), decoded);
        assert_eq!(serde_amqp::from_slice::<Performative>(&frame(0, decoded.clone(), &[])[8..]).unwrap(), decoded);
    }
}

#[test]
fn deep_nesting_huge_counts_and_wrong_sizes_are_errors() {
    let nested = (0..40).fold(Value::Null, |inner, _| Value::List(vec![inner]));
    let long_descriptor = [&from_hex("f00000010700010000")[..], &[0x00, 0xa3, 0xff], &[b'x'; 255], &[0x40]].concat();
    for (bytes, expected) in [
        (encoded(&nested), "values nest more than 32 deep"),
        (from_hex("005301").repeat(100_000), "values nest more than 32 deep"),
        (vec![0; 100_000], "a descriptor must be a symbol or an unsigned long"),
        (from_hex("f000000005ffffffff40"), "more than 131072 values"),
        (long_descriptor, "more than 131072 values"),
        (from_hex("d000000004ffffffff"), "a value is truncated"),
        (from_hex("b0ffffffff"), "a value is truncated"),
        (from_hex("c000"), "a value is truncated"),
        (from_hex("c1020140"), "a map has a key without a value"),
        (from_hex("c003014040"), "the size of a list, map or array exceeds its elements"),
        (from_hex("a101ff"), "a string or symbol is not UTF-8"),
        (from_hex("57"), "unknown format code 0x57"),
    ] {
        assert_eq!(decode_value(&bytes).unwrap_err().to_string(), expected);
    }
}

#[test]
fn a_symbolic_descriptor_an_extended_header_and_unknown_fields_are_accepted() {
    let bytes = [&from_hex("000000230300000700000000")[..], b"\0\xa3\x0famqp:close:list\xc0\x03\x02\x40\x41"].concat();
    assert_eq!(frame_label(&bytes), "close");
    assert_eq!(decode(&bytes), decode(&frame(7, Performative::Close(Close { error: None }), &[])));
}

#[test]
fn the_framing_of_both_versions_splits_a_stream_of_either_into_its_frames() {
    let old = conversations().flat_map(|(_, lines)| client_frames(&lines));
    let old: Vec<_> =
        old.filter(|it| v091::frame_length(it) == Some(it.len()) && v091::frame_label(it) != "invalid").collect();
    let new = [recorded(RABBITMQ, 'C'), recorded(RABBITMQ, 'S')].concat();
    assert!(old.len() > 100);
    for frame in old.iter().chain(&new) {
        assert_eq!(framing::frame_length(&frame.repeat(2)), Some(frame.len()));
        for end in 0..frame.len().min(9) {
            assert!(framing::frame_length(&frame[..end]).is_none_or(|it| it == frame.len()));
        }
    }
    let labels: Vec<_> = new[..6].iter().map(|it| framing::frame_label(it)).collect();
    assert_eq!(labels, ["protocol-header", "sasl-init", "protocol-header", "open", "begin", "attach"]);
    assert_eq!(
        [SASL_HEADER, PROTOCOL_HEADER, v091::PROTOCOL_HEADER].map(|it| framing::is_v10_header(it)),
        [true, true, false]
    );
}

#[test]
fn an_incomplete_frame_stays_in_the_buffer() {
    let bytes = &recorded(ACTIVEMQ, 'C')[3];
    for end in 0..bytes.len() {
        let mut buffer = BytesMut::from(&bytes[..end]);
        assert_eq!((Frame::take(&mut buffer, 512), buffer.len()), (Ok(None), end));
    }
}

#[test]
fn a_built_message_decodes_to_its_sections() {
    for body in [Body::Data("text".into()), Body::Value("text".into()), Body::Sequence(vec![Value::Int(1)])] {
        let message = Message::new(Sections {
            header: Header { durable: true, ttl: Some(5), ..Header::default() },
            annotations: [("x-opt".into(), Value::Int(1))].into_iter().collect(),
            properties: Properties { message_id: Some(MessageId::Ulong(42)), ..Properties::default() },
            application_properties: [("colour".into(), "red".into())].into_iter().collect(),
            body: body.clone(),
        });
        assert_eq!(Message::decode(message.bytes().clone()).unwrap(), message);
        assert_eq!((message.body(), message.id_bytes()), (Ok(body), "42".into()));
    }
}

#[test]
fn another_header_keeps_the_bytes_of_the_bare_message_and_the_footer() {
    // Empty properties in a wide list, and two data sections.
    let (bare, footer) = (from_hex("005373d00000000400000000005375a00161005375b00000000162"), from_hex("005378c10100"));
    let delivery_annotations = from_hex("005371c10100");
    let message = Message::decode([&delivery_annotations[..], &bare, &footer].concat().into()).unwrap();
    let changed = message.with_header(Header { durable: true, ..Header::default() });
    assert_eq!(changed.bytes()[..], [&from_hex("005370c0020141")[..], &bare, &footer].concat());
    assert_eq!([message.bare(), changed.bare()], [&bare[..]; 2]);
    assert_eq!((changed.body_bytes(), changed.id_bytes()), ("ab".into(), "ab".into()));
}

#[test]
fn a_message_with_sections_out_of_order_or_of_the_wrong_type_is_an_error() {
    for (hex, expected) in [
        ("0053774000537045", "header: the section is repeated or out of order"),
        ("005375a00000537740", "amqp-value: the section is repeated or out of order"),
        ("005375a100", "data: the section has a value of the wrong type"),
        ("005370c003015201", "header: durable: expected a value of type boolean"),
        ("005375a005", "data: a value is truncated"),
        ("00531045", "unknown section of a message"),
    ] {
        assert_eq!(Message::decode(Bytes::from(from_hex(hex))).unwrap_err().to_string(), expected);
    }
}
