//! Formats the value of a key as TOML.

use std::collections::BTreeMap;

use indexmap::IndexMap;

use super::Choice;
use crate::values::toml::{inline_table, key, quoted, text};
use crate::{Bandwidth, Condition, Config, Distribution, Duration, Latency, Range, Rate, Ratio, Size, Value};

/// A value that a plan can have.
pub(crate) trait ToToml {
    fn to_toml(&self) -> String;
}

/// Implements [`ToToml`] for each type through one function.
macro_rules! format_with {
    ($function:path: $($type:ty),*) => {$(
        impl ToToml for $type {
            fn to_toml(&self) -> String {
                $function(self)
            }
        }
    )*};
}

format_with!(ToString::to_string: bool, u8, u16, u32, u64, i32);
format_with!(text: String);
format_with!(quoted: Duration, Rate, Size, Ratio, Bandwidth, Range, Distribution, Condition);
format_with!(table_of_texts: BTreeMap<String, String>, IndexMap<String, String>);

fn table_of_texts<'a>(table: impl IntoIterator<Item = (&'a String, &'a String)>) -> String {
    let entries: Vec<String> =
        table.into_iter().map(|(name, value)| format!("{} = {}", key(name), text(value))).collect();
    inline_table(&entries)
}

impl<T: Choice> ToToml for T {
    fn to_toml(&self) -> String {
        let found = T::choices().into_iter().find(|(_, value)| value == self);
        let (name, _) = found.expect("a plan has only values that a scenario can name");
        text(name)
    }
}

impl<T: ToToml> ToToml for Option<T> {
    fn to_toml(&self) -> String {
        self.as_ref().expect("`None` is the default of its key, which a plan leaves out").to_toml()
    }
}

impl<T: ToToml> ToToml for Vec<T> {
    fn to_toml(&self) -> String {
        let elements: Vec<String> = self.iter().map(T::to_toml).collect();
        format!("[{}]", elements.join(", "))
    }
}

impl ToToml for Latency {
    fn to_toml(&self) -> String {
        format!("{{ p50 = {}, p99 = {} }}", quoted(self.p50), quoted(self.p99))
    }
}

impl ToToml for Config {
    fn to_toml(&self) -> String {
        let entries: Vec<String> = self.given().map(|(name, value)| format!("{name} = {}", value.to_toml())).collect();
        inline_table(&entries)
    }
}

impl ToToml for Value {
    fn to_toml(&self) -> String {
        match self {
            Value::Text(value) => text(value),
            other => other.to_string(),
        }
    }
}
