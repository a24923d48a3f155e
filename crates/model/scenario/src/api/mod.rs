//! The crate's entry points: [`Scenario`](scenario::Scenario) and `explain`. They choose a dialect, and pass it to the earlier modules.

mod effective;
pub(crate) mod explain;
pub(crate) mod keys;
mod parse;
pub(crate) mod paths;
pub(crate) mod plans;
pub(crate) mod scenario;
pub(crate) mod search;
mod source;
