//! Recognises the steps with which a program takes a lock.

use steps::{Role, Step};

use super::words::has_word;

/// The words in the name of a key, a table or a path that holds locks.
const NAMES: [&str; 8] = ["lock", "locks", "lease", "leases", "mutex", "leader", "redlock", "shedlock"];
/// The parts of SQL's functions and columns for locks.
const SQL: [&str; 5] = ["advisory_lock", "advisory_xact_lock", "get_lock", "locked_until", "locked_by"];

pub fn takes_lock(step: &Step) -> bool {
    let mut words = step.name.split(|it: char| !it.is_ascii_alphabetic());
    let is_lock = |content: Vec<u8>| {
        let has = |word: &str| has_word(&content, word.as_bytes());
        // Redis' lock is a key that is set only if it is absent, and that expires.
        SQL.into_iter().any(has) || has("nx") && (has("ex") || has("px"))
    };
    matches!(step.role, Role::Read | Role::Write)
        && (words.any(|word| NAMES.iter().any(|name| name.eq_ignore_ascii_case(word)))
            || step.items.iter().any(|item| is_lock(item.content.to_ascii_lowercase())))
}
