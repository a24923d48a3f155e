//! Describes the content that built-in clients send: typed fields, and the placeholders in their templates.

mod fields;
mod placeholders;

pub use fields::{Field, Fields};
pub use placeholders::Placeholders;
