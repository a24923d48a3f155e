//! Compares the effects of each input with those of an equal input in an undisturbed run.
//!
//! `effects` lists the inputs and the items of a run. `masking` assigns the items to their inputs, and hides the values that differ between
//! any two inputs: ids, times and generated tokens. `compare` pairs the inputs, and `changes` lists the differences that remain.

mod batches;
mod changes;
mod compare;
mod effects;
mod masked;
mod masking;

pub use self::changes::Change;
pub use self::compare::{Compared, Difference, compare, compare_with_itself};
pub use self::effects::Effects;
#[cfg(test)]
pub(crate) use self::effects::{Kind, Place};
