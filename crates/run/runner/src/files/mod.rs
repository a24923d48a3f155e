//! Reads and writes files for all commands: inputs within a size limit, outputs atomically and never over a user's file.

pub mod input;
pub mod lines;
pub mod output;
