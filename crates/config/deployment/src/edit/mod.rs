//! Applies edits to the text of the user's files, in memory.
//!
//! Each [`Operation`] becomes [`splice`](crate::syntax::splice)s of the unchanged text, so no operation moves the target of another. Operations
//! on lines do so directly ([`lines`]). Those on YAML and JSON are first collected for each value ([`changes`]), and then
//! written ([`writer`]) in the [`style`] and at the positions ([`layout`]) of the file.

mod changes;
pub(crate) mod file;
mod fragment;
mod keyed;
mod layout;
mod lines;
mod operation;
mod scanner;
mod style;
#[cfg(test)]
mod tests;
mod writer;

pub(crate) use self::operation::Operation;
pub use self::operation::Operations;

/// The reason why an operation cannot be applied. It quotes nothing from the file.
pub(crate) type Refusal = &'static str;

const OVERLAP: Refusal = "it overlaps another edit";
const WRONG_TYPE: Refusal = "the file has a value of another type there";
