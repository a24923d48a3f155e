//! The descriptions of the keys for a producer's content that every kind of broker has.

pub(crate) const SAMPLES: &str = "A file with one JSON value on each line, which the nodes send in turn. `fields` replaces fields in each. A plan has the content, as `{ text = \"...\" }`.";
pub(crate) const FORMAT: &str = "The encoding of the value: `text`, the default; `hex` or `base64` for the bytes that `template` spells; `int` or `long`, big-endian; `avro` or `protobuf` in Confluent's wire format; `plain-protobuf`.";
pub(crate) const SCHEMA: &str = "For Avro and Protobuf: the schema's file. `{ file = \"shop.proto\", message = \"Order\" }` chooses another message than the first. A plan has `text` in place of `file`.";
