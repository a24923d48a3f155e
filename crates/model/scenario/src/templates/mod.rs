//! Writes the scenarios of `odradek new` from the parts that each kind of broker provides.

mod program;
mod runtimes;
pub(crate) mod search;
