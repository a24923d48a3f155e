//! Black-box tests of the cluster on real sockets and files.

// These tests use real sockets, files and clocks.
#![allow(clippy::disallowed_types, clippy::disallowed_methods)]

mod kafka;
