//! Finds, configures and queries real servers, such as databases, and caches their first data. Knows no run.

// Servers are installed on the real machine, and their initial data are real files.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod cache;
mod client;
mod http;
pub mod inputs;
mod installation;
pub mod presets;
mod transcript;

pub use self::cache::{Cache, InitialData};
pub use self::client::Client;
pub use self::installation::{Installation, Product};
pub use self::transcript::Transcript;
