//! Checks the name and the value of a setting as `rd_kafka_conf_set` does.

use std::sync::LazyLock;

use crate::simulated::error::{KafkaError, KafkaResult, RDKafkaConfRes};

/// One setting per line: name, client type, default (`-` for none), and type with the allowed values. From
/// CONFIGURATION.md of librdkafka 2.16.
const PROPERTIES: &str = include_str!("properties.tsv");

/// One of librdkafka's settings.
#[derive(Clone, Copy)]
pub(super) struct Property {
    pub name: &'static str,
    /// `producer`, `consumer` or `both`.
    pub client_type: &'static str,
    pub default: Option<&'static str>,
    value_type: &'static str,
    allowed: &'static str,
}

impl Property {
    /// Looks up a setting. An alias gives the setting that it stands for.
    pub fn find(name: &str) -> Option<Property> {
        static ALL: LazyLock<Vec<Property>> =
            LazyLock::new(|| PROPERTIES.lines().filter_map(Property::parse).collect());
        let find = |name: &str| ALL.iter().find(|property| property.name == name).copied();
        let property = find(name).or_else(|| find(name.strip_prefix("topic.")?))?;
        if property.value_type == "alias" { find(property.allowed) } else { Some(property) }
    }

    fn parse(line: &'static str) -> Option<Property> {
        let mut fields = line.split('\t');
        let (name, client_type, default, values) = (fields.next()?, fields.next()?, fields.next()?, fields.next()?);
        let (value_type, allowed) = values.split_once(' ').unwrap_or((values, ""));
        Some(Property { name, client_type, default: Some(default).filter(|it| *it != "-"), value_type, allowed })
    }

    /// Returns the usual spelling of `value`, or the reason why librdkafka refuses it.
    pub fn normalize(self, value: &str) -> Result<String, String> {
        let (name, lowercase) = (self.name, value.trim().to_ascii_lowercase());
        let invalid = || format!("Invalid value \"{value}\" for configuration property \"{name}\"");
        let is_allowed = |word: &str| self.allowed.split(',').any(|allowed| allowed.eq_ignore_ascii_case(word));
        match self.value_type {
            "boolean" => match value.to_ascii_lowercase().as_str() {
                "true" | "t" | "1" => Ok("true".to_owned()),
                "false" | "f" | "0" => Ok("false".to_owned()),
                _ => Err(format!("Expected bool value for \"{name}\": true or false")),
            },
            "integer" if name == "request.required.acks" && lowercase == "all" => Ok("-1".to_owned()),
            "integer" => self.check_range(f64::from(leading_integer(&lowercase).ok_or_else(invalid)?)),
            "float" => self.check_range(leading_float(&lowercase).ok_or_else(invalid)?),
            "enum" if lowercase.is_empty() => Ok(self.default.unwrap_or_default().to_owned()),
            "enum" if is_allowed(&lowercase) => Ok(lowercase),
            "enum" => Err(invalid()),
            "flags" => {
                let mut flags = lowercase.split(',').map(|flag| flag.trim().trim_start_matches(['+', '-']));
                if flags.all(|flag| flag.is_empty() || is_allowed(flag)) { Ok(lowercase) } else { Err(invalid()) }
            }
            "pointer" => Err(format!("Property \"{name}\" must be set through dedicated .._set_..() function")),
            _ => Ok(value.trim_start().to_owned()),
        }
    }

    fn check_range(self, number: f64) -> Result<String, String> {
        let bounds = self.allowed.split_once("..").and_then(|(min, max)| min.parse().ok().zip(max.parse().ok()));
        let Property { name, allowed, .. } = self;
        match bounds {
            Some((min, max)) if !(min..=max).contains(&number) => {
                Err(format!("Configuration property \"{name}\" value {number} is outside allowed range {allowed}"))
            }
            _ => Ok(number.to_string()),
        }
    }
}

/// Returns the setting's main name and the usual spelling of its value.
pub(super) fn check(name: &str, value: &str) -> KafkaResult<(&'static str, String)> {
    let property = find_or_refuse(name, value)?;
    let refuse =
        |reason| KafkaError::ClientConfig(RDKafkaConfRes::RD_KAFKA_CONF_INVALID, reason, name.into(), value.into());
    Ok((property.name, property.normalize(value).map_err(refuse)?))
}

pub(super) fn find_or_refuse(name: &str, value: &str) -> KafkaResult<Property> {
    Property::find(name).ok_or_else(|| {
        let reason = format!("No such configuration property: \"{name}\"");
        KafkaError::ClientConfig(RDKafkaConfRes::RD_KAFKA_CONF_UNKNOWN, reason, name.to_owned(), value.to_owned())
    })
}

/// Parses like C's `strtol` with base 0, which ignores what follows the digits: `5s` is 5.
fn leading_integer(text: &str) -> Option<i32> {
    let (sign, text) = text.strip_prefix('-').map_or((1, text.trim_start_matches('+')), |rest| (-1, rest));
    let (radix, text) = match text.strip_prefix("0x") {
        Some(rest) => (16, rest),
        None => (if text.starts_with('0') { 8 } else { 10 }, text),
    };
    let digits = text.split(|character: char| !character.is_digit(radix)).next()?;
    // librdkafka truncates the `long` to an `int`.
    i64::from_str_radix(digits, radix).ok().map(|number| (sign * number) as i32)
}

/// Parses like C's `strtod`.
fn leading_float(text: &str) -> Option<f64> {
    (1..=text.len()).rev().find_map(|end| text.get(..end)?.parse().ok())
}
