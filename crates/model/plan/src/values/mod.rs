//! Plain values that know nothing of a scenario: quantities, limits, random numbers and TOML literals.

pub mod limits;
pub(crate) mod quantity;
pub mod random;
pub(crate) mod toml;
