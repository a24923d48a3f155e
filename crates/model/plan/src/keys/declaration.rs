//! Defines all that is declared about one key.

use std::fmt;

use super::ToToml;
use crate::Duration;
use crate::values::toml::text;

/// The parts of a key's declaration that do not depend on its type.
#[derive(Clone, Copy, Debug)]
pub struct Declaration {
    /// The key as written in TOML.
    pub name: &'static str,
    /// A valid value, as TOML.
    pub example: &'static str,
    /// The description in `odradek explain`, with the default.
    pub help: &'static str,
    /// The values that the reader accepts.
    pub limit: Limit,
    /// Whether a service that is a program may have this key of its table too.
    pub is_for_programs: bool,
    /// Whether the key is valid without `[cluster]`, in a table in which other keys need one.
    pub works_without_cluster: bool,
    /// Whether the reader reports a table without the key.
    pub is_required: bool,
    /// The module of the key, since keys of several modules may have one name.
    module: &'static str,
    is_always_written: bool,
}

/// The values of a type that a key accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Limit {
    /// Every value.
    None,
    /// A whole number between these two, both included.
    Range(i64, i64),
    /// Only the key's [`words`](TypedKey::words).
    Words,
    /// A duration that is at most as long as a phase may be.
    Delay,
    /// A duration that is a multiple of `unit`, or a number of such units.
    Units {
        /// The unit in which a protocol sends the duration.
        unit: Duration,
        /// The longest duration.
        max: Duration,
    },
}

/// A key whose value is a `T`. The reader and the writer accept no other type for it.
pub struct TypedKey<T: 'static> {
    /// The name, the limit and the help.
    pub declaration: Declaration,
    /// The words that stand for values, such as "never".
    pub words: &'static [(&'static str, T)],
    default: Option<fn() -> T>,
}

/// A key of any type, for a list of keys.
pub trait AnyKey {
    /// The name, the limit and the help.
    fn declaration(&self) -> &Declaration;
}

impl<T> AnyKey for TypedKey<T> {
    fn declaration(&self) -> &Declaration {
        &self.declaration
    }
}

/// The type of a key that has a syntax of its own, such as a nested table or a choice between a word and a number.
pub enum Custom {}

/// The example and the help that a shared key has in one table.
#[derive(Clone, Copy, Debug)]
pub struct Rewording {
    pub(super) name: &'static str,
    pub(super) example: &'static str,
    pub(super) help: &'static str,
}

impl Declaration {
    /// Whether both are the same constant. Equal names are not enough: `topics` is one key on Kafka and another on ActiveMQ.
    pub fn is(&self, other: &Declaration) -> bool {
        self.name == other.name && self.module == other.module
    }
}

impl<T> TypedKey<T> {
    pub(crate) const fn new(
        module: &'static str,
        name: &'static str,
        example: &'static str,
        help: &'static str,
    ) -> TypedKey<T> {
        let declaration = Declaration {
            name,
            example,
            // A doc comment begins with a space.
            help: help.trim_ascii_start(),
            limit: Limit::None,
            is_for_programs: false,
            works_without_cluster: false,
            is_required: false,
            module,
            is_always_written: false,
        };
        TypedKey { declaration, words: &[], default: None }
    }

    pub(crate) const fn with_default(mut self, default: fn() -> T) -> TypedKey<T> {
        self.default = Some(default);
        self
    }

    /// The option for [`Declaration::is_required`]. A default of such a key only fills the field until the key is read.
    pub(crate) const fn required(mut self) -> TypedKey<T> {
        self.declaration.is_required = true;
        self.always()
    }

    /// The option for a key that takes these words besides the values of its type.
    pub(crate) const fn or_words(mut self, words: &'static [(&'static str, T)]) -> TypedKey<T> {
        self.words = words;
        self
    }

    /// The option for [`Limit::Words`].
    pub(crate) const fn only_words(mut self, words: &'static [(&'static str, T)]) -> TypedKey<T> {
        self.declaration.limit = Limit::Words;
        self.or_words(words)
    }

    /// The option for [`Limit::Range`].
    pub(crate) const fn range(mut self, min: i64, max: i64) -> TypedKey<T> {
        self.declaration.limit = Limit::Range(min, max);
        self
    }

    /// The option for [`Limit::Delay`].
    pub(crate) const fn delay(mut self) -> TypedKey<T> {
        self.declaration.limit = Limit::Delay;
        self
    }

    /// The option for [`Limit::Units`].
    pub(crate) const fn units(mut self, unit: Duration, max: Duration) -> TypedKey<T> {
        self.declaration.limit = Limit::Units { unit, max };
        self
    }

    /// The option with which a plan has the key also at its default. A new key must not have it, since that would change
    /// the text of every stored plan.
    pub(crate) const fn always(mut self) -> TypedKey<T> {
        self.declaration.is_always_written = true;
        self
    }

    /// The option for [`Declaration::is_for_programs`].
    pub(crate) const fn for_programs(mut self) -> TypedKey<T> {
        self.declaration.is_for_programs = true;
        self
    }

    /// The option for [`Declaration::works_without_cluster`].
    pub(crate) const fn without_cluster(mut self) -> TypedKey<T> {
        self.declaration.works_without_cluster = true;
        self
    }

    /// The key as written in TOML.
    pub const fn name(&self) -> &'static str {
        self.declaration.name
    }

    /// The value of the key if a scenario leaves it out.
    ///
    /// # Panics
    /// If the key has no default, because it is required or depends on other keys.
    pub fn default_value(&self) -> T {
        self.declared_default().unwrap_or_else(|| panic!("`{}` has no default", self.name()))
    }

    /// Like [`TypedKey::default_value`], but `None` for a key without a default.
    pub fn declared_default(&self) -> Option<T> {
        self.default.map(|default| default())
    }

    /// The value as a plan has it; `None` if the plan leaves the key out.
    pub(crate) fn to_toml(&self, value: &T) -> Option<String>
    where
        T: ToToml + PartialEq,
    {
        let is_default = self.default.is_some_and(|default| value.is_default(&default()));
        if is_default && !self.declaration.is_always_written {
            return None;
        }
        match self.words.iter().find(|(_, meaning)| meaning == value) {
            Some((word, _)) => Some(text(word)),
            None => Some(value.to_toml()),
        }
    }

    pub(crate) const fn reworded(&self, example: &'static str, help: &'static str) -> Rewording {
        Rewording { name: self.name(), example, help }
    }

    pub(crate) const fn with_example(&self, example: &'static str) -> Rewording {
        self.reworded(example, self.declaration.help)
    }
}

/// Prints the key's name.
impl<T> fmt::Display for TypedKey<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
