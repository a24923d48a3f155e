//! The integration tests of the crate, in one program.

mod documents;
mod patterns;
mod policies;
