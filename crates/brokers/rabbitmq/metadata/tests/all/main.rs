//! Tests the metadata store and routing.

mod commands;
mod encoding;
mod policies;
mod routing;
mod support;
