//! The coordinator of consumer groups. Each group belongs to the leader of one partition of `__consumer_offsets`, which holds its
//! committed offsets and its members.
//!
//! [`classic`], [`requests`], [`member`], [`offsets`] and [`turn`] decide, without I/O. [`records`] and [`protocol`] are formats.
//! [`table`] holds the groups, [`deciding`] carries out what they decide; [`loading`], [`store`] and [`timers`] are the rest of the
//! shell.

pub mod classic;
pub mod deciding;
pub mod loading;
pub mod member;
pub mod offsets;
pub mod protocol;
pub mod records;
pub mod requests;
mod store;
pub mod table;
#[cfg(test)]
mod tests;
pub mod timers;
pub mod transactional;
pub mod turn;

pub use store::write_offsets;
pub use table::Groups;
