//! Decodes bodies that have no id of a schema, with a schema that the scenario gives.

use plan::Plan;
use plan::input::{Format, Schema};
use prost_reflect::MessageDescriptor;

use crate::avro::Avro;
use crate::{Decoded, protobuf};

/// The decoder of one topic, queue or fact.
pub struct PlainDecoder(Encoding);

enum Encoding {
    Avro(Avro),
    Protobuf(MessageDescriptor),
}

impl PlainDecoder {
    /// A schema of Avro is JSON, and any other text is one of Protobuf.
    ///
    /// # Errors
    /// The reason why the schema is invalid.
    pub fn new(schema: &Schema) -> Result<PlainDecoder, String> {
        if !schema.text.trim_start().starts_with(['{', '[', '"']) {
            return Ok(PlainDecoder(Encoding::Protobuf(protobuf::message_of(schema)?)));
        }
        if schema.message.is_some() {
            return Err("only a schema of Protobuf has a `message`".to_owned());
        }
        Ok(PlainDecoder(Encoding::Avro(Avro::parse(&schema.text, &[])?)))
    }

    /// The decoder for a topic, a queue or a fact, if `expect.schemas` names it, or a producer writes plain Protobuf to it.
    pub fn of(plan: &Plan, name: &str) -> Option<PlainDecoder> {
        let mut inputs = plan.producers.iter().filter(|it| it.topic == name).filter_map(|it| it.input.as_ref());
        let of_producer = inputs.find(|it| it.format == Format::PlainProtobuf).and_then(|it| it.schema.as_ref());
        PlainDecoder::new(plan.expect.schemas.get(name).or(of_producer)?).ok()
    }

    /// The JSON form of a body. `None` if it does not fit the schema.
    pub fn decode(&self, body: &[u8]) -> Option<Decoded> {
        match &self.0 {
            Encoding::Avro(avro) => avro.decode_body(body),
            Encoding::Protobuf(message) => protobuf::decode_plain(message.clone(), body),
        }
    }
}
