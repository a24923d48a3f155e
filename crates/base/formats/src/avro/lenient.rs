//! Rewrites a schema so that the library accepts what serializers in other languages accept.
//!
//! Such schemas have names with hyphens, or defaults that fit no type. The original names and defaults move to attributes.

use apache_avro::schema::{EnumSchema, FixedSchema, RecordField};
use serde_json::Value;

/// The logical types whose JSON form differs from that of their base type.
const CONVERTED_TYPES: [&str; 3] = ["decimal", "big-decimal", "duration"];
/// The attribute that replaces the logical type `uuid`, with which the library would refuse a string that is no UUID.
const IS_UUID: &str = "is-uuid";

pub fn prepare(schema: &mut Value) {
    match schema {
        Value::String(_) => replace_characters(schema, "."),
        Value::Object(object) => {
            if object.get("logicalType").is_some_and(|it| it == "uuid") {
                object.insert(IS_UUID.to_owned(), true.into());
            }
            object.retain(|key, value| match key.as_str() {
                "logicalType" => CONVERTED_TYPES.iter().any(|it| value == it),
                key => !matches!(key, "doc" | "aliases" | "order"),
            });
            for key in ["default", "name", "symbols"] {
                object.get(key).cloned().and_then(|value| object.insert(format!("original-{key}"), value));
            }
            object.remove("default");
            for (key, value) in object {
                let items = value.as_array_mut().into_iter().flatten();
                match key.as_str() {
                    "name" | "namespace" => replace_characters(value, "."),
                    "symbols" => items.for_each(|symbol| replace_characters(symbol, "")),
                    _ => {}
                }
            }
        }
        _ => {}
    }
    children(schema).into_iter().for_each(prepare);
    let fields = schema.get_mut("fields").and_then(Value::as_array_mut).into_iter().flatten();
    fields.filter_map(|field| field.get_mut("name")).for_each(|name| replace_characters(name, ""));
}

/// The types and fields directly within a type or a field.
pub fn children(schema: &mut Value) -> Vec<&mut Value> {
    let is_child = |key: &str| matches!(key, "type" | "items" | "values" | "fields");
    match schema {
        Value::Array(items) => items.iter_mut().collect(),
        Value::Object(object) => object.iter_mut().filter(|(key, _)| is_child(key)).map(|(_, value)| value).collect(),
        _ => Vec::new(),
    }
}

/// Replaces each character that Avro forbids in a name by its code.
fn replace_characters(name: &mut Value, allowed: &str) {
    let Value::String(text) = name else { return };
    let replace = |(index, it): (usize, char)| {
        let is_inner_digit = it.is_ascii_digit() && index > 0 && !text[..index].ends_with('.');
        let is_valid = it.is_ascii_alphabetic() || it == '_' || is_inner_digit || allowed.contains(it);
        if is_valid { it.to_string() } else { format!("_{:x}_", u32::from(it)) }
    };
    *text = text.char_indices().map(replace).collect();
}

pub fn name(field: &RecordField) -> &str {
    field.custom_attributes.get("original-name").and_then(Value::as_str).unwrap_or(&field.name)
}

pub fn default(field: &RecordField) -> Option<&Value> {
    field.custom_attributes.get("original-default")
}

pub fn symbols(schema: &EnumSchema) -> Vec<&str> {
    let symbols = schema.attributes.get("original-symbols").and_then(Value::as_array);
    symbols.into_iter().flatten().filter_map(Value::as_str).collect()
}

pub fn is_uuid(schema: &FixedSchema) -> bool {
    schema.size == 16 && schema.attributes.contains_key(IS_UUID)
}
