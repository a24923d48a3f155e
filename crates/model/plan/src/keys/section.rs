//! Connects the keys that have a field with the reader, which is in another crate.

use super::Declaration;
use crate::{Bandwidth, Distribution, Duration, Latency, Range, Rate, Ratio, Size};

/// A struct that holds the values of a table's keys.
pub trait Section: Sized + 'static {
    /// The keys that are fields of the struct. A table may have only some of them.
    const FIELD_KEYS: &[FieldKey<Self>];

    /// The value before any key is read. A struct literal ends with `..T::blank()`, so that a new key does not break it.
    fn blank() -> Self;
}

/// A key whose value is a field of an `S`.
pub struct FieldKey<S> {
    /// The name, the limit and the help.
    pub declaration: &'static Declaration,
    /// Sets the field, unless the value is invalid.
    pub read: fn(&mut S, &mut dyn ValueSource),
    /// The field's value as a plan has it; `None` if the plan leaves the key out.
    pub(crate) to_toml: fn(&S) -> Option<String>,
}

/// The value of one key in a scenario. Each method reports an error and returns `None` if the value has another type, or is
/// beyond the key's limit.
#[expect(missing_docs, reason = "each method reads the type that it returns")]
pub trait ValueSource {
    fn boolean(&mut self) -> Option<bool>;
    fn count(&mut self) -> Option<u32>;
    fn number(&mut self) -> Option<u64>;
    fn text(&mut self) -> Option<String>;
    fn texts(&mut self) -> Option<Vec<String>>;
    fn duration(&mut self) -> Option<Duration>;
    fn rate(&mut self) -> Option<Rate>;
    fn size(&mut self) -> Option<Size>;
    fn ratio(&mut self) -> Option<Ratio>;
    fn bandwidth(&mut self) -> Option<Bandwidth>;
    fn latency(&mut self) -> Option<Latency>;
    fn range(&mut self) -> Option<Range>;
    fn distribution(&mut self) -> Option<Distribution>;
    /// A whole number within the key's limit, or else between `min` and `max`.
    fn integer(&mut self, min: i64, max: i64) -> Option<i64>;
    /// The index of the value among `names`.
    fn choice(&mut self, names: &[&str]) -> Option<usize>;
}

/// A type that the field of a key can have.
pub trait FieldType: Sized {
    /// Returns `None` if the value is invalid.
    fn read(source: &mut dyn ValueSource) -> Option<Self>;
}

/// An enum whose values are words in a scenario.
pub trait Choice: Copy + PartialEq {
    /// Every value with its word.
    fn choices() -> Vec<(&'static str, Self)>;
}

impl<T: Choice> FieldType for T {
    fn read(source: &mut dyn ValueSource) -> Option<T> {
        let (names, values): (Vec<&str>, Vec<T>) = T::choices().into_iter().unzip();
        source.choice(&names).map(|index| values[index])
    }
}

impl<T: FieldType> FieldType for Option<T> {
    fn read(source: &mut dyn ValueSource) -> Option<Option<T>> {
        T::read(source).map(Some)
    }
}

/// Implements [`FieldType`] for each type through its method of [`ValueSource`].
macro_rules! read_with {
    ($($type:ty => $method:ident,)*) => {$(
        impl FieldType for $type {
            fn read(source: &mut dyn ValueSource) -> Option<$type> {
                source.$method()
            }
        }
    )*};
}

read_with! {
    bool => boolean,
    u32 => count,
    u64 => number,
    String => text,
    Vec<String> => texts,
    Duration => duration,
    Rate => rate,
    Size => size,
    Ratio => ratio,
    Bandwidth => bandwidth,
    Latency => latency,
    Range => range,
    Distribution => distribution,
}

/// Implements [`FieldType`] for the integers whose own range is their limit, unless the key has a narrower one.
macro_rules! read_integers {
    ($($type:ty),*) => {$(
        impl FieldType for $type {
            fn read(source: &mut dyn ValueSource) -> Option<$type> {
                let number = source.integer(<$type>::MIN.into(), <$type>::MAX.into())?;
                Some(<$type>::try_from(number).expect("the range of a key fits its type"))
            }
        }
    )*};
}

read_integers!(u8, u16, i32);
