//! Summarizes a run as a digest (at most 40 lines, for review in a pull request) and as a story (the same run with
//! times).
//!
//! The digest lists the net changes after each fault. It omits times, ids, offsets, latencies and retries, so that it
//! stays the same when only the schedule differs. The story, which `odradek run` prints, gives the time of each change.
//! Both count the changes of a large cluster. The digest leaves out unused topics, so that adding one does not change it.

mod activemq;
mod builder;
mod changes;
mod kafka;
mod program;
mod queue;
mod reasons;
mod summary;
#[cfg(test)]
mod tests;
mod timeline;

pub use builder::DigestBuilder;
