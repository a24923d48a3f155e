//! Keeps the schemas and subjects of a run, as Confluent's Schema Registry does, and decodes values with them.

mod api;

use std::collections::BTreeMap;

use plan::input::{Format, Input};
use plan::{Plan, Producer};
use serde_json::Value;
use uuid::Uuid;

use crate::Decoded;
use crate::avro::{Avro, framing};
use crate::protobuf::Protobuf;
pub use api::{Response, Unsupported};

/// The first byte of a value in Confluent's wire format. The schema's id follows in 4 bytes, big-endian.
pub(crate) const MAGIC_BYTE: u8 = 0;
/// The first byte if the schema's GUID follows instead, in 16 bytes.
const GUID_MAGIC_BYTE: u8 = 1;
/// The header of a record that holds the beginning of its value in the wire format, up to the encoded data.
pub const SCHEMA_ID_HEADER: &str = "__value_schema_id";

/// The schemas of one run.
#[derive(Default)]
pub struct Registry {
    /// A schema's id is its index plus 1.
    schemas: Vec<Schema>,
    /// The id of each version of a subject. Versions count from 1.
    subjects: BTreeMap<String, Vec<u32>>,
    /// The compatibility levels by subject. The global one has the empty name.
    levels: BTreeMap<String, String>,
}

struct Schema {
    /// `AVRO`, `PROTOBUF` or `JSON`.
    schema_type: String,
    text: String,
    references: Vec<Reference>,
    guid: Uuid,
    /// An error if the text is not understood. Such a schema is served, and decodes nothing.
    decoder: Result<Decoder, String>,
}

#[derive(PartialEq)]
struct Reference {
    name: String,
    subject: String,
    version: u64,
    id: u32,
}

enum Decoder {
    Avro(Box<Avro>),
    Protobuf(Protobuf),
    Json,
}

impl Schema {
    /// Whether both are the same schema, apart from spaces, the order of JSON's keys and the two forms of an Avro type.
    fn is_same(&self, other: &Schema) -> bool {
        let json = |schema: &Schema| {
            let mut json: Value = serde_json::from_str(&schema.text).ok()?;
            if schema.schema_type == "AVRO" {
                crate::avro::shorten_types(&mut json);
            }
            Some(json)
        };
        let is_same_text = match (&self.decoder, &other.decoder) {
            (Ok(Decoder::Protobuf(one)), Ok(Decoder::Protobuf(other))) => one.serialized() == other.serialized(),
            _ => self.text == other.text || json(self).is_some_and(|it| Some(it) == json(other)),
        };
        is_same_text && self.schema_type == other.schema_type && self.references == other.references
    }

    /// Whether both encode values in the same way. Each library rewrites a schema before it looks the schema up.
    fn is_equivalent(&self, other: &Schema) -> bool {
        match (&self.decoder, &other.decoder) {
            (Ok(Decoder::Avro(one)), Ok(Decoder::Avro(other))) => one.fingerprint() == other.fingerprint(),
            (Ok(Decoder::Protobuf(one)), Ok(Decoder::Protobuf(other))) => one.fingerprint() == other.fingerprint(),
            _ => false,
        }
    }
}

impl Registry {
    /// Creates a registry with the schemas of the plan's producers, each under the subject `TOPIC-value`.
    pub fn new(plan: &Plan) -> Registry {
        let mut registry = Registry::default();
        for producer in &plan.producers {
            producer.input.as_ref().and_then(|input| registry.register_producer(producer, input));
        }
        registry
    }

    /// Decodes a value that names its schema: in Confluent's wire format, in Avro's single-object encoding, or as a container file of
    /// Avro. `None` for any other value, and if the schema is unknown.
    pub fn decode(&self, value: &[u8]) -> Option<Decoded> {
        if let Some((fingerprint, datum)) = framing::split_single_object(value) {
            return self.schemas.iter().find_map(|schema| match &schema.decoder {
                Ok(Decoder::Avro(avro)) if avro.crc == fingerprint => avro.decode(datum),
                _ => None,
            });
        }
        let (schema, datum) = match value.split_first()? {
            (&MAGIC_BYTE, rest) => (self.schema(u32::from_be_bytes(*rest.first_chunk()?))?, &rest[4..]),
            (&GUID_MAGIC_BYTE, rest) => (self.schema_with_guid(Uuid::from_bytes(*rest.first_chunk()?))?, &rest[16..]),
            _ => return framing::decode_container(value),
        };
        match schema.decoder.as_ref().ok()? {
            Decoder::Avro(avro) => avro.decode(datum),
            Decoder::Protobuf(protobuf) => protobuf.decode(datum),
            Decoder::Json => Decoded::with(|_| serde_json::from_slice(datum).ok()),
        }
    }

    /// Returns the id of the producer's schema, if it has one.
    pub(crate) fn register_producer(&mut self, producer: &Producer, input: &Input) -> Option<u32> {
        let schema_type = if input.format == Format::Avro { "AVRO" } else { "PROTOBUF" };
        let schema = self.parse(schema_type, &input.schema.as_ref()?.text, Vec::new());
        Some(self.register(&format!("{}-value", producer.topic), schema))
    }

    fn schema(&self, id: u32) -> Option<&Schema> {
        self.schemas.get(id.checked_sub(1)? as usize)
    }

    fn schema_with_guid(&self, guid: Uuid) -> Option<&Schema> {
        self.schemas.iter().find(|schema| schema.guid == guid)
    }

    /// Adds a version to the subject unless it has this schema, and returns the schema's id.
    fn register(&mut self, subject: &str, schema: Schema) -> u32 {
        let index = self.schemas.iter().position(|known| known.is_same(&schema)).unwrap_or_else(|| {
            self.schemas.push(schema);
            self.schemas.len() - 1
        });
        let (id, versions) = (index as u32 + 1, self.subjects.entry(subject.to_owned()).or_default());
        if !versions.contains(&id) {
            versions.push(id);
        }
        id
    }

    fn parse(&self, schema_type: &str, text: &str, references: Vec<Reference>) -> Schema {
        let mut imports = Vec::new();
        self.collect_imports(&references, &mut imports);
        let decoder = match schema_type {
            "AVRO" => Avro::parse(text, &imports).map(|avro| Decoder::Avro(Box::new(avro))),
            "PROTOBUF" => Protobuf::parse(text, &imports).map(Decoder::Protobuf),
            _ => Ok(Decoder::Json),
        };
        let hash = sha1_smol::Sha1::from(format!("{schema_type} {text} {imports:?}")).digest().bytes();
        let guid = Uuid::from_slice(&hash[..16]).expect("a GUID has 16 bytes");
        Schema { schema_type: schema_type.to_owned(), text: text.to_owned(), references, guid, decoder }
    }

    /// Lists the name and text of each referenced schema after its own references. These have lower ids, so there is no cycle.
    fn collect_imports<'a>(&'a self, references: &'a [Reference], imports: &mut Vec<(&'a str, &'a str)>) {
        for reference in references {
            if imports.iter().all(|(name, _)| *name != reference.name) {
                let schema = self.schema(reference.id).expect("a reference was resolved");
                self.collect_imports(&schema.references, imports);
                imports.push((&reference.name, &schema.text));
            }
        }
    }
}
