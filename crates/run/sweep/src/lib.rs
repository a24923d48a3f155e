//! Runs many seeds, resumes and merges their results, and groups their failures by signature.

// This crate is outside the simulation: it reads files and uses the real clock.
#![allow(clippy::disallowed_methods, clippy::disallowed_types, missing_docs)]
#![deny(clippy::print_stderr, clippy::print_stdout)]

#[macro_use(errln)]
extern crate runner;

mod aggregate;
pub mod corpus;
mod coverage;
mod explain;
mod guided;
mod items;
pub mod ledger;
mod merge;
mod runs;
mod session;
mod states;
mod versions;

use results::sweep::{NO_FAULT, Summary};

pub use self::aggregate::{Aggregate, Counts};
pub use self::guided::default_seeds;
pub use self::items::{Configuration, Items};
pub use self::merge::{merge, merge_for_page};
pub use self::runs::{SweepOptions, shares_warmup};
pub use self::session::Session;

/// The results of a sweep or of a merge.
pub struct Swept {
    pub aggregate: Aggregate,
    total: u64,
    missing: Vec<String>,
    warnings: Vec<String>,
    reused: u64,
}

impl Swept {
    /// Concludes the sweep. A shard leaves the marks that it has not reached, and the lack of faults, to the merge.
    pub fn summary(&self, is_shard: bool) -> Summary {
        let mut summary =
            Summary { missing: self.missing.clone(), reused: self.reused, ..self.aggregate.summary(self.total) };
        summary.warnings.extend_from_slice(&self.warnings);
        if self.aggregate.lacks_faults() && !is_shard {
            summary.missing.push(NO_FAULT.to_owned());
        }
        summary.conclude(is_shard);
        summary
    }
}
