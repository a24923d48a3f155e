//! Reads container images, keeps them unpacked in a cache, and derives a program's container from its image. Knows no run.

// Images are real files, outside the simulation.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod accounts;
mod cache;
mod container;
mod digest;
mod error;
mod files;
mod image;
mod layer;
mod manifest;
mod source;
mod tool;

pub use self::cache::{Cache, CacheEntry, Progress, check_digest};
pub use self::container::Container;
pub use self::error::ImageError;
pub use self::image::{Config, Image};
pub use self::tool::Tool;
