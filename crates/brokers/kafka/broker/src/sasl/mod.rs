//! Authenticates clients with SASL PLAIN and SCRAM, without I/O.
//!
//! [`authenticator`] reads a connection's frames until its login has succeeded. [`plain`] and [`scram`] check the
//! tokens of their mechanisms against the [`credentials`]. [`users`] decides which peers must log in.

pub mod authenticator;
pub mod credentials;
pub mod mechanism;
mod plain;
mod scram;
#[cfg(test)]
mod tests;
pub mod users;
