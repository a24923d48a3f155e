//! Parses and validates scenario files, and resolves them to the [`Plan`] that the simulator runs.
//!
//! This crate reads no files and no clock, and of the environment only the variables that a scenario names as secrets.
//! [`Scenario::parse`] reports all errors at once, each with its location.
//! [`Scenario::resolve`] turns a scenario and a seed into a plan.
//!
//! The statics [`SELECTORS`], [`FUNCTIONS`], [`MARKS`], [`BUGGIFY`], [`FLAWS`], [`APIS`] and [`TABLES`] are Kafka's, and so
//! are [`keys`] and [`settings()`]. Code that serves any kind of broker uses the methods of [`System`].

mod api;
mod draw;
mod help;
mod import;
mod link;
mod lint;
mod names;
mod read;
mod syntax;
mod systems;
mod table;
mod templates;

pub use plan::all_settings as settings;
#[doc(hidden)]
pub use plan::secrets::is_secret_name;
pub use plan::{
    ALLOWANCES, APIS, Ack, Alias, Allowance, AllowanceRule, Argument, BUGGIFY, Bandwidth, Binding, Bound, Bounds,
    BrokerOverride, Buggify, Burst, Catalogue, ClientKind, ClientLibrary, Cluster, ClusterView, Commit, CommitOffset,
    Comparison, Condition, Config, Consumer, ConsumerOptions, Container, Core, DEAD_LETTER_QUEUE, Diagnostic,
    Direction, Disk, Distribution, Draw, Duration, Effect, EventForm, Eventually, Exchange, ExchangeType, Expect,
    FAULTS, FLAWS, FUNCTIONS, FailurePolicy, Failures, Fallback, Fault, FaultForm, FaultGroup, FaultKind, FaultType,
    Flaw, Flow, FlowEnd, FlowKey, Function, Group, IDENTITY_HEADER, Keep, Key, Kind, Latency, MARKS, Mark,
    MessageSelector, MetadataNodes, Metrics, NativeClient, Network, NodeGroup, Note, OFFSETS_TOPIC, ORACLES, OnFailure,
    Operator, Options, Oracle, OracleId, Output, Parameter, Payload, Phases, Plan, Problem, Producer, Program,
    Publisher, QUEUE_ALLOWANCES, QUEUE_ORACLES, Queue, QueueOracleId, QueueType, Queueing, Range, Rate, Ratio,
    Reaction, Receiver, RedeliveryPolicy, Releases, Rendered, Renderer, Reseed, RetryStage, SCHEMA, SEED_LIMIT,
    SELECTORS, SHARE_STATE_TOPIC, STORE_NODE, ScenarioError, Scope, Security, Selector, SelectorForm, Service, Setting,
    Size, Source, Stub, StubPreset, StubRoute, Subscriber, Subscription, System, TRANSACTIONS_TOPIC, TableForm, Takes,
    Target, Terms, Times, Topic, Transactions, Trigger, Unit, Until, User, Value, WireProtocol, consulted_flaws,
    fault_form, flaw, hide_secrets, is_idempotent, limits, oracle, setting,
};
pub use plan::{AtStep, Caller, Chaos, HttpUrl, Original, SERVICE_KEYS, ServiceKey, TABLES};
pub use plan::{Query, Server, ServerInit, ServerPreset, ServerReady};

pub use self::api::explain::{explain, explain_index, explain_nearest};
pub use self::api::keys::{keys, keys_of};
#[doc(hidden)]
pub use self::api::paths::{is_version, original_paths};
pub use self::api::scenario::Scenario;
pub use self::draw::extend::Continuation;
pub use self::help::arguments::QueueArgument;
pub use self::help::glossary::{GLOSSARY, Term};
pub use self::help::kafka::write_errors::{WRITE_ERRORS, WriteError};
pub use self::help::templates::ProgramTemplate;
pub use self::import::kafka::described::{DescribedCluster, DescribedTopic, scenario_of};
pub use self::import::kafka::properties::{Destination, Properties, Topology};
pub use self::read::variants::Variant;
#[cfg(not(target_arch = "wasm32"))]
pub use self::syntax::secret_files::Place as SecretPlace;
pub use self::syntax::words::split_command;
pub use self::systems::kafka::properties::format::{Property, parse as parse_properties};
pub use self::systems::kafka::properties::harmless::is_harmless;
pub use self::systems::kafka::template::template;
pub use self::systems::rabbitmq::arguments::QUEUE_ARGUMENTS;
pub use self::table::files::ReadFile;
pub use self::templates::search::search_variant_for_programs;
