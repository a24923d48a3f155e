//! Converts between JSON and Avro's binary encoding. A union is written as the value of its branch.

use std::collections::BTreeMap;

use serde_avro_fast::de::read::SliceRead;
use serde_avro_fast::de::{DeserializerConfig, DeserializerState};
use serde_avro_fast::schema::{LogicalType, Record, RegularType, SchemaKey, SchemaMut, SchemaNode};
use serde_avro_fast::ser::SerializerConfig;
use serde_avro_fast::{Schema, to_datum_vec};
use serde_json::{Map, Value};

use crate::{EncodeError, Part};

/// The most items of a decoded array or map. An array of nulls takes no bytes, so its input does not limit it.
const MAX_ITEMS: usize = 1 << 20;
/// The deepest nesting of an encoded value. A default can contain its own record.
const MAX_DEPTH: usize = 64;

pub(crate) struct Avro {
    nodes: SchemaMut,
    /// The union of the referenced schemas and this one, if there are references.
    whole: Schema,
    references: usize,
    /// The schema of each node that has no children, by the node's index.
    scalars: Vec<Option<Schema>>,
    long: Schema,
    /// By the record's full name and the field's name.
    defaults: BTreeMap<(String, String), Value>,
}

impl Avro {
    /// `references` define the named types that `text` uses, each after those that it uses itself.
    pub fn parse(text: &str, references: &[(&str, &str)]) -> Result<Avro, String> {
        let json: Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
        let texts: Vec<&str> = references.iter().map(|(_, text)| *text).chain([text]).collect();
        let whole = if references.is_empty() { text.to_owned() } else { format!("[{}]", texts.join(",")) };
        let nodes = whole.parse::<SchemaMut>().map_err(|error| error.to_string())?;
        let scalar = |node: &SchemaNode| match node.type_ {
            RegularType::Array(_) | RegularType::Map(_) | RegularType::Union(_) | RegularType::Record(_) => Ok(None),
            _ => SchemaMut::from_nodes(vec![node.clone()]).freeze().map(Some).map_err(|error| error.to_string()),
        };
        let mut defaults = BTreeMap::new();
        collect_defaults(&json, "", &mut defaults);
        Ok(Avro {
            whole: nodes.clone().freeze().map_err(|error| error.to_string())?,
            references: references.len(),
            scalars: nodes.nodes().iter().map(scalar).collect::<Result<_, _>>()?,
            long: "\"long\"".parse().expect("a primitive type is a schema"),
            nodes,
            defaults,
        })
    }

    /// The fingerprint of the parsing canonical form, which has no documentation, defaults or logical types.
    pub fn fingerprint(&self) -> Vec<u8> {
        self.whole.rabin_fingerprint().to_vec()
    }

    pub fn decode(&self, datum: &[u8]) -> Option<Value> {
        let branch = if self.references > 0 { self.long(self.references) } else { Vec::new() };
        let bytes = [&branch, datum].concat();
        let mut config = DeserializerConfig::new(&self.whole);
        config.max_seq_size = MAX_ITEMS;
        let mut state = DeserializerState::with_config(SliceRead::new(&bytes), config);
        serde_transcode::transcode(state.deserializer(), serde_json::value::Serializer).ok()
    }

    /// Only for a schema without references.
    pub fn encode(&self, value: &Value) -> Result<Vec<u8>, EncodeError> {
        self.encode_node(SchemaKey::root(), value, 0)
    }

    fn encode_node(&self, key: SchemaKey, value: &Value, depth: usize) -> Result<Vec<u8>, EncodeError> {
        if depth > MAX_DEPTH {
            return Err(EncodeError::new(Part::Value, format!("it is nested more than {MAX_DEPTH} levels deep")));
        }
        let mismatch =
            || EncodeError::new(Part::Value, format!("expected {}, not {}", self.describe(key), label(value)));
        let child = |key, value| self.encode_node(key, value, depth + 1);
        match (&self.nodes[key].type_, value) {
            (RegularType::Record(record), Value::Object(fields)) => self.encode_record(record, fields, depth),
            (RegularType::Array(array), Value::Array(items)) => {
                let items = items.iter().enumerate().map(|(i, it)| child(array.items, it).map_err(|e| e.within(i)));
                Ok(self.block(items.collect::<Result<_, _>>()?))
            }
            (RegularType::Map(map), Value::Object(entries)) => {
                let entries = entries.iter().map(|(name, value)| {
                    let value = child(map.values, value).map_err(|error| error.within(name))?;
                    Ok([self.long(name.len()), name.clone().into_bytes(), value].concat())
                });
                Ok(self.block(entries.collect::<Result<_, _>>()?))
            }
            (RegularType::Union(union), _) => {
                let mut inner_error = None;
                for (index, branch) in union.variants.iter().enumerate() {
                    match child(*branch, value) {
                        Ok(bytes) => return Ok([self.long(index), bytes].concat()),
                        Err(error) if !error.path.is_empty() => inner_error = inner_error.or(Some(error)),
                        Err(_) => {}
                    }
                }
                Err(inner_error.unwrap_or_else(mismatch))
            }
            _ => self.encode_scalar(key, value).ok_or_else(mismatch),
        }
    }

    fn encode_record(&self, record: &Record, given: &Map<String, Value>, depth: usize) -> Result<Vec<u8>, EncodeError> {
        let name = record.name.fully_qualified_name();
        if let Some(unknown) = given.keys().find(|key| record.fields.iter().all(|field| field.name != **key)) {
            let known: Vec<&str> = record.fields.iter().map(|field| field.name.as_str()).collect();
            let message = format!("`{name}` has only the fields {}", known.join(", "));
            return Err(EncodeError::new(Part::Value, message).within(unknown));
        }
        let fields = record.fields.iter().map(|field| {
            let value = given.get(&field.name).or_else(|| self.defaults.get(&(name.to_owned(), field.name.clone())));
            let missing = |_| EncodeError::new(Part::Value, "it is missing, and has no default");
            let bytes = self.encode_node(field.type_, value.unwrap_or(&Value::Null), depth + 1);
            if value.is_some() { bytes } else { bytes.map_err(missing) }.map_err(|error| error.within(&field.name))
        });
        Ok(fields.collect::<Result<Vec<_>, _>>()?.concat())
    }

    fn encode_scalar(&self, key: SchemaKey, value: &Value) -> Option<Vec<u8>> {
        let (node, schema) = (&self.nodes[key], self.scalars[key.idx()].as_ref()?);
        let is_decimal = matches!(node.logical_type, Some(LogicalType::Decimal(_) | LogicalType::BigDecimal));
        let value = match (&node.type_, value) {
            (_, Value::Number(number)) if is_decimal => &Value::from(number.to_string()),
            (RegularType::Float | RegularType::Double, Value::Number(number)) => &Value::from(number.as_f64()?),
            // The library would take a number as the index of a symbol, and would not check it.
            (RegularType::Enum(_), Value::Number(_)) => return None,
            _ => value,
        };
        to_datum_vec(value, &mut SerializerConfig::new(schema)).ok()
    }

    fn long(&self, value: usize) -> Vec<u8> {
        to_datum_vec(&(value as i64), &mut SerializerConfig::new(&self.long)).expect("every i64 is a long")
    }

    /// The items of an array or a map as one block, followed by the empty block that ends them.
    fn block(&self, items: Vec<Vec<u8>>) -> Vec<u8> {
        let count = if items.is_empty() { Vec::new() } else { self.long(items.len()) };
        [count, items.concat(), self.long(0)].concat()
    }

    /// The type for an error message.
    fn describe(&self, key: SchemaKey) -> String {
        let node = &self.nodes[key];
        let name = match &node.type_ {
            RegularType::Union(union) => {
                let is_union = |key: SchemaKey| matches!(self.nodes[key].type_, RegularType::Union(_));
                let branches = union.variants.iter().filter(|key| !is_union(**key)).map(|key| self.describe(*key));
                branches.collect::<Vec<_>>().join(" or ")
            }
            RegularType::Enum(it) => format!("one of {}", it.symbols.join(", ")),
            RegularType::Record(it) => format!("the record `{}`", it.name.fully_qualified_name()),
            RegularType::Fixed(it) => format!("{} bytes", it.size),
            RegularType::Array(_) => "an array".to_owned(),
            RegularType::Map(_) => "a map".to_owned(),
            primitive => format!("{primitive:?}").to_lowercase(),
        };
        node.logical_type.as_ref().map_or(name.clone(), |logical| format!("{name} ({})", logical.as_str()))
    }
}

fn label(value: &Value) -> String {
    match value {
        Value::Array(_) => "a list".to_owned(),
        Value::Object(_) => "a table".to_owned(),
        Value::String(text) => format!("the text \"{}\"", text.chars().take(60).collect::<String>()),
        other => other.to_string(),
    }
}

/// Finds the defaults of fields, which the library's parser drops. `namespace` is that of the enclosing record.
fn collect_defaults(schema: &Value, namespace: &str, defaults: &mut BTreeMap<(String, String), Value>) {
    if let Value::Array(branches) = schema {
        return branches.iter().for_each(|branch| collect_defaults(branch, namespace, defaults));
    }
    for inner in ["type", "items", "values"].iter().filter_map(|key| schema.get(key)) {
        collect_defaults(inner, namespace, defaults);
    }
    let (Some(name), Some(fields)) = (schema["name"].as_str(), schema["fields"].as_array()) else { return };
    let (namespace, name) = name.rsplit_once('.').unwrap_or((schema["namespace"].as_str().unwrap_or(namespace), name));
    let full_name = if namespace.is_empty() { name.to_owned() } else { format!("{namespace}.{name}") };
    for field in fields {
        if let (Some(name), Some(default)) = (field["name"].as_str(), field.get("default")) {
            defaults.insert((full_name.clone(), name.to_owned()), default.clone());
        }
        collect_defaults(&field["type"], namespace, defaults);
    }
}
