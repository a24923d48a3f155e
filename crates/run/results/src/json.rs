//! Reads and writes the large result types as JSON.
//!
//! Serde's code is generic, so each crate that passes a type to `serde_json` compiles all its fields again. The functions
//! here are not generic, and are compiled once, with optimisation.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};
use serde_json::value::RawValue;

/// A type whose JSON code is compiled in one crate. Implement it with [`impl_json!`](crate::impl_json).
pub trait Json: Sized {
    fn from_json(text: &[u8]) -> serde_json::Result<Self>;

    /// The value on one line.
    fn to_json(&self) -> serde_json::Result<String>;
}

/// Implements [`Json`] for types that implement serde's traits.
#[macro_export]
macro_rules! impl_json {
    ($($type:ty),+ $(,)?) => {$(
        impl $crate::json::Json for $type {
            #[inline(never)]
            fn from_json(text: &[u8]) -> serde_json::Result<Self> {
                serde_json::from_slice(text)
            }

            #[inline(never)]
            fn to_json(&self) -> serde_json::Result<String> {
                serde_json::to_string(self)
            }
        }
    )+};
}

impl_json!(
    outcome::RunRecord,
    outcome::Checks,
    Vec<outcome::FlowRecord>,
    state::story::Story,
    Option<crate::explanation::Explanation>,
    crate::sweep::Line,
    crate::crash_points::Table,
    crate::crash_points::Cell,
);

/// Reads the fields of a `verdict.json` that a run's headline needs.
#[inline(never)]
pub fn read_outcome(text: &str) -> serde_json::Result<figures::outcome::Outcome> {
    serde_json::from_str(text)
}

/// Writes a field with `#[serde(with = "results::json")]`. The text is the same as without the attribute.
pub fn serialize<T: Json, S: Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
    let raw = value.to_json().and_then(RawValue::from_string).map_err(ser::Error::custom)?;
    raw.serialize(serializer)
}

/// Reads such a field.
pub fn deserialize<'de, T: Json, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
    let raw = <&RawValue>::deserialize(deserializer)?;
    T::from_json(raw.get().as_bytes()).map_err(de::Error::custom)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crash_points::Cell;

    #[derive(Serialize, Deserialize)]
    struct Plain {
        cell: Cell,
    }

    #[derive(Serialize, Deserialize)]
    struct Embedded {
        #[serde(with = "crate::json")]
        cell: Cell,
    }

    #[test]
    fn a_field_has_the_same_text_with_and_without_the_attribute() {
        let plain = serde_json::to_string(&Plain { cell: Cell::default() }).unwrap();
        let embedded: Embedded = serde_json::from_str(&plain).unwrap();
        assert_eq!(serde_json::to_string(&embedded).unwrap(), plain);
    }

    #[test]
    fn a_line_that_ends_inside_the_field_is_cut_off_and_not_invalid() {
        let text = serde_json::to_string(&Plain { cell: Cell::default() }).unwrap();
        let error = serde_json::from_str::<Embedded>(&text[..text.len() - 3]).err().unwrap();
        assert!(error.is_eof(), "{error}");
    }
}
