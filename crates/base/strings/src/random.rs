//! Recognises generated words, such as ids and keys.

/// The length from which a word of letters in both cases may count as random.
const RANDOM_LENGTH: usize = 20;

/// Whether a word changes between lower case, upper case and digits more often than a name in camel case does.
pub fn is_random(word: &str) -> bool {
    let kinds = Vec::from_iter(word.bytes().map(|it| (it.is_ascii_lowercase(), it.is_ascii_digit())));
    let changes = kinds.windows(2).filter(|pair| pair[0] != pair[1]).count();
    let others = kinds.iter().filter(|(is_lowercase, _)| !is_lowercase).count();
    word.len() >= RANDOM_LENGTH && 5 * changes >= 2 * word.len() && 5 * others >= 2 * word.len()
}
