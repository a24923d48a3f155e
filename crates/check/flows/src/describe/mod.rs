//! Step 5: words the results of a flow, and selects the events that prove them.

mod aggregate;
mod description;
mod detour;
mod difference;
mod journey;
mod missing;
mod phrases;
mod rows;
mod standstill;
mod success;
mod surplus;
mod vacuity;
mod violation;

pub use self::description::Description;
pub use self::difference::{behaviour_of, differences};
pub use self::journey::journey;
pub use self::standstill::standstill;
pub use self::success::success;
pub use self::vacuity::{ambiguity, no_id, obstacle};
pub use self::violation::{Violation, violation};
