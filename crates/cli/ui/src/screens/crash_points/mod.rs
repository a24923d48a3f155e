//! Renders tables of crash points.

pub mod junit;
pub mod text;
