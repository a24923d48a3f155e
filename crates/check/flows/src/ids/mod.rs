//! Reads ids and other values from items, and searches contents for them.

mod body;
mod field;
mod flat;
mod json;
mod owners;
mod reader;
mod search;
mod selection;
mod shape;
mod words;

pub use self::body::{LINE, parse_body, plain_text, split_batch};
pub use self::field::{NoId, fields, values};
pub use self::flat::{FlatFields, flatten, flatten_body};
pub use self::json::{parse_json, without_trailing_zeros};
pub use self::owners::{Owners, Piece, unique_fields};
pub use self::reader::IdReader;
pub use self::search::IdSearch;
pub use self::selection::Selection;
pub use self::shape::shape_of;
pub use self::words::{Id, has_word, is_copy, words, words_of};
