//! Reads the content that built-in clients send.

pub(crate) mod fields;
