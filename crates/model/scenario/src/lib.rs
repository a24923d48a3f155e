//! Parses and validates scenario files, and resolves them to the [`Plan`](plan::Plan) that the simulator runs.
//!
//! This crate reads no files and no clock, and of the environment only the variables that a scenario names as secrets.
//! [`Scenario::parse`] reports all errors at once, each with its location.
//! [`Scenario::resolve`] turns a scenario and a seed into a plan.

mod api;
mod draw;
mod expand;
mod help;
mod import;
mod lint;
mod names;
mod options;
mod read;
mod syntax;
mod systems;
mod table;
mod templates;

pub use self::api::explain::{explain, explain_index, explain_nearest};
pub use self::api::keys::{keys, keys_of};
pub use self::api::paths::{is_version, original_paths};
pub use self::api::plans::{
    exceeds_memory, exceeds_resident_memory, parse_condition, parse_plan, parse_selector, unapplied, warnings,
};
pub use self::api::scenario::Scenario;
pub use self::api::search::{SEARCH, WRITTEN};
pub use self::draw::extend::Continuation;
pub use self::help::arguments::QueueArgument;
pub use self::help::glossary::{GLOSSARY, Term};
pub use self::help::kafka::write_errors::{WRITE_ERRORS, WriteError};
pub use self::help::templates::ProgramTemplate;
pub use self::import::kafka::described::{DescribedTopic, Remark, described_topics};
pub use self::import::kafka::properties::original::PassedSettings;
pub use self::import::kafka::properties::{Destination, Properties, Topology, Unapplied};
pub use self::options::{DeploymentFiles, Folder, ImportedDeployment, Options, ReadDeployment, ReadFile};
pub use self::read::variants::Variant;
#[cfg(not(target_arch = "wasm32"))]
pub use self::syntax::secret_files::Place as SecretPlace;
pub use self::syntax::words::split_command;
pub use self::systems::is_original_setting;
pub use self::systems::kafka::properties::format::{Property, parse as parse_properties};
pub use self::systems::kafka::properties::harmless::is_harmless;
pub use self::systems::rabbitmq::arguments::QUEUE_ARGUMENTS;
pub use self::templates::deployment::{DeploymentTemplate, TemplateCluster};
pub use self::templates::template;
