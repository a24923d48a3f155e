//! Maps and sets in the order of their keys, each in one vector.
//!
//! They have the names and meanings of the standard library's `BTreeMap` and `BTreeSet`. The README says when to use which.

mod entry;
mod map;
mod search;
mod set;
mod sort;

pub use entry::Entry;
pub use map::{Iter, Map};
pub use search::partition_point_near_end;
pub use set::Set;
