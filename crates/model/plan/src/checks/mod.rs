//! Names the checks of a run and their results: oracles, marks, signatures and allowances.

pub mod allowances;
pub(crate) mod buggify;
pub(crate) mod oracles;
pub(crate) mod signature;
