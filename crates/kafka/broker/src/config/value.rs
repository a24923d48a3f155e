//! Parses and prints the values of settings.

use std::time::Duration;

use thiserror::Error;

/// A setting that cannot be used.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum ConfigError {
    /// Kafka, or this broker, has no setting of this name.
    #[error("unknown setting `{0}`")]
    Unknown(String),
    /// The value does not fit the setting's type or range.
    #[error("setting `{name}`: `{value}` is not {wanted}")]
    Invalid {
        /// The setting.
        name: String,
        /// Its value as given.
        value: String,
        /// What it should be.
        wanted: &'static str,
    },
}

/// How a setting's text becomes its value.
pub trait Value: Sized {
    const WANTED: &'static str;
    const TYPE: ValueType;
    fn parse(text: &str) -> Option<Self>;
    /// What [`Value::parse`] would read as this value; none if nothing was set.
    fn text(&self) -> Option<String>;
}

/// What a setting's value is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ValueType {
    /// `true` or `false`.
    Boolean,
    /// A whole number.
    Whole,
    /// A number from 0 to 1.
    Fraction,
    /// Text.
    Text,
}

impl Value for i64 {
    const WANTED: &'static str = "a whole number";
    const TYPE: ValueType = ValueType::Whole;
    fn parse(text: &str) -> Option<i64> {
        text.trim().parse().ok()
    }
    fn text(&self) -> Option<String> {
        Some(self.to_string())
    }
}

impl Value for bool {
    const WANTED: &'static str = "true or false";
    const TYPE: ValueType = ValueType::Boolean;
    fn parse(text: &str) -> Option<bool> {
        text.trim().to_ascii_lowercase().parse().ok()
    }
    fn text(&self) -> Option<String> {
        Some(self.to_string())
    }
}

impl Value for Option<i64> {
    const WANTED: &'static str = "a whole number";
    const TYPE: ValueType = ValueType::Whole;
    fn parse(text: &str) -> Option<Option<i64>> {
        i64::parse(text).map(Some)
    }
    fn text(&self) -> Option<String> {
        self.map(|number| number.to_string())
    }
}

impl Value for f64 {
    const WANTED: &'static str = "a number from 0 to 1";
    const TYPE: ValueType = ValueType::Fraction;
    fn parse(text: &str) -> Option<f64> {
        text.trim().parse().ok().filter(|number| (0.0..=1.0).contains(number))
    }
    fn text(&self) -> Option<String> {
        // As Java prints it: 1.0, not 1.
        Some(format!("{self:?}"))
    }
}

impl Value for String {
    const WANTED: &'static str = "text";
    const TYPE: ValueType = ValueType::Text;
    fn parse(text: &str) -> Option<String> {
        Some(text.trim().to_owned())
    }
    fn text(&self) -> Option<String> {
        Some(self.clone())
    }
}

impl Value for Vec<String> {
    const WANTED: &'static str = "a list with commas between";
    const TYPE: ValueType = ValueType::Text;
    fn parse(text: &str) -> Option<Vec<String>> {
        Some(text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect())
    }
    fn text(&self) -> Option<String> {
        (!self.is_empty()).then(|| self.join(","))
    }
}

/// A duration from a setting's milliseconds; `Long.MAX` is as good as never.
pub fn milliseconds(value: i64) -> Duration {
    const NEVER: u64 = 100 * 365 * 24 * 3600 * 1000;
    Duration::from_millis(u64::try_from(value).unwrap_or(0).min(NEVER))
}
