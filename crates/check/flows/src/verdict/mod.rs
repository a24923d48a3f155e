//! Takes each flow through the steps, and applies the scenario's `times` and `allow` to the cases that they find.

mod check;
mod circumstances;
mod gaps;
mod judge;
mod result;

pub use self::check::{check, is_unfinished, report};
pub use self::circumstances::Circumstances;
pub use self::judge::judge;
pub use self::result::FlowResult;
