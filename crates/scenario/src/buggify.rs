//! Buggify marks: rare but legal paths that brokers, ensemble members and clients take often in a run that switches them on.
//!
//! Two levels, as in FoundationDB: `[chaos]` switches each mark on with a probability of a quarter per seed; one that is on
//! takes its path each time with a probability of a quarter, until settle. So every run exaggerates other things.

/// A mark.
#[derive(Debug)]
pub struct Buggify {
    /// Its name in `buggify`: where, and what.
    pub name: &'static str,
    /// What happens, in a line.
    pub meaning: &'static str,
}

pub(crate) const fn mark(name: &'static str, meaning: &'static str) -> Buggify {
    Buggify { name, meaning }
}
