//! Parses and prints the values of settings.

use std::time::Duration;

use thiserror::Error;

/// An unknown setting or an invalid value.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum ConfigError {
    /// Kafka, or this broker, has no setting of this name.
    #[error("unknown setting `{0}`")]
    Unknown(String),
    /// The value does not fit the setting's type or range.
    #[error("setting `{name}`: `{value}` is not {wanted}")]
    Invalid {
        /// Kafka's name of the setting.
        name: String,
        /// The rejected value, as given.
        value: String,
        /// A description of the valid values.
        wanted: &'static str,
    },
}

/// A type that a setting's value can have.
pub trait Value: Sized {
    const EXPECTED: &'static str;
    fn parse(text: &str) -> Option<Self>;
    /// The inverse of [`Value::parse`]; `None` if the setting is unset.
    fn text(&self) -> Option<String>;
}

impl Value for i64 {
    const EXPECTED: &'static str = "a whole number";
    fn parse(text: &str) -> Option<i64> {
        text.trim().parse().ok()
    }
    fn text(&self) -> Option<String> {
        Some(self.to_string())
    }
}

impl Value for bool {
    const EXPECTED: &'static str = "true or false";
    fn parse(text: &str) -> Option<bool> {
        text.trim().to_ascii_lowercase().parse().ok()
    }
    fn text(&self) -> Option<String> {
        Some(self.to_string())
    }
}

impl Value for Option<i64> {
    const EXPECTED: &'static str = "a whole number";
    fn parse(text: &str) -> Option<Option<i64>> {
        i64::parse(text).map(Some)
    }
    fn text(&self) -> Option<String> {
        self.map(|number| number.to_string())
    }
}

impl Value for f64 {
    const EXPECTED: &'static str = "a number from 0 to 1";
    fn parse(text: &str) -> Option<f64> {
        text.trim().parse().ok().filter(|number| (0.0..=1.0).contains(number))
    }
    fn text(&self) -> Option<String> {
        // As Java prints it: 1.0, not 1.
        Some(format!("{self:?}"))
    }
}

impl Value for String {
    const EXPECTED: &'static str = "text";
    fn parse(text: &str) -> Option<String> {
        Some(text.trim().to_owned())
    }
    fn text(&self) -> Option<String> {
        Some(self.clone())
    }
}

impl Value for Vec<String> {
    const EXPECTED: &'static str = "a list with commas between";
    fn parse(text: &str) -> Option<Vec<String>> {
        Some(text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect())
    }
    fn text(&self) -> Option<String> {
        (!self.is_empty()).then(|| self.join(","))
    }
}

/// Converts a setting's milliseconds to a duration. Negative values become zero, and large ones such as
/// `Long.MAX_VALUE` are capped at 100 years.
pub fn milliseconds(value: i64) -> Duration {
    const MAX_MILLIS: u64 = 100 * 365 * 24 * 3600 * 1000;
    Duration::from_millis(u64::try_from(value).unwrap_or(0).min(MAX_MILLIS))
}
