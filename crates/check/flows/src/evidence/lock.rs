//! Recognises the steps with which a program takes a lock.

use steps::{Role, Step};

use crate::ids::has_word;

/// The words in the name of a key, a table or a path that holds locks.
const NAMES: [&str; 8] = ["lock", "locks", "lease", "leases", "mutex", "leader", "redlock", "shedlock"];
/// The parts of SQL's functions and columns for locks.
const SQL: [&str; 5] = ["advisory_lock", "advisory_xact_lock", "get_lock", "locked_until", "locked_by"];

pub fn takes_lock(step: &Step) -> bool {
    matches!(step.role, Role::Read | Role::Write)
        && (step.name.parts().any(names_lock) || step.items.iter().any(|item| is_lock_request(&item.content)))
}

fn names_lock(name: &str) -> bool {
    let mut words = name.split(|character: char| !character.is_ascii_alphabetic());
    words.any(|word| NAMES.iter().any(|lock| lock.eq_ignore_ascii_case(word)))
}

fn is_lock_request(content: &[u8]) -> bool {
    let content = content.to_ascii_lowercase();
    let has = |word: &str| has_word(&content, word.as_bytes());
    // Redis' lock is a key that is set only if it is absent, and that expires.
    let is_redis_lock = has("nx") && (has("ex") || has("px"));
    is_redis_lock || SQL.into_iter().any(has)
}
