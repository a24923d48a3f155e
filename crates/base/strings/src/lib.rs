//! Small functions on text that many crates need.

pub mod fnv;
mod names;
mod percent;
mod random;

pub use names::{has_any_word, name_words};
pub use percent::{percent_decode, percent_encode};
pub use random::is_random;

/// A count with its noun, such as `1 record` or `2 records`.
pub fn counted(count: impl ToString, noun: &str) -> String {
    let count = count.to_string();
    format!("{count} {noun}{}", if count == "1" { "" } else { "s" })
}
