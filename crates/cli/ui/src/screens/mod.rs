//! Renders results for the terminal, for JUnit and for Markdown.

pub mod crash_points;
pub mod explanation;
pub mod figures;
pub mod finding;
pub mod journey;
pub mod junit;
pub mod lanes;
pub mod likelihood;
pub mod markdown;
pub mod result;
pub mod review;
pub mod sweep;
