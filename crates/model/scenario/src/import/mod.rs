//! Turns a broker's own files into scenarios and overrides.

pub(crate) mod kafka;
