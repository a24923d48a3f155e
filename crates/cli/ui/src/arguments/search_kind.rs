//! Defines the values of `flaws --search`.

use serde::{Deserialize, Serialize};

/// A search that the flaw bench measures.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum SearchKind {
    /// Seeds in order under the chaos set: chaos/*.toml, or SYSTEM/chaos.toml.
    Chaos,
    /// Seeds in order under the wider set, search/*.toml.
    Wide,
    /// The guided search over the wider set.
    Guided,
}

impl SearchKind {
    /// The value on the command line.
    pub fn name(self) -> &'static str {
        match self {
            SearchKind::Chaos => "chaos",
            SearchKind::Wide => "wide",
            SearchKind::Guided => "guided",
        }
    }
}
