//! Identifies a stored result.

use std::fmt;

use serde::{Deserialize, Serialize};
use strings::fnv;

/// Identifies a run by a hash of its plan, its variant and the executable.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Key(u128);

impl Key {
    /// Hashes the parts that identify a run.
    pub fn hash(parts: [&str; 3]) -> Key {
        let hash = |start| fnv::hash64_from(start, parts.iter().flat_map(|part| part.bytes()));
        Key(u128::from(hash(fnv::OFFSET_BASIS)) << 64 | u128::from(hash(0x84222325cbf29ce4)))
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

impl TryFrom<String> for Key {
    type Error = std::num::ParseIntError;

    fn try_from(digits: String) -> Result<Key, Self::Error> {
        u128::from_str_radix(&digits, 16).map(Key)
    }
}

impl From<Key> for String {
    fn from(key: Key) -> String {
        key.to_string()
    }
}
