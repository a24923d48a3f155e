//! The active controller: the leader of the metadata log decides, and what it writes counts once it is committed.
//!
//! [`decisions`] is the whole of what it decides, without I/O. [`active`] puts that into the log, one batch after the other, while this
//! node leads; [`requests`] is what brokers ask of it, [`store`] what administrators do.

pub mod active;
pub mod decisions;
mod narration;
pub mod requests;
pub mod store;
