//! Defines a warning, on which no verdict depends. A doubt about the verdict is a check that was not made.

use serde::{Deserialize, Serialize};

/// A fact about a finished run that is easy to miss.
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
