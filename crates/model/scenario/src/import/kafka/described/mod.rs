//! Reads the output of `kafka-topics --describe`.

mod lines;
mod topics;

pub use self::topics::{DescribedTopic, Remark, described_topics};
