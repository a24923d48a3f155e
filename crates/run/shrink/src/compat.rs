//! Deprecated names of renamed items, kept so that existing programs compile.

use scenario::Plan;

use crate::{Runner, Search, ShrinkTarget};

/// Deprecated name of [`ShrinkTarget`].
#[deprecated(since = "0.3.0", note = "renamed to `ShrinkTarget`")]
pub type Trial = ShrinkTarget;

impl<R: Runner> Search<R> {
    /// Deprecated name of [`Search::first_failing`].
    #[deprecated(since = "0.3.0", note = "renamed to `first_failing`")]
    pub fn first(&mut self, candidates: Vec<Plan>) -> Option<Plan> {
        self.first_failing(candidates)
    }
}
