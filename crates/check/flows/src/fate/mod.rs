//! Step 3: decides the fate of each input that lacks its output, and finds the outputs that are too many or out of order.
//!
//! `cases` decides by the counts and by the broker's view of an input. `follow` then corrects that by the input's effects.

mod anomaly;
mod cases;
mod count;
mod effects;
mod follow;
mod order;
mod overwrite;
mod timeline;

pub use self::anomaly::{Anomaly, Case, LastEffect, Sign};
pub use self::cases::{duplicates_without_input, find_cases};
pub use self::count::count;
pub use self::follow::{Detours, Follower};
pub use self::order::{Inversion, find_inversions};
pub use self::overwrite::Overwrite;
pub use self::timeline::{Passage, Timeline};
