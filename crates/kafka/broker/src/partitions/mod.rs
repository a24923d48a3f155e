//! The replicas of this broker, and what happens to them.
//!
//! [`assignment`], [`leader`], [`follower`], [`purgatory`] and [`nearest`] decide without I/O: a log's end and its high watermark come in
//! as numbers. [`replica`] is one replica with its log, [`table`] all of them, [`directories`] where they are; [`append`], [`cut`],
//! [`load`], [`checkpoints`], [`retention`], [`flushing`] and [`cleaner`] are what happens to their logs. [`fetcher`] follows leaders
//! elsewhere, [`following`] knows how far it is, and [`calm`] spares it the idle partitions. [`isr`] keeps their leaders' ISRs, [`altering`]
//! asks the controller for others.

pub mod altering;
pub mod append;
pub mod assignment;
pub mod calm;
mod canary;
pub mod checkpoints;
pub mod cleaner;
mod copying;
mod cut;
mod delete_records;
pub mod directories;
mod fetch_session;
pub mod fetcher;
pub mod flushing;
pub mod follower;
pub mod following;
pub mod isr;
pub mod leader;
mod load;
pub mod nearest;
pub mod proposal;
pub mod purgatory;
pub mod replica;
pub mod replica_state;
pub mod retention;
pub mod table;
pub mod throttle;
