//! Generates the records of a producer that has an [`Input`].

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use indexmap::IndexMap;
use plan::input::{Field, Format, HistoryPosition, Input, Placeholders};
use plan::{Payload, Plan, Producer, Renderer};
use prost_reflect::MessageDescriptor;
use serde_json::Value;

use crate::avro::Avro;
use crate::protobuf;
use crate::registry::{MAGIC_BYTE, Registry};
use crate::{EncodeError, Part};

/// A record or a message, ready to send.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Record {
    /// The encoded key.
    pub key: Vec<u8>,
    /// The encoded value.
    pub value: Vec<u8>,
    /// The rendered headers, on any kind of broker.
    pub headers: BTreeMap<String, String>,
    /// The rendered [`Input::properties`].
    pub properties: BTreeMap<String, String>,
}

/// Generates the records of one node. A record depends only on the plan, the node, its number and its time.
pub struct Generator {
    seed: u64,
    producer: Producer,
    instance: u32,
    input: Input,
    renderer: Renderer,
    /// The id of the schema in the [`Registry`], and the schema.
    schema: Option<(u32, Encoder)>,
}

enum Encoder {
    Avro(Box<Avro>),
    Protobuf(MessageDescriptor),
    PlainProtobuf(MessageDescriptor),
}

impl Generator {
    /// Creates the generator of the node `NAME-instance`; `None` if the producer has no [`Input`].
    ///
    /// # Errors
    /// If the producer's schema is invalid.
    pub fn new(plan: &Plan, producer: &Producer, instance: u32) -> Result<Option<Generator>, EncodeError> {
        let mut input = match &producer.input {
            Some(input) => input.clone(),
            None if plan.phases.sends_odd_inputs => Input::default(),
            None => return Ok(None),
        };
        input.headers.extend(producer.publisher.iter().flat_map(|it| it.headers.clone()));
        if let Payload::Fields(texts) = &producer.payload {
            let fields = texts.iter().map(|(name, text)| (name.clone(), Field::Text(text.clone())));
            input.fields = Some(fields.collect::<IndexMap<_, _>>().into());
        }
        let encoder = input.schema.as_ref().map(|schema| match input.format {
            Format::Avro => Avro::parse(&schema.text, &[]).map(|avro| Encoder::Avro(Box::new(avro))),
            Format::PlainProtobuf => protobuf::message_of(schema).map(Encoder::PlainProtobuf),
            _ => protobuf::message_of(schema).map(Encoder::Protobuf),
        });
        let encoder = encoder.transpose().map_err(|reason| EncodeError::new(Part::Schema, reason))?;
        let id = || Registry::new(plan).register_producer(producer, &input).expect("the producer has a schema");
        let (schema, renderer) = (encoder.map(|encoder| (id(), encoder)), producer.renderer(plan.seed, instance));
        Ok(Some(Generator { seed: plan.seed, producer: producer.clone(), instance, input, renderer, schema }))
    }

    /// Generates record `n`, which was created `epoch_millis` after 1970.
    ///
    /// # Errors
    /// If the key or the value does not fit its format.
    pub fn record(&mut self, n: u64, epoch_millis: u64) -> Result<Record, EncodeError> {
        // The nodes take the samples in turn, so that none is sent twice before all have been sent.
        let turn = n * u64::from(self.producer.count) + u64::from(self.instance);
        let sample = turn.checked_rem(self.input.samples.len() as u64).unwrap_or(0);
        self.record_with(n, self.renderer.key_number(n), sample as usize, epoch_millis)
    }

    /// Like [`Generator::record`], with the key of number `k` and the sample of this index.
    ///
    /// # Errors
    /// As [`Generator::record`].
    pub fn record_with(&mut self, n: u64, k: u32, sample: usize, epoch_millis: u64) -> Result<Record, EncodeError> {
        let (producer, input) = (&self.producer, &self.input);
        let client = format!("{}-{}", producer.name, self.instance);
        let (position, message) = input.history_message(n).unzip();
        let number = position.map_or(n, |position| position.thing);
        // The messages of one thing share their key.
        let k = if position.is_some() { self.renderer.key_number(number) } else { k };
        let key = message.and_then(|message| message.key.as_ref()).unwrap_or(&producer.key);
        let values = Placeholders::new(self.seed, &client, number, epoch_millis).with_key(k, key);
        let fields = input.fields.as_ref().map(|fields| fields.to_json(&values));
        let text = match (input.samples.get(sample), fields, &producer.payload) {
            _ if let Some(message) = message => values.fill(&message.value),
            (Some(sample), Some(fields), _) => merge_texts(sample, &fields)?,
            (Some(sample), None, _) => sample.clone(),
            (None, Some(fields), _) => fields,
            (None, None, Payload::Template(template)) => values.fill(template),
            (None, None, _) => String::from_utf8_lossy(self.renderer.render(n).1).into_owned(),
        };
        let fill = |templates: &BTreeMap<String, String>| -> BTreeMap<String, String> {
            templates.iter().map(|(name, template)| (name.clone(), values.fill(template))).collect()
        };
        let mut headers = fill(&input.headers);
        let mut properties = fill(&input.properties);
        if let Some((position, message)) = position.zip(message) {
            headers.extend(fill(&message.headers));
            headers.insert(HistoryPosition::HEADER.to_owned(), position.to_string());
            properties.extend(fill(&message.properties));
        }
        Ok(Record {
            key: encode(input.key_format, values.fill("{key}"), Part::Key)?,
            value: match &self.schema {
                Some((_, encoder @ Encoder::PlainProtobuf(_))) => encoder.encode(&text)?,
                Some((id, encoder)) => [&[MAGIC_BYTE][..], &id.to_be_bytes(), &encoder.encode(&text)?].concat(),
                None => encode(input.format, text, Part::Value)?,
            },
            headers,
            properties,
        })
    }
}

impl Encoder {
    fn encode(&self, json: &str) -> Result<Vec<u8>, EncodeError> {
        let not_json = |error| EncodeError::new(Part::Value, format!("it is not JSON: {error}"));
        let value = serde_json::from_str(json).map_err(not_json)?;
        match self {
            Encoder::Avro(avro) => avro.encode(&value),
            Encoder::Protobuf(message) => protobuf::encode(message, &value),
            Encoder::PlainProtobuf(message) => protobuf::encode_plain(message, &value),
        }
    }
}

/// Encodes a text in a format without a schema.
fn encode(format: Format, text: String, part: Part) -> Result<Vec<u8>, EncodeError> {
    let (bytes, expected) = match format {
        Format::Hex => (from_hex(&text), "pairs of hexadecimal digits"),
        Format::Base64 => (BASE64.decode(text.replace(char::is_whitespace, "")).ok(), "Base64 with padding"),
        Format::Int => (text.parse::<i32>().ok().map(|it| it.to_be_bytes().into()), "a whole number of 32 bits"),
        Format::Long => (text.parse::<i64>().ok().map(|it| it.to_be_bytes().into()), "a whole number of 64 bits"),
        _ => return Ok(text.into_bytes()),
    };
    let start = || text.chars().take(60).collect::<String>();
    bytes.ok_or_else(|| EncodeError::new(part, format!("\"{}\" needs {expected}, not `{}`", format.name(), start())))
}

/// Ignores spaces, and the hyphens of a UUID.
fn from_hex(text: &str) -> Option<Vec<u8>> {
    let digits = text.chars().filter(|it| !it.is_whitespace() && *it != '-').map(|it| it.to_digit(16));
    let digits = digits.collect::<Option<Vec<u32>>>()?;
    digits.chunks(2).map(|pair| Some((pair[0] << 4 | pair.get(1)?) as u8)).collect()
}

/// Sets `fields` in a sample. The sample's own fields keep their order at the top level.
fn merge_texts(sample: &str, fields: &str) -> Result<String, EncodeError> {
    let object = |text| {
        let not_an_object = |_| EncodeError::new(Part::Value, "`fields` can only be set in a JSON object");
        serde_json::from_str::<IndexMap<String, Value>>(text).map_err(not_an_object)
    };
    let mut merged = object(sample)?;
    object(fields)?.into_iter().for_each(|(name, value)| merge(merged.entry(name).or_default(), value));
    Ok(serde_json::to_string(&merged).expect("the keys are strings"))
}

fn merge(target: &mut Value, value: Value) {
    match (target, value) {
        (Value::Object(target), Value::Object(fields)) => {
            fields.into_iter().for_each(|(name, value)| merge(target.entry(name).or_insert(Value::Null), value));
        }
        (target, value) => *target = value,
    }
}
