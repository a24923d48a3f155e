//! Defines typed and nested `fields`, and renders them as JSON and as TOML.

use indexmap::IndexMap;

use super::Placeholders;
use crate::values::toml::{inline_table, key, text};

/// A JSON object whose texts are templates, in the order of the file.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Fields {
    /// The fields by their names.
    pub entries: IndexMap<String, Field>,
}

/// One value in [`Fields`].
#[derive(Clone, Debug, PartialEq)]
pub enum Field {
    /// JSON's null, which TOML lacks: `{ "$null" = true }`.
    Null,
    /// True or false.
    Boolean(bool),
    /// A whole number.
    Integer(i64),
    /// A finite number with a fraction.
    Decimal(f64),
    /// The template of a string.
    Text(String),
    /// The template of a number: `{ "$number" = "{n}" }`.
    Number(String),
    /// An array.
    Array(Vec<Field>),
    /// An object.
    Table(Fields),
}

impl From<IndexMap<String, Field>> for Fields {
    fn from(entries: IndexMap<String, Field>) -> Fields {
        Fields { entries }
    }
}

impl Fields {
    /// Renders a JSON object, without spaces.
    pub fn to_json(&self, values: &Placeholders) -> String {
        let entries = self.entries.iter().map(|(name, it)| format!("{}:{}", json_string(name), it.to_json(values)));
        format!("{{{}}}", entries.collect::<Vec<_>>().join(","))
    }

    /// The inline table that the reader of scenarios reads back as these fields.
    pub fn to_toml(&self) -> String {
        let entries = self.entries.iter().map(|(name, field)| format!("{} = {}", key(name), field.to_toml()));
        inline_table(&entries.collect::<Vec<_>>())
    }

    /// All templates, at any depth.
    pub fn templates(&self) -> Vec<&str> {
        self.entries.values().flat_map(Field::templates).collect()
    }
}

impl Field {
    /// The only key of a table that stands for [`Field::Number`].
    pub const NUMBER_KEY: &'static str = "$number";
    /// The only key of a table that stands for [`Field::Null`].
    pub const NULL_KEY: &'static str = "$null";

    /// Renders a JSON value. The template of a number that does not give one, which the reader refuses, gives a string.
    pub fn to_json(&self, values: &Placeholders) -> String {
        match self {
            Field::Null => "null".to_owned(),
            Field::Boolean(value) => value.to_string(),
            Field::Integer(value) => value.to_string(),
            Field::Decimal(value) => serde_json::Value::from(*value).to_string(),
            Field::Text(template) => json_string(&values.fill(template)),
            Field::Number(template) => {
                let text = values.fill(template);
                json_number(&text).unwrap_or_else(|| json_string(&text))
            }
            Field::Array(items) => {
                format!("[{}]", items.iter().map(|item| item.to_json(values)).collect::<Vec<_>>().join(","))
            }
            Field::Table(fields) => fields.to_json(values),
        }
    }

    /// Whether a template gives a number for every record: it has digits, `{n}`, `{k}` and `{millis}`, and optionally a
    /// sign and a decimal point. It may also be a cycle of numbers. A value of a response is assumed to be a number.
    pub fn is_number_template(template: &str) -> bool {
        let name = template.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
        if let Some(values) = name.and_then(Placeholders::cycle_of) {
            return values.iter().all(|value| json_number(value).is_some());
        }
        let digits = ["{n}", "{k}", "{millis}"].iter().fold(template.to_owned(), |text, name| text.replace(name, "0"));
        json_number(&digits).is_some()
            || super::SetupResponse::placeholders(template).any(|name| name.len() + 2 == template.len())
    }

    fn to_toml(&self) -> String {
        match self {
            Field::Null => format!("{{ {} = true }}", key(Field::NULL_KEY)),
            Field::Boolean(value) => value.to_string(),
            Field::Integer(value) => value.to_string(),
            Field::Decimal(value) => format!("{value:?}"),
            Field::Text(template) => text(template),
            Field::Number(template) => format!("{{ {} = {} }}", key(Field::NUMBER_KEY), text(template)),
            Field::Array(items) => format!("[{}]", items.iter().map(Field::to_toml).collect::<Vec<_>>().join(", ")),
            Field::Table(fields) => fields.to_toml(),
        }
    }

    fn templates(&self) -> Vec<&str> {
        match self {
            Field::Text(template) | Field::Number(template) => vec![template],
            Field::Array(items) => items.iter().flat_map(Field::templates).collect(),
            Field::Table(fields) => fields.templates(),
            Field::Null | Field::Boolean(_) | Field::Integer(_) | Field::Decimal(_) => Vec::new(),
        }
    }
}

fn json_string(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// A decimal number without the leading zeros that JSON forbids; `None` for any other text.
fn json_number(text: &str) -> Option<String> {
    let (sign, digits) = text.split_at(usize::from(text.starts_with('-')));
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    if !digits.splitn(2, '.').all(is_digits) {
        return None;
    }
    let digits = digits.trim_start_matches('0');
    match digits.bytes().next() {
        None => Some("0".to_owned()),
        Some(b'.') => Some(format!("{sign}0{digits}")),
        Some(_) => Some(format!("{sign}{digits}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::random::Stream;

    #[test]
    fn every_accepted_number_template_renders_a_json_number() {
        let (mut random, mut accepted) = (Stream::new(1, "templates"), 0);
        for n in 0..2_000 {
            let pieces = ["0", "7", "-", ".", "{n}", "{k}", "{millis}", "{uuid}", "e", "{", "}"];
            let template: String = (0..random.below(5)).map(|_| *random.pick(&pieces)).collect();
            if Field::is_number_template(&template) {
                let json = Field::Number(template).to_json(&Placeholders::new(1, "a-0", n % 3, 9).with_key(0, ""));
                assert!(serde_json::from_str::<serde_json::Number>(&json).is_ok(), "{json}");
                accepted += 1;
            }
        }
        assert!(accepted > 100);
    }
}
