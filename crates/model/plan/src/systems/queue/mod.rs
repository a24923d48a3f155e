//! The parts of their catalogues that all queue brokers share.

pub(crate) mod allowances;
pub(crate) mod bounds;
pub(crate) mod catalogue;
pub mod events;
pub(crate) mod keys;
mod routes;
pub(crate) mod signatures;
pub(crate) mod write;
