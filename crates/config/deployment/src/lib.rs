//! Reads the files that describe a cluster, such as a compose file or `server.properties`, into one [`Deployment`].
//!
//! This crate opens no file and no socket: the caller passes [`Files`]. Each value keeps the line that it came from.
//! A [`Deployment`] has only settings that are simulated, and so no password or key.

pub mod activemq;
pub mod application;
mod deployment;
mod edit;
mod environment_names;
mod formats;
mod import;
mod input;
pub mod kafka;
mod message;
mod origin;
mod part;
mod paths;
mod pod_timing;
pub mod rabbitmq;
mod read;
mod reader;
mod settings;
mod shell;
mod syntax;
mod table;

pub use deployment::{Cluster, Deployment, FileSummary};
pub use edit::Operations;
pub use formats::compose::listed_files;
pub use formats::{Syntax, charset_of, syntax_of};
pub use input::{Files, Input, Options};
pub use message::{Location, Message};
pub use origin::{Edit, EditKind, EditSite, Origin, Sourced};
pub use pod_timing::PodTiming;
pub use read::{EditedFile, Sources, read};
pub use settings::Settings;
