//! Decodes a value to JSON.

use apache_avro::reader::datum::GenericDatumReader;
use apache_avro::types::Value as Datum;
use apache_avro::{BigDecimal, Schema};
use serde_json::{Value, json};

use super::scalar::MAX_DIGITS;
use super::{Avro, lenient};

impl Avro {
    pub fn decode(&self, mut bytes: &[u8]) -> Option<Value> {
        let reader = GenericDatumReader::builder(self.root()).writer_schemata(self.schemas.iter().collect()).ok()?;
        self.to_json(self.root(), reader.build().ok()?.read_value(&mut bytes).ok()?)
    }

    fn to_json(&self, schema: &Schema, datum: Datum) -> Option<Value> {
        match (self.resolve(schema), datum) {
            (Schema::Record(record), Datum::Record(values)) => {
                let fields = record.fields.iter().zip(values);
                fields.map(|(it, (_, value))| Some((lenient::name(it), self.to_json(&it.schema, value)?))).collect()
            }
            (Schema::Array(array), Datum::Array(items)) => {
                items.into_iter().map(|it| self.to_json(&array.items, it)).collect()
            }
            (Schema::Map(map), Datum::Map(entries)) => {
                let mut entries = Vec::from_iter(entries);
                sorted::sort_by(&mut entries, |one, other| one.0.cmp(&other.0));
                entries.into_iter().map(|(key, value)| Some((key, self.to_json(&map.types, value)?))).collect()
            }
            (Schema::Union(union), Datum::Union(index, value)) => {
                self.to_json(union.variants().get(index as usize)?, *value)
            }
            (Schema::Enum(it), Datum::Enum(index, _)) => lenient::symbols(it).get(index as usize).map(|it| json!(it)),
            (Schema::Decimal(it), Datum::Decimal(unscaled)) => {
                decimal(&BigDecimal::new(unscaled.into(), it.scale as i64))
            }
            (_, Datum::BigDecimal(number)) => decimal(&number),
            (_, Datum::Duration(it)) => Some(json!({
                "months": u32::from(it.months()), "days": u32::from(it.days()), "milliseconds": u32::from(it.millis()),
            })),
            // JSON has no infinity and no NaN.
            (_, scalar) => Some(scalar.try_into().unwrap_or_default()),
        }
    }
}

fn decimal(number: &BigDecimal) -> Option<Value> {
    (number.fractional_digit_count().unsigned_abs() <= MAX_DIGITS).then(|| number.to_plain_string().into())
}
