//! The table `[[secret]]`.

use std::fmt;

use crate::keys::declare_keys;

declare_keys! {
    /// A value that no file of Odradek contains, and the place from which it is read. `Debug` leaves out the value.
    #[derive(Clone, PartialEq, Eq)]
    pub struct Secret {}

    /// The keys of the table.
    pub mod keys {
        /// The name by which `{secret:NAME}` inserts the value into any text. Unless a key below gives the value, the environment variable of this name does.
        NAME("name", example = r#""DB_PASSWORD""#): String, required => name;
        /// The file with the value, relative to the scenario's file.
        FILE("file", example = r#""../.env""#): Option<String> = None => file;
        /// The value's path in a file of TOML, YAML or JSON, or its variable in any other file; default: the whole file.
        KEY("key", example = r#""DB_PASSWORD""#): Option<String> = None => key;
        /// If the secret is only a part of that value: the text around it, with `*` in its place.
        PATTERN("pattern", example = r#""shop:*@""#): Option<String> = None => pattern;
        /// Instead of `file`: the value itself.
        VALUE("value", example = r#""not-a-real-one""#): Option<String> = None => value;
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Secret").field("name", &self.name).field("file", &self.file).finish_non_exhaustive()
    }
}
