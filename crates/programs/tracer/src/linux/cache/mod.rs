//! Replaces the programs of a machine by the record of an earlier run, for as long as they get the same requests.
//!
//! A machine's programs are a function of its files at their start, of the caller's requests, and of the caller's answers to their
//! questions. A *position* is a hash of all those so far. A *tape* has the responses that followed each position in one run.
//!
//! While the tapes have the response to each request, no process exists. At the first request or answer that they lack, the latest
//! checkpoint on the way is restored, and the requests since then are repeated. Their responses must equal the recorded ones.
//!
//! `tape.rs` has the records, `dialogue.rs` the questions, `store.rs` the files that all workers share, and `player.rs` the decisions.

mod claim;
mod dialogue;
mod player;
mod store;
mod tape;

pub use self::player::Player;
pub use self::store::Cache;
pub use self::tape::{Request, Response, StepResult};
