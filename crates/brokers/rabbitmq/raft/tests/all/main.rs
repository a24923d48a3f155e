//! Tests Raft, the write-ahead log and the failure detector.

mod chaos;
mod cluster;
mod detector;
mod elections;
mod encoding;
mod replication;
mod wal;
