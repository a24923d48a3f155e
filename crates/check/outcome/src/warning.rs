//! Defines a warning, which does not change a verdict.

use serde::{Deserialize, Serialize};

/// A fact about a finished run that limits the meaning of its verdict.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Warning {
    /// `KIND/SUBJECT`, without figures that depend on the seed.
    pub signature: String,
    /// The fact and its remedy.
    pub message: String,
}

impl Warning {
    /// Creates a warning of one kind about one service, topic or queue.
    pub fn new(kind: &str, subject: &str, message: String) -> Warning {
        Warning { signature: format!("{kind}/{subject}"), message }
    }
}
