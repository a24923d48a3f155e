//! Converts between JSON and Protobuf, with the message indexes that precede a message in Confluent's wire format.

mod editions;
mod json;

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use prost_reflect::prost::Message;
use prost_reflect::prost::encoding::{WireType, decode_varint, encode_key, encode_varint};
use prost_reflect::prost_types::FileDescriptorProto;
use prost_reflect::{Cardinality, DynamicMessage, FileDescriptor, Kind, MessageDescriptor, ReflectMessage};
use protox::file::{File, FileResolver, GoogleFileResolver};
use serde_json::Value;

use crate::{Decoded, EncodeError, Part};

/// The name under which a schema is compiled.
const MAIN: &str = "schema.proto";
/// The deepest nesting of braces in a schema. The parser is recursive.
const MAX_DEPTH: usize = 32;

pub(crate) struct Protobuf {
    file: FileDescriptor,
    /// The descriptor in Base64 as it was registered, if `file` is a rewritten one.
    of_edition: Option<String>,
}

/// The files that the compiler may open, by name. It opens none on disk.
struct Files(Vec<(String, String)>);

impl FileResolver for Files {
    fn open_file(&self, name: &str) -> Result<File, protox::Error> {
        let known = GoogleFileResolver::new().open_file(name);
        let Some((_, text)) = self.0.iter().find(|it| it.0 == name).filter(|_| known.is_err()) else {
            let built_in = built_in_files().find(|it| it.0 == name);
            return built_in.map_or(known, |(_, text)| File::from_source(name, &format!("syntax = 'proto3'; {text}")));
        };
        let file = match (descriptor_in(text), editions::with_proto3_syntax(text)) {
            (Some((file, encoded)), _) if file.syntax() == editions::SYNTAX => editions::to_proto3(file, &encoded),
            (Some((file, _)), _) if matches!(file.syntax.as_deref(), None | Some("proto2" | "proto3")) => file,
            // The library would panic.
            (Some((file, _)), _) => return Err(protox::Error::new(format!("unknown syntax `{}`", file.syntax()))),
            (None, Some(text)) => editions::to_proto3(File::from_source(name, &text)?.into(), &[]),
            (None, None) => return File::from_source(name, text),
        };
        Ok(File::from_file_descriptor_proto(FileDescriptorProto { name: Some(name.into()), ..file }))
    }
}

/// The descriptor and its bytes. Java's serializer registers the text of a `.proto` file, and others a descriptor in Base64.
fn descriptor_in(text: &str) -> Option<(FileDescriptorProto, Vec<u8>)> {
    let encoded = BASE64.decode(text).ok()?;
    Some((FileDescriptorProto::decode(&*encoded).ok()?, encoded))
}

/// The names and declarations of the files that a registry knows besides Protobuf's own.
pub(crate) fn built_in_files() -> impl Iterator<Item = (&'static str, &'static str)> {
    include_str!("../built_in_types.txt")
        .split("\n// file ")
        .skip(1)
        .filter_map(|file| file.split_once(char::is_whitespace))
}

impl Protobuf {
    /// `references` are the names and texts of the files that `text` imports, except the built-in ones.
    pub fn parse(text: &str, references: &[(&str, &str)]) -> Result<Protobuf, String> {
        let files = references.iter().copied().chain([(MAIN, text)]);
        if files.clone().any(|(_, text)| is_too_deep(text)) {
            return Err(format!("it is nested more than {MAX_DEPTH} levels deep"));
        }
        let files = Files(files.map(|(name, text)| (name.to_owned(), text.to_owned())).collect());
        let mut compiler = protox::Compiler::with_file_resolver(files);
        // The debug form of an error has its line and column.
        compiler.open_file(MAIN).map_err(|error| format!("{error:?}").replace(&format!("{MAIN}:"), "line "))?;
        let file = compiler.descriptor_pool().get_file_by_name(MAIN).expect("the file was compiled");
        if let Some(entry) = file.parent_pool().all_messages().find(|it| it.is_map_entry() && !is_valid_entry(it)) {
            return Err(format!("`{}` is no valid entry of a map", entry.full_name()));
        }
        let is_of_edition = descriptor_in(text).is_some_and(|(file, _)| file.syntax() == editions::SYNTAX);
        Ok(Protobuf { file, of_edition: if is_of_edition { Some(text.to_owned()) } else { None } })
    }

    /// The file's descriptor in Base64, which the registry calls the serialized format.
    pub fn serialized(&self) -> String {
        if let Some(text) = &self.of_edition {
            return text.clone();
        }
        let file = FileDescriptorProto { source_code_info: None, ..self.file.file_descriptor_proto().clone() };
        BASE64.encode(file.encode_to_vec())
    }

    /// The names, numbers and types of all fields, which are the same for a text and for its descriptor.
    pub fn fingerprint(&self) -> Vec<u8> {
        let messages = self.file.parent_pool().all_messages().filter(|message| message.parent_file() == self.file);
        let describe = |message: MessageDescriptor| {
            let fields =
                message.fields().map(|it| format!("{} {} {:?} {}", it.name(), it.number(), it.kind(), it.is_list()));
            format!("{} {:?}", message.full_name(), fields.collect::<Vec<_>>())
        };
        messages.map(describe).collect::<String>().into_bytes()
    }

    /// The message of this name, with or without its package, or else the file's first one.
    pub fn message(&self, name: Option<&str>) -> Result<MessageDescriptor, String> {
        let Some(name) = name else { return self.file.messages().next().ok_or_else(|| "it has no message".to_owned()) };
        let all =
            || self.file.parent_pool().all_messages().filter(|it| it.parent_file() == self.file && !it.is_map_entry());
        let qualified = format!("{}.{name}", self.file.package_name());
        all().find(|it| it.full_name() == name || it.full_name() == qualified).ok_or_else(|| {
            let names: Vec<String> = all().map(|it| it.full_name().to_owned()).collect();
            format!("it has no message `{name}`, only {}", names.join(", "))
        })
    }

    pub fn decode(&self, mut bytes: &[u8]) -> Option<Decoded> {
        let mut index = || decode_varint(&mut bytes).ok().map(|zigzag| (zigzag / 2) as usize);
        let count = index()?;
        let mut descriptor = self.file.messages().nth(if count == 0 { 0 } else { index()? })?;
        for _ in 1..count {
            let child = descriptor.child_messages().nth(index()?)?;
            descriptor = child;
        }
        decode_plain(descriptor, bytes)
    }
}

/// Decodes a message that has no indexes before it.
pub(crate) fn decode_plain(descriptor: MessageDescriptor, bytes: &[u8]) -> Option<Decoded> {
    let message = DynamicMessage::decode(descriptor, bytes).ok()?;
    Decoded::with(|floats| Some(json::Converter { floats, depth: 0 }.message(&message)))
}

/// The message that a producer writes.
pub(crate) fn message_of(schema: &plan::input::Schema) -> Result<MessageDescriptor, String> {
    Protobuf::parse(&schema.text, &[])?.message(schema.message.as_deref())
}

/// The library checks this only in a text, and panics when it decodes a map of a descriptor without it.
fn is_valid_entry(entry: &MessageDescriptor) -> bool {
    let (Some(key), Some(value)) = (entry.get_field(1), entry.get_field(2)) else { return false };
    let is_key = !matches!(key.kind(), Kind::Double | Kind::Float | Kind::Bytes | Kind::Message(_) | Kind::Enum(_));
    is_key && [key, value].iter().all(|field| field.cardinality() != Cardinality::Repeated)
}

fn is_too_deep(text: &str) -> bool {
    let mut depth = 0_usize;
    text.bytes().any(|byte| {
        depth = (depth + usize::from(byte == b'{')).saturating_sub(usize::from(byte == b'}'));
        depth > MAX_DEPTH
    })
}

/// Encodes the message indexes, and a value in Protobuf's JSON mapping.
pub(crate) fn encode(descriptor: &MessageDescriptor, value: &Value) -> Result<Vec<u8>, EncodeError> {
    // A descriptor's path has a field number before each index. The first message is abbreviated to no indexes.
    let indexes: Vec<u64> = descriptor.path().iter().skip(1).step_by(2).map(|index| *index as u64).collect();
    let indexes = if indexes == [0] { Vec::new() } else { indexes };
    let mut out = Vec::new();
    [indexes.len() as u64].iter().chain(&indexes).for_each(|number| encode_varint(number * 2, &mut out));
    out.extend(encode_plain(descriptor, value)?);
    Ok(out)
}

pub(crate) fn encode_plain(descriptor: &MessageDescriptor, value: &Value) -> Result<Vec<u8>, EncodeError> {
    encode_fields(&DynamicMessage::deserialize(descriptor.clone(), value).map_err(|it| locate(descriptor, value, &it))?)
}

/// Finds the field that causes an error, which the library does not name.
fn locate(descriptor: &MessageDescriptor, value: &Value, error: &serde_json::Error) -> EncodeError {
    for (name, value) in value.as_object().into_iter().flatten() {
        let alone = Value::from_iter([(name.clone(), value.clone())]);
        let Err(error) = DynamicMessage::deserialize(descriptor.clone(), &alone) else { continue };
        let field = descriptor.get_field_by_name(name).or_else(|| descriptor.get_field_by_json_name(name));
        let kind = field.filter(|field| !field.is_map() && !field.is_list()).map(|field| field.kind());
        return match kind.as_ref().and_then(|kind| kind.as_message()) {
            Some(inner) => locate(inner, value, &error).within(name),
            None => EncodeError::new(Part::Value, error).within(name),
        };
    }
    EncodeError::new(Part::Value, error)
}

/// Encodes a message with the entries of its maps in the order of their keys.
fn encode_fields(message: &DynamicMessage) -> Result<Vec<u8>, EncodeError> {
    let (descriptor, mut out) = (message.descriptor(), Vec::new());
    if let Some(field) = descriptor.fields().find(|field| field.is_required() && !message.has_field(field)) {
        return Err(EncodeError::new(Part::Value, "it is required, and missing").within(field.name()));
    }
    for (field, value) in message.fields() {
        let messages: Vec<DynamicMessage> = match (field.kind().as_message().filter(|_| !field.is_group()), value) {
            (Some(entry), prost_reflect::Value::Map(map)) => {
                let sorted: std::collections::BTreeMap<_, _> = map.iter().collect();
                let entries = sorted.into_iter().map(|(key, value)| {
                    let mut entry = DynamicMessage::new(entry.clone());
                    entry.set_field_by_number(1, key.clone().into());
                    entry.set_field_by_number(2, value.clone());
                    entry
                });
                entries.collect()
            }
            (Some(_), prost_reflect::Value::List(items)) => {
                items.iter().filter_map(|item| item.as_message().cloned()).collect()
            }
            (Some(_), prost_reflect::Value::Message(inner)) => vec![inner.clone()],
            _ => {
                let mut alone = DynamicMessage::new(descriptor.clone());
                alone.set_field(&field, value.clone());
                out.extend(alone.encode_to_vec());
                continue;
            }
        };
        for inner in &messages {
            let bytes = encode_fields(inner).map_err(|error| error.within(field.name()))?;
            encode_key(field.number(), WireType::LengthDelimited, &mut out);
            encode_varint(bytes.len() as u64, &mut out);
            out.extend(bytes);
        }
    }
    Ok(out)
}
