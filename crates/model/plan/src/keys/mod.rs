//! Declares a key of a scenario once: its name, type, default, limit and help. The declarations are in `tables/`.

mod declaration;
mod declare;
mod grammar;
pub(crate) mod lists;
mod section;
mod to_toml;
mod writer;

pub use self::declaration::{AnyKey, Custom, Declaration, Limit, Rewording, TypedKey};
pub(crate) use self::declare::declare_keys;
pub(crate) use self::grammar::{Grammar, grammar};
pub use self::grammar::{Key, Table, TableForm};
pub use self::section::{Choice, FieldKey, ReadBy, ReadsKey, Section};
pub(crate) use self::to_toml::{ToToml, table};
pub(crate) use self::writer::Writer;
