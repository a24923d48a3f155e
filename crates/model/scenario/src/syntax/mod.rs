//! Parses a scenario's TOML into a document with spans, and changes the document by path.

pub(crate) mod changes;
pub(crate) mod document;
pub(crate) mod overrides;
pub(crate) mod programs;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod secret_files;
pub(crate) mod span;
pub(crate) mod variants;
pub(crate) mod words;
