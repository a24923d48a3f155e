//! The behaviour of producers and consumers that is the same on every broker, and the Rust functions that may replace them.

pub mod failing;
pub mod send_schedule;
pub mod user;

/// The beginning of a key or a value, as a trace shows it.
pub fn excerpt(bytes: &[u8]) -> String {
    const MAX_TEXT_BYTES: usize = 256;
    String::from_utf8_lossy(&bytes[..bytes.len().min(MAX_TEXT_BYTES)]).into_owned()
}
