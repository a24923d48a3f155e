//! The server's side of TLS for brokers and stubs, and the certificate authority that clients must trust.
//!
//! README.md explains where TLS ends, and how a seed repeats a handshake.

mod files;
mod identity;
mod seeded;
mod server;
#[cfg(test)]
mod tests;

pub use files::TRUSTSTORE_PASSWORD;
pub use identity::Identity;
pub use server::{SimulatedServer, real_server};
