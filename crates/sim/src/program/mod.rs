//! Runs the user's own programs as nodes, and the HTTP stubs that they call.

pub(crate) mod wire;
