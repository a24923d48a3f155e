//! Reads and checks `[[server]]`.

pub(crate) mod grammar;
pub(crate) mod queries;
pub(crate) mod read;
