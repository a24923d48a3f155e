//! The store that ActiveMQ's brokers share, as a node of its own: a file server with one lock and the rules of NFSv4.

mod client;
pub mod codec;
mod files;
mod lock;
mod lock_file;
mod protocol;
mod server;
#[cfg(test)]
mod tests;

pub use self::client::{StoreClient, StoreError};
pub use self::files::DIRECTORY;
pub use self::protocol::store_framing;
pub use self::server::{STORE_NODE, STORE_PORT, StoreConfig, run_private_store, run_store};
