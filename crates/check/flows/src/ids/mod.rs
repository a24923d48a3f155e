//! Reads ids and other values from items, and searches contents for them.

mod field;
mod json;
mod reader;
mod selection;
mod words;

pub use self::field::{NoId, fields, values};
pub use self::json::{parse_json, without_trailing_zeros};
pub use self::reader::IdReader;
pub use self::selection::Selection;
pub use self::words::{Id, has_word, is_copy, words, words_of};
