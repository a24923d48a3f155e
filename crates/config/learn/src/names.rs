//! Compares the names of fields, tables and topics by their words.

pub use strings::{has_any_word as has_any, name_words as words};

/// The words in the names of numbers that a fault may change without harm.
pub const BOOKKEEPING: &str = "id seq sequence next last version v revision offset position attempt retry hit time at";

/// The last name in the path of a field.
pub fn leaf(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or(path)
}

/// The first name in the path of a field, which in a row is its column.
pub fn column(path: &str) -> &str {
    path.split('.').find(|name| !name.is_empty()).unwrap_or(path)
}

/// Whether a field's name says that it identifies something.
pub fn is_id(path: &str) -> bool {
    words(leaf(path)).last().is_some_and(|word| has_any(word, "id uid uuid guid key reference ref number"))
}

/// `name`, or the first of `name_2`, `name_3` and so on that is free.
pub fn unused(name: &str, mut is_taken: impl FnMut(&str) -> bool) -> String {
    let mut names = [name.to_owned()].into_iter().chain((2..).map(|number| format!("{name}_{number}")));
    names.find(|name| !is_taken(name)).expect("the names never end")
}

/// A name that a query may have.
pub fn for_query(name: &str) -> String {
    let parts =
        Vec::from_iter(name.split(|it: char| !it.is_ascii_alphanumeric() && it != '-').filter(|it| !it.is_empty()));
    if parts.is_empty() { "rows".to_owned() } else { parts.join("_").chars().take(50).collect() }
}
