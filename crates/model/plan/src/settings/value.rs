//! Defines the value of a setting.

use std::fmt;

/// A setting's value, in the setting's own unit (milliseconds, bytes, a count).
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    /// `true` or `false`.
    Boolean(bool),
    /// A whole number.
    Integer(i64),
    /// A floating-point number.
    Decimal(f64),
    /// A string.
    Text(String),
    /// Kafka's `null`.
    Unset,
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Boolean(value) => write!(f, "{value}"),
            Value::Integer(value) => write!(f, "{value}"),
            Value::Decimal(value) => write!(f, "{value:?}"),
            Value::Text(value) => f.write_str(value),
            Value::Unset => f.write_str("null"),
        }
    }
}
