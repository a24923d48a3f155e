//! Provides an ordered map and an ordered set, each stored in one sorted vector.
//!
//! Their methods have the names and semantics of `BTreeMap` and `BTreeSet`. The README says when to use which.

mod entry;
mod map;
mod search;
mod set;
mod sort;

pub use entry::Entry;
pub use map::{Iter, Map};
pub use search::partition_point_near_end;
pub use set::Set;
pub use sort::{sort, sort_by, sort_by_key};
