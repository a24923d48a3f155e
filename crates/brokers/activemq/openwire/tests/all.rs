//! Tests the codec on frames of the Java client and of ActiveMQ, and on seeded random values.

use bytes::Bytes;
use odradek_activemq_openwire::*;

/// The recorded frames, each with whether the client sent it.
fn recorded() -> Vec<(bool, Bytes)> {
    let frame = |line: &str| {
        let (sender, hex) = line.split_once(' ').unwrap();
        let byte = |start| u8::from_str_radix(&hex[start..start + 2], 16).unwrap();
        (sender == "client", (0..hex.len()).step_by(2).map(byte).collect())
    };
    include_str!("data/frames.txt").lines().map(frame).collect()
}

fn recorded_messages() -> Vec<Message> {
    let message = |(_, frame)| match Command::decode(&frame).unwrap().kind {
        Kind::Message(message) | Kind::MessageDispatch(MessageDispatch { message: Some(message), .. }) => {
            Some(*message)
        }
        _ => None,
    };
    recorded().into_iter().filter_map(message).collect()
}

struct Random(u64);

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % bound
    }

    fn text(&mut self) -> String {
        let length = [0, 1, 5, 9000][self.below(4)];
        (0..length).map(|_| ['a', '\0', 'ä', '€', '😀'][self.below(5)]).collect()
    }

    fn map(&mut self, depth: usize) -> PrimitiveMap {
        (0..self.below(4)).map(|_| (self.text(), self.primitive(depth))).collect()
    }

    fn primitive(&mut self, depth: usize) -> Primitive {
        let number = self.0.cast_signed();
        match self.below(if depth == 0 { 11 } else { 13 }) {
            0 => Primitive::Null,
            1 => Primitive::Bool(number < 0),
            2 => Primitive::Byte(number as i8),
            3 => Primitive::Char(number as u16),
            4 => Primitive::Short(number as i16),
            5 => Primitive::Int(number as i32),
            6 => Primitive::Long(number),
            7 => Primitive::Double(number as f64 / 7.0),
            8 => Primitive::Float(number as f32 / 7.0),
            9 => Primitive::String(self.text()),
            10 => Primitive::Bytes(self.text().into()),
            11 => Primitive::Map(self.map(depth - 1)),
            _ => Primitive::List((0..self.below(4)).map(|_| self.primitive(depth - 1)).collect()),
        }
    }
}

fn through_frame(message: Message) -> Result<Message, DecodeError> {
    let Kind::Message(message) = Command::decode(&Command::from(Kind::Message(message.into())).encode())?.kind else {
        panic!("the command is no message")
    };
    Ok(*message)
}

#[test]
fn recorded_frames_are_encoded_again_as_they_were() {
    for (is_from_client, frame) in recorded() {
        assert_eq!((frame_length(&frame[..4]), frame_length(&frame[..3])), (Some(frame.len()), None));
        let command = Command::decode(&frame).unwrap();
        assert!(format!("{:?}", command.kind).starts_with(frame_label(&frame)));
        // A dispatched message loses the command id that its producer gave it.
        if is_from_client || !matches!(command.kind, Kind::MessageDispatch(_)) {
            assert_eq!(command.encode(), frame, "{command:?}");
        }
        assert_eq!(Command::decode(&command.encode()), Ok(command));
    }
}

#[test]
fn the_java_clients_messages_have_their_bodies_with_and_without_compression() {
    let texts = ["", "hello", "plain", "\0 ä 😀", &"long ".repeat(4000)].map(String::from);
    let mut compressed = Vec::new();
    for message in recorded_messages().into_iter().filter(|it| it.data_structure.is_none()) {
        let is_sent = |text: &String| texts.contains(text);
        let is_expected = match message.body().unwrap() {
            Body::None => message.content.is_none(),
            Body::Text(text) => is_sent(&text),
            Body::Bytes(bytes) => bytes.len() == 2 + usize::from(u16::from_be_bytes([bytes[0], bytes[1]])),
            Body::Map(map) => map.contains(&("letter".into(), Primitive::Char('x' as u16))),
            Body::Stream(items) => {
                matches!(&items[..], [Primitive::String(text), Primitive::Double(0.5)] if is_sent(text))
            }
            Body::Object(bytes) => bytes.starts_with(b"\xac\xed"),
        };
        assert!(is_expected, "{message:?}");
        assert!(message.properties().unwrap().iter().any(|(name, _)| name == "sequence"));
        compressed.extend(message.compressed.then_some(message.message_type));
    }
    assert!(compressed.contains(&MessageType::Bytes) && compressed.iter().any(|it| *it != MessageType::Bytes));
}

#[test]
fn the_java_client_offers_version_12_and_an_inactivity_timeout_of_30_seconds() {
    let (_, frame) = recorded().into_iter().find(|(is_from_client, _)| *is_from_client).unwrap();
    let Kind::WireFormatInfo(offer) = Command::decode(&frame).unwrap().kind else { panic!("{frame:?}") };
    assert_eq!((offer.version, offer.max_inactivity_duration(), offer.initial_delay()), (12, 30_000, 10_000));
}

#[test]
fn random_bodies_and_properties_survive_a_frame() {
    let mut random = Random(1);
    for _ in 0..150 {
        let body = match random.below(5) {
            0 => Body::Text(random.text()),
            1 => Body::Bytes(random.text().into()),
            2 => Body::Map(random.map(2)),
            3 => Body::Stream((0..random.below(4)).map(|_| random.primitive(2)).collect()),
            _ => Body::Object(random.text().into()),
        };
        let (mut message, properties) =
            (Message { jms_type: Some(random.text()), ..Message::default() }, random.map(2));
        message.set_body(body.clone());
        message.set_properties(&properties);
        let decoded = through_frame(message.clone()).unwrap();
        assert_eq!((decoded.body(), decoded.properties(), decoded), (Ok(body), Ok(properties), message));
    }
}

#[test]
fn a_frame_that_is_cut_short_is_an_error_whatever_its_prefix_says() {
    for (_, frame) in recorded() {
        for length in (4..frame.len()).step_by(3) {
            let prefixed = [&(length as u32 - 4).to_be_bytes(), &frame[4..length]].concat();
            assert!(Command::decode(&frame.slice(..length)).is_err() && Command::decode(&prefixed.into()).is_err());
        }
    }
}

#[test]
fn nesting_values_and_inflation_beyond_their_limits_are_errors() {
    let wrap =
        |inner| Message { data_structure: Some(Box::new(Kind::Message(Box::new(inner)).into())), ..Default::default() };
    let nested = (0..40).fold(Message::default(), |inner, _| wrap(inner));
    assert_eq!(through_frame(nested), Err(DecodeError::Limit("the nesting", 32)));

    let stream = |content: Vec<u8>, compressed| {
        Message { message_type: MessageType::Stream, content: Some(content.into()), compressed, ..Default::default() }
            .body()
    };
    assert_eq!(stream([12, 0, 0, 0, 1].repeat(100_000), false), Err(DecodeError::Limit("the nesting", 32)));
    assert_eq!(stream(vec![12, 0x7f, 0xff, 0xff, 0xff], false), Err(DecodeError::Truncated));
    assert_eq!(stream(vec![0; (1 << 20) + 1], false), Err(DecodeError::Limit("the number of values", 1 << 20)));

    // Stored blocks of zlib's format, which an unoptimised build inflates quickly.
    let block = [&[0, 0xff, 0xff, 0, 0][..], &[0; 0xffff]].concat();
    let deflated = [&[0x78, 0x01][..], &block.repeat(MAX_INFLATED_LENGTH / 0xffff + 1)].concat();
    assert_eq!(stream(deflated, true), Err(DecodeError::Limit("the inflated body", MAX_INFLATED_LENGTH)));
}

#[test]
fn nested_commands_array_items_and_options_share_one_limit() {
    let peers = |count, kind: Kind| {
        let peer_broker_infos = Some(vec![Box::new(Command::from(kind)); count]);
        Kind::BrokerInfo(BrokerInfo { peer_broker_infos, ..Default::default() })
    };
    let options = WireFormatInfo { version: 12, properties: vec![(String::new(), Primitive::Null); 1000] };
    let path = ProducerInfo { broker_path: Some(vec![BrokerId::default(); 1000]), ..Default::default() };
    for inner in [peers(1000, Kind::KeepAliveInfo), Kind::WireFormatInfo(options), Kind::ProducerInfo(path)] {
        let error = |count| Command::decode(&Command::from(peers(count, inner.clone())).encode()).err();
        assert_eq!([error(2), error(70)], [None, Some(DecodeError::Limit("the number of objects", 1 << 16))]);
    }
}

#[test]
fn a_header_beyond_65535_bytes_is_cut_between_characters() {
    let message = through_frame(Message { jms_type: Some("😀".repeat(20_000)), ..Message::default() }).unwrap();
    assert_eq!(message.jms_type, Some("😀".repeat(65_535 / 6)));
}

#[test]
fn a_printed_login_has_no_password() {
    let login = ConnectionInfo { password: Some(Password("secret".into())), ..ConnectionInfo::default() };
    assert!(!format!("{login:?}").contains("secret"));
}
