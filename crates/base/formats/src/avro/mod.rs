//! Converts between JSON and Avro's binary encoding. A union is written as the value of its branch.

mod decode;
mod encode;
pub(crate) mod framing;
mod lenient;
mod scalar;

use std::collections::BTreeMap;

use apache_avro::Schema;
use apache_avro::schema::ResolvedSchema;
use serde_json::Value;

pub(crate) struct Avro {
    /// The referenced schemas, and last this one.
    schemas: Vec<Schema>,
    /// The records, enums and fixed types by their full names.
    named: BTreeMap<String, Schema>,
    /// The number by which the single-object encoding names the schema.
    pub crc: u64,
}

impl Avro {
    /// `references` define the named types that `text` uses, each after those that it uses itself.
    pub fn parse(text: &str, references: &[(&str, &str)]) -> Result<Avro, String> {
        let prepare = |text: &str| {
            let mut json: Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
            lenient::prepare(&mut json);
            Ok::<_, String>(json.to_string())
        };
        let references = references.iter().map(|(_, text)| prepare(text)).collect::<Result<Vec<_>, _>>()?;
        let (root, mut schemas) =
            Schema::parse_str_with_list(&prepare(text)?, references).map_err(|error| error.to_string())?;
        schemas.push(root);
        let resolved =
            ResolvedSchema::new_with_schemata(schemas.iter().collect()).map_err(|error| error.to_string())?;
        let named =
            resolved.get_names().iter().map(|(name, schema)| (name.fullname(None), (*schema).clone())).collect();
        let crc = framing::fingerprint(&serde_json::from_str(text).map_err(|error| error.to_string())?);
        Ok(Avro { schemas, named, crc })
    }

    /// The parsing canonical forms, which have no documentation or defaults.
    pub fn fingerprint(&self) -> Vec<String> {
        self.schemas.iter().map(Schema::canonical_form).collect()
    }

    fn root(&self) -> &Schema {
        self.schemas.last().expect("the schema itself is in the list")
    }

    /// The definition of a named type, or else the schema itself.
    fn resolve<'a>(&'a self, schema: &'a Schema) -> &'a Schema {
        if let Schema::Ref { name } = schema { self.named.get(&name.fullname(None)).unwrap_or(schema) } else { schema }
    }
}

/// Writes each `{"type": NAME}` of a schema as `NAME`, which the registry takes for the same schema.
pub(crate) fn shorten_types(schema: &mut Value) {
    if schema.as_object().is_some_and(|it| it.len() == 1) && schema["type"].is_string() {
        *schema = schema["type"].take();
    }
    lenient::children(schema).into_iter().for_each(shorten_types);
}
