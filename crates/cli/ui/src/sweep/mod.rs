//! Runs many seeds and groups their failures by signature.

pub mod aggregate;
pub mod corpus;
pub mod coverage;
pub mod extent;
pub mod guided;
pub mod items;
pub mod junit;
pub mod ledger;
pub mod line;
pub mod markdown;
pub mod runs;
pub mod states;
pub mod summary;
pub mod versions;

pub use aggregate::Aggregate;
pub use extent::Extent;
pub use line::{Key, Line};
pub use summary::Summary;
