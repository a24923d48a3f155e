//! Step 2: groups a flow's items by id, and sets aside those that it does not compare.

mod aggregates;
mod comparison;
mod flow;
mod initial;
mod repeats;
mod suggestion;
mod unmatched;
mod values;

pub use self::comparison::{Comparison, Deviation, Entry, Group, Mismatch};
pub use self::flow::Matching;
pub use self::suggestion::best_by;
pub use self::unmatched::Unmatched;
