//! Splits the names of fields, tables and topics into words.

/// The words of a name in lower case and in the singular, as `order` and `id` for `ordersId`.
pub fn name_words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut previous = ' ';
    for character in name.chars() {
        if previous.is_lowercase() && character.is_uppercase() {
            spaced.push(' ');
        }
        spaced.push(if character.is_alphabetic() { character.to_ascii_lowercase() } else { ' ' });
        previous = character;
    }
    spaced.split_whitespace().map(singular).collect()
}

/// Whether a name has one of the words in a list, which are separated by spaces.
pub fn has_any_word(name: &str, list: &str) -> bool {
    name_words(name).iter().any(|word| list.split(' ').any(|listed| listed == word))
}

fn singular(word: &str) -> String {
    match word.strip_suffix("ies") {
        Some(stem) => format!("{stem}y"),
        None => word.strip_suffix('s').filter(|stem| !stem.ends_with(['s', 'u'])).unwrap_or(word).to_owned(),
    }
}
