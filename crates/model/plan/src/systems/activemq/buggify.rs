//! The buggify marks of ActiveMQ's brokers.

use crate::Buggify;
use crate::checks::buggify::mark;

#[rustfmt::skip] // one row per line
pub(super) static BUGGIFY: &[Buggify] = &[
    mark("errors/store-call", "The connection to the store is reset during a request, at most once in 5 s. The broker reclaims its lock and repeats the request."),
    mark("thresholds/store-chunk", "A write to the store is split into requests of 200 to 2000 bytes, instead of 512 KiB."),
    mark("thresholds/unsynced-journal", "Acknowledgements are synced from 50 to 500 bytes, instead of 4 KiB."),
];
