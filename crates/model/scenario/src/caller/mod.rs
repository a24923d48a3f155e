//! Reads and checks `[[caller]]`.

pub(crate) mod check;
pub(crate) mod grammar;
pub(crate) mod read;
