//! Messages (section 3.2). The bare message keeps its bytes; only the sections before it can be replaced.

use std::sync::Arc;

use bytes::Bytes;

use super::composite::identify;
use super::decode::Reader;
use super::encode::write_descriptor;
use super::error::{DecodeError, invalid};
use super::field::Field;
use super::{Annotations, Descriptor, Header, MessageId, OrderedMap, Properties, Value, encode_value};

const HEADER: u64 = 0x70;
const DELIVERY_ANNOTATIONS: u64 = 0x71;
const ANNOTATIONS: u64 = 0x72;
const PROPERTIES: u64 = 0x73;
const APPLICATION_PROPERTIES: u64 = 0x74;
const DATA: u64 = 0x75;
const SEQUENCE: u64 = 0x76;
const VALUE: u64 = 0x77;
const FOOTER: u64 = 0x78;

/// The application's own headers, on which selectors work.
pub type ApplicationProperties = OrderedMap<String, Value>;

/// The decoded body of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Body {
    /// The bytes of all `data` sections. A message without a body has none.
    Data(Bytes),
    /// The items of all `amqp-sequence` sections.
    Sequence(Vec<Value>),
    /// An `amqp-value` section.
    Value(Value),
}

impl Default for Body {
    fn default() -> Body {
        Body::Data(Bytes::new())
    }
}

/// The parts from which a [`Message`] is built. Sections that have their default are omitted, except the body.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Sections {
    /// Durability, priority, time to live and the number of failed deliveries.
    pub header: Header,
    /// The message annotations, which brokers may change.
    pub annotations: Annotations,
    /// The standard properties, such as `message-id` and `to`.
    pub properties: Properties,
    /// The application's own properties.
    pub application_properties: ApplicationProperties,
    /// The body.
    pub body: Body,
}

/// An encoded message with its sections before the body decoded. Cheap to clone.
#[derive(Clone, Debug, PartialEq)]
pub struct Message {
    bytes: Bytes,
    head: Arc<Head>,
    bare: Arc<Bare>,
}

/// The sections before the bare message.
#[derive(Debug, Default, PartialEq)]
struct Head {
    header: Header,
    annotations: Annotations,
    /// The encoded length, in bytes.
    length: usize,
}

#[derive(Debug, Default, PartialEq)]
struct Bare {
    properties: Properties,
    application_properties: ApplicationProperties,
    /// The offsets of the body's sections and of the footer, counted back from the end so that another head does not move them.
    body_from_end: usize,
    footer_from_end: usize,
}

impl Message {
    /// Encodes the sections.
    ///
    /// # Panics
    /// As [`encode_value`] does.
    pub fn new(sections: Sections) -> Message {
        let Sections { header, annotations, properties, application_properties, body } = sections;
        let mut out = encode_head(&header, &annotations);
        let head = Head { header, annotations, length: out.len() };
        if properties != Properties::default() {
            encode_value(&properties.to_value(), &mut out);
        }
        if !application_properties.is_empty() {
            write_section(APPLICATION_PROPERTIES, &application_properties.to_value(), &mut out);
        }
        let body_start = out.len();
        match body {
            Body::Data(bytes) => write_section(DATA, &Value::Binary(Vec::from(bytes).into()), &mut out),
            Body::Sequence(items) => write_section(SEQUENCE, &Value::List(items), &mut out),
            Body::Value(value) => write_section(VALUE, &value, &mut out),
        }
        let bare =
            Bare { properties, application_properties, body_from_end: out.len() - body_start, footer_from_end: 0 };
        Message { bytes: out.into(), head: Arc::new(head), bare: Arc::new(bare) }
    }

    /// Decodes the sections before the body, and checks the order and the sizes of all.
    ///
    /// # Errors
    /// If the bytes are not a sequence of valid sections in the standard's order.
    pub fn decode(bytes: Bytes) -> Result<Message, DecodeError> {
        let (mut head, mut bare, mut previous) = (Head::default(), Bare::default(), 0);
        let mut reader = Reader::new(&bytes);
        while !reader.rest.is_empty() {
            let (start, from_end) = (reader.rest, reader.rest.len());
            let section = identify(&reader.descriptor()?).filter(|(code, _)| *code >= HEADER);
            let (code, name) = section.ok_or_else(|| invalid("unknown section of a message"))?;
            if !may_follow(previous, code) {
                return Err(invalid("the section is repeated or out of order").within(name));
            }
            if matches!(code, HEADER | PROPERTIES) {
                reader.rest = start; // a composite value includes its descriptor
            }
            read_section(code, &mut reader, &mut head, &mut bare).map_err(|it| it.within(name))?;
            match code {
                ..PROPERTIES => head.length = bytes.len() - reader.rest.len(),
                DATA.. if previous < DATA => bare.body_from_end = from_end,
                _ => {}
            }
            if code == FOOTER {
                bare.footer_from_end = from_end;
            }
            previous = code;
        }
        Ok(Message { bytes, head: Arc::new(head), bare: Arc::new(bare) })
    }

    /// The whole message, as it is transferred and stored.
    pub fn bytes(&self) -> &Bytes {
        &self.bytes
    }

    /// The properties, the application properties and the body, exactly as the sender encoded them.
    pub fn bare(&self) -> Bytes {
        self.bytes.slice(self.head.length..self.bytes.len() - self.bare.footer_from_end)
    }

    /// The header, or its defaults if the message has none.
    pub fn header(&self) -> &Header {
        &self.head.header
    }

    /// The message annotations.
    pub fn annotations(&self) -> &Annotations {
        &self.head.annotations
    }

    /// The standard properties.
    pub fn properties(&self) -> &Properties {
        &self.bare.properties
    }

    /// The application's own properties.
    pub fn application_properties(&self) -> &ApplicationProperties {
        &self.bare.application_properties
    }

    /// The body's sections, encoded.
    pub fn encoded_body(&self) -> Bytes {
        self.bytes.slice(self.bytes.len() - self.bare.body_from_end..self.bytes.len() - self.bare.footer_from_end)
    }

    /// Decodes the body. One `data` section is not copied.
    ///
    /// # Errors
    /// If a value in the body is invalid, or exceeds the limits of [`super::decode_value`].
    pub fn body(&self) -> Result<Body, DecodeError> {
        let encoded = self.encoded_body();
        let (mut reader, mut parts, mut sequence) = (Reader::new(&encoded), Vec::new(), None);
        while !reader.rest.is_empty() {
            match identify(&reader.descriptor()?) {
                Some((DATA, _)) => parts.push(reader.skip()?.1),
                Some((VALUE, _)) => return reader.value().map(Body::Value),
                _ => match reader.value()? {
                    Value::List(items) => sequence.get_or_insert_with(Vec::new).extend(items),
                    _ => return Err(invalid("amqp-sequence: expected a list")),
                },
            }
        }
        Ok(match (sequence, &parts[..]) {
            (Some(items), _) => Body::Sequence(items),
            (None, [only]) => Body::Data(encoded.slice_ref(only)),
            (None, _) => Body::Data(parts.concat().into()),
        })
    }

    /// The bytes of a body of data, a string or a binary. For any other body, its encoded sections.
    pub fn body_bytes(&self) -> Bytes {
        match self.body() {
            Ok(Body::Data(bytes)) => bytes,
            Ok(Body::Value(Value::String(text))) => text.into(),
            Ok(Body::Value(Value::Binary(bytes))) => bytes.into_vec().into(),
            _ => self.encoded_body(),
        }
    }

    /// The bytes that identify the message in events: its `message-id`, a number in decimal, or else [`Message::body_bytes`].
    pub fn id_bytes(&self) -> Bytes {
        match &self.properties().message_id {
            Some(MessageId::String(text)) => text.clone().into(),
            Some(MessageId::Ulong(number)) => number.to_string().into(),
            Some(MessageId::Binary(bytes)) => bytes.to_vec().into(),
            Some(MessageId::Uuid(uuid)) => uuid.as_inner().to_vec().into(),
            None => self.body_bytes(),
        }
    }

    /// The same bare message and footer after another header and other annotations. Delivery annotations are for one hop, and are dropped.
    #[must_use]
    pub fn with_head(&self, header: Header, annotations: Annotations) -> Message {
        let mut out = encode_head(&header, &annotations);
        let head = Head { header, annotations, length: out.len() };
        out.extend_from_slice(&self.bytes[self.head.length..]);
        Message { bytes: out.into(), head: Arc::new(head), bare: self.bare.clone() }
    }

    /// [`Message::with_head`] with the same annotations.
    #[must_use]
    pub fn with_header(&self, header: Header) -> Message {
        self.with_head(header, self.annotations().clone())
    }

    /// [`Message::with_head`] with the same header.
    #[must_use]
    pub fn with_annotations(&self, annotations: Annotations) -> Message {
        self.with_head(self.header().clone(), annotations)
    }
}

fn may_follow(previous: u64, code: u64) -> bool {
    match previous {
        DATA | SEQUENCE => code == previous || code == FOOTER,
        _ => code > previous,
    }
}

fn read_section(code: u64, reader: &mut Reader, head: &mut Head, bare: &mut Bare) -> Result<(), DecodeError> {
    match code {
        HEADER => head.header = Field::from_value(reader.value()?)?,
        ANNOTATIONS => head.annotations = Option::from_value(reader.value()?)?.unwrap_or_default(),
        PROPERTIES => bare.properties = Field::from_value(reader.value()?)?,
        APPLICATION_PROPERTIES => {
            bare.application_properties = Option::from_value(reader.value()?)?.unwrap_or_default()
        }
        _ => match (code, reader.skip()?.0) {
            (DATA, 0xa0 | 0xb0) | (SEQUENCE, 0x45 | 0xc0 | 0xd0) | (VALUE, _) => {}
            (DELIVERY_ANNOTATIONS | FOOTER, 0x40 | 0xc1 | 0xd1) => {}
            _ => return Err(invalid("the section has a value of the wrong type")),
        },
    }
    Ok(())
}

fn encode_head(header: &Header, annotations: &Annotations) -> Vec<u8> {
    let mut out = Vec::new();
    if *header != Header::default() {
        encode_value(&header.to_value(), &mut out);
    }
    if !annotations.is_empty() {
        write_section(ANNOTATIONS, &annotations.to_value(), &mut out);
    }
    out
}

fn write_section(code: u64, value: &Value, out: &mut Vec<u8>) {
    write_descriptor(&Descriptor::Code(code), out);
    encode_value(value, out);
}
