//! Rewrites a file of an edition, such as 2023, as one of proto3 that reads the same bytes. The libraries know no editions.
//!
//! Two features decide how a message is read: the presence of a field, and the encoding of a nested message. Only a file and a field can
//! set them.

use prost_reflect::prost::Message;
use prost_reflect::prost_types::field_descriptor_proto::{Label, Type};
use prost_reflect::prost_types::{
    DescriptorProto, EnumDescriptorProto, EnumOptions, EnumValueDescriptorProto, FileDescriptorProto,
    OneofDescriptorProto, UninterpretedOption,
};
use regex_lite::Regex;

/// The `syntax` in the descriptor of a file of any edition.
pub const SYNTAX: &str = "editions";
/// The numbers of two values of `google.protobuf.FeatureSet`.
const IMPLICIT: i32 = 2;
const DELIMITED: i32 = 2;

/// The parts of `google.protobuf.FeatureSet` that matter.
#[derive(Clone, Copy, Message)]
#[prost(prost_path = "prost_reflect::prost")]
struct Features {
    #[prost(int32, optional, tag = "1")]
    field_presence: Option<i32>,
    #[prost(int32, optional, tag = "5")]
    message_encoding: Option<i32>,
}

/// The features in a `FileDescriptorProto`, which the library's own type drops.
#[derive(Message)]
#[prost(prost_path = "prost_reflect::prost")]
struct FileFeatures {
    #[prost(message, repeated, tag = "4")]
    messages: Vec<MessageFeatures>,
    #[prost(message, optional, tag = "8")]
    options: Option<FileOptions>,
}

#[derive(Message)]
#[prost(prost_path = "prost_reflect::prost")]
struct FileOptions {
    #[prost(message, optional, tag = "50")]
    features: Option<Features>,
}

#[derive(Message)]
#[prost(prost_path = "prost_reflect::prost")]
struct MessageFeatures {
    #[prost(message, repeated, tag = "2")]
    fields: Vec<FieldFeatures>,
    #[prost(message, repeated, tag = "3")]
    messages: Vec<MessageFeatures>,
}

#[derive(Message)]
#[prost(prost_path = "prost_reflect::prost")]
struct FieldFeatures {
    #[prost(message, optional, tag = "8")]
    options: Option<FieldOptions>,
}

#[derive(Message)]
#[prost(prost_path = "prost_reflect::prost")]
struct FieldOptions {
    #[prost(message, optional, tag = "21")]
    features: Option<Features>,
}

impl Features {
    /// Adds the features of a file or a field: those of its descriptor, or those that the parser of a text has left uninterpreted.
    fn with(mut self, own: Option<Features>, options: &[UninterpretedOption]) -> Features {
        if let Some(own) = own {
            self.field_presence = own.field_presence.or(self.field_presence);
            self.message_encoding = own.message_encoding.or(self.message_encoding);
        }
        for option in options {
            let path: Vec<&str> = option.name.iter().map(|part| part.name_part.as_str()).collect();
            match (&path[..], option.identifier_value()) {
                (["features", "field_presence"], value) => {
                    self.field_presence = if value == "IMPLICIT" { Some(IMPLICIT) } else { None };
                }
                (["features", "message_encoding"], value) => {
                    self.message_encoding = if value == "DELIMITED" { Some(DELIMITED) } else { None };
                }
                _ => {}
            }
        }
        self
    }
}

/// The text with proto3's first statement in place of its edition. `None` if it has none.
pub fn with_proto3_syntax(text: &str) -> Option<String> {
    let pattern =
        Regex::new(r#"^(?:\s|//[^\n]*\n|/\*(?s:.*?)\*/)*(edition\s*=\s*["']\w+["'])"#).expect("the pattern is valid");
    let statement = pattern.captures(text)?.get(1)?;
    Some(format!("{}syntax = 'proto3'{}", &text[..statement.start()], &text[statement.end()..]))
}

/// Rewrites a file. `encoded` is its descriptor as it was registered, or empty for a text.
pub fn to_proto3(mut file: FileDescriptorProto, encoded: &[u8]) -> FileDescriptorProto {
    let of_file = FileFeatures::decode(encoded).unwrap_or_default();
    let options = file.options.take().unwrap_or_default();
    let features = Features::default().with(of_file.options.and_then(|it| it.features), &options.uninterpreted_option);
    file.syntax = Some("proto3".to_owned());
    // These define no message, and may have features in their options.
    file.service.clear();
    file.extension.iter_mut().for_each(|extension| extension.options = None);
    file.enum_type.iter_mut().for_each(rewrite_enum);
    for (index, message) in file.message_type.iter_mut().enumerate() {
        rewrite_message(message, of_file.messages.get(index), features);
    }
    file
}

fn rewrite_message(message: &mut DescriptorProto, of_message: Option<&MessageFeatures>, of_file: Features) {
    // The key and the value of a map's entry have no features of their own.
    if message.options.as_ref().is_some_and(|options| options.map_entry()) {
        return;
    }
    message.options = None;
    message.enum_type.iter_mut().for_each(rewrite_enum);
    let is_map = |name: &str| {
        message.nested_type.iter().any(|it| it.name() == name && it.options.as_ref().is_some_and(|it| it.map_entry()))
    };
    for (index, field) in message.field.iter_mut().enumerate() {
        let own = of_message.and_then(|it| it.fields.get(index)?.options.as_ref()?.features);
        let features = of_file.with(own, &field.options.take().unwrap_or_default().uninterpreted_option);
        let is_message =
            field.r#type == Some(Type::Message as i32) || (field.r#type.is_none() && field.type_name.is_some());
        if features.message_encoding == Some(DELIMITED)
            && is_message
            && !is_map(field.type_name().rsplit('.').next().unwrap_or_default())
        {
            field.set_type(Type::Group);
        }
        if features.field_presence != Some(IMPLICIT) && field.label() != Label::Repeated && field.oneof_index.is_none()
        {
            // In proto3, a field with presence is the only one of a `oneof`.
            field.proto3_optional = Some(true);
            field.oneof_index = Some(message.oneof_decl.len() as i32);
            message.oneof_decl.push(OneofDescriptorProto { name: Some(format!("_{}", field.name())), options: None });
        }
    }
    for (index, nested) in message.nested_type.iter_mut().enumerate() {
        rewrite_message(nested, of_message.and_then(|it| it.messages.get(index)), of_file);
    }
}

/// A closed enum may begin with any value, and one of proto3 only with 0.
fn rewrite_enum(declared: &mut EnumDescriptorProto) {
    declared.options = Some(EnumOptions { allow_alias: Some(true), ..EnumOptions::default() });
    if declared.value.first().is_some_and(|first| first.number() != 0) {
        let zero =
            declared.value.iter().position(|value| value.number() == 0).map(|index| declared.value.remove(index));
        let name = Some(format!("{}_0", declared.name()));
        declared.value.insert(0, zero.unwrap_or(EnumValueDescriptorProto { name, number: Some(0), options: None }));
    }
}
