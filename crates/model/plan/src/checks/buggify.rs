//! Defines buggify marks: rare but legal paths that nodes take often in a run that enables them.
//!
//! There are two levels, as in FoundationDB. In half of all seeds, `[chaos]` enables each mark with probability 1/4. An
//! enabled mark takes its path with probability 1/4 each time, until settle. So each run stresses different paths.
//!
//! The marks `errors/…` and `thresholds/…` are drawn only by the families of `[chaos] swarm` with those names. A threshold
//! is lowered each time.

/// A catalogue entry for a buggify mark.
#[derive(Debug)]
pub struct Buggify {
    /// The name in `buggify`, as `COMPONENT/EFFECT` or `FAMILY/SUBJECT`.
    pub name: &'static str,
    /// A one-line description of the rare path.
    pub meaning: &'static str,
}

pub(crate) const fn mark(name: &'static str, meaning: &'static str) -> Buggify {
    Buggify { name, meaning }
}
