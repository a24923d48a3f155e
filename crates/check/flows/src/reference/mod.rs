//! Compares the effects of each input with those of an equal input in an undisturbed run.
//!
//! `effects` lists the inputs and the items of a run. `masking` assigns the items to their inputs, and hides the values that differ between
//! any two inputs: ids, times and generated tokens. `compare` finds the differences that remain.

mod compare;
mod effects;
mod masking;

pub use self::compare::{Change, Compared, Difference, compare};
pub use self::effects::Effects;
#[cfg(test)]
pub(crate) use self::effects::{Kind, Place};
