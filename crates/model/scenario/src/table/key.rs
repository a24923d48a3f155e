//! Names a key in a call: by its declared constant, or by a string.
//!
//! A string names a table, or a key inside a value, such as `p50` of a latency.

use plan::Duration;
use plan::keys::{Limit, TypedKey};

/// The name of a key of any type.
pub(crate) trait KeyName: Copy {
    fn name(self) -> &'static str;
}

/// A key whose value is a `T`.
pub(crate) trait KeyOf<T>: KeyName {
    fn limit(self) -> Limit;
}

impl<T> KeyName for &TypedKey<T> {
    fn name(self) -> &'static str {
        self.declaration.name
    }
}

impl<T> KeyOf<T> for &TypedKey<T> {
    fn limit(self) -> Limit {
        self.declaration.limit
    }
}

impl KeyName for &'static str {
    fn name(self) -> &'static str {
        self
    }
}

impl<T> KeyOf<T> for &'static str {
    fn limit(self) -> Limit {
        Limit::None
    }
}

/// A key inside a value that has [`Limit::Delay`].
#[derive(Clone, Copy)]
pub(crate) struct Delay(pub(crate) &'static str);

impl KeyName for Delay {
    fn name(self) -> &'static str {
        self.0
    }
}

impl KeyOf<Duration> for Delay {
    fn limit(self) -> Limit {
        Limit::Delay
    }
}
