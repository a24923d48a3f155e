//! Finds, configures and queries real servers, such as databases, and caches their first data. Knows no run.
//!
//! This crate is internal.

// Servers are installed on the real machine, and their images are real files.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod cache;
mod client;
pub mod inputs;
mod installation;
pub mod presets;
mod transcript;

pub use self::cache::{Cache, Image};
pub use self::client::Client;
pub use self::installation::{Installation, Product};
pub use self::transcript::Transcript;
