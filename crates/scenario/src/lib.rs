//! Parses and validates scenario files, and resolves them to the [`Plan`] that the simulator runs.
//!
//! This crate reads no files and no clock. [`Scenario::parse`] reports all errors at once, each with its location.
//! [`Scenario::resolve`] turns a scenario and a seed into a plan.
//!
//! The statics [`SELECTORS`], [`FUNCTIONS`], [`MARKS`], [`BUGGIFY`], [`FLAWS`], [`APIS`] and [`TABLES`] are Kafka's, and so
//! are [`keys`] and [`settings()`]. Code that serves any kind of broker uses the methods of [`System`].

mod activemq;
mod allowances;
mod bounds;
mod buggify;
mod bursts;
mod chaos;
mod comparison;
mod compat;
mod condition;
mod config;
mod diagnostic;
mod document;
mod events;
mod explain;
mod failures;
mod fault;
mod foreign;
mod functions;
mod glossary;
mod grammar;
mod kafka;
pub mod limits;
mod location;
mod memory;
mod misplaced;
mod model;
mod names;
mod oracles;
mod overrides;
mod pattern;
mod plan;
mod program;
mod quantity;
mod queue;
mod rabbitmq;
mod random;
mod read;
mod render;
mod report;
mod scenario;
mod secrets;
mod selector;
mod selectors;
mod services;
mod settings;
mod syntax;
mod system;
mod table;
mod terms;
mod variants;
mod warnings;
mod write;

pub use activemq::{
    ClientKind, DEAD_LETTER_QUEUE, MessageSelector, Receiver, RedeliveryPolicy, STORE_NODE, Source, Subscription,
};
pub use allowances::{ALLOWANCES, Allowance, AllowanceRule, Effect, QUEUE_ALLOWANCES, Releases};
pub use bounds::{Bound, Bounds};
pub use buggify::Buggify;
pub use bursts::Burst;
pub use chaos::Continuation;
pub use comparison::{Comparison, Metrics, Operator, Target};
#[allow(deprecated)]
pub use compat::Keepers;
pub use condition::Condition;
pub use config::{Config, Value};
pub use diagnostic::{Diagnostic, ScenarioError};
pub use events::EventForm;
pub use explain::{explain, explain_index, explain_nearest};
pub use failures::{FailurePolicy, Reaction, RetryStage};
pub use fault::{
    Direction, FAULTS, Fault, FaultForm, FaultGroup, FaultKind, FaultType, Keep, Parameter, Takes, Trigger, Until,
    fault_form,
};
pub use flaws::{FlawInfo as Flaw, consulted as consulted_flaws};
pub use functions::{Argument, Function, Unit};
pub use glossary::{GLOSSARY, Term};
pub use grammar::{Key, TABLES, TableForm, keys, keys_of};
pub use kafka::{
    APIS, BUGGIFY, ClientLibrary, CommitOffset, ConsumerOptions, DescribedCluster, DescribedTopic, Destination, FLAWS,
    FUNCTIONS, Group, MARKS, Properties, Property, SELECTORS, Topology, WRITE_ERRORS, WriteError, flaw, is_harmless,
    parse_properties, scenario_of, template,
};
pub use model::{
    BrokerOverride, Chaos, Cluster, Commit, Consumer, Core, Disk, Eventually, Expect, MetadataNodes, Network, Note,
    OFFSETS_TOPIC, Output, Payload, Phases, Producer, Reseed, SCHEMA, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC, Topic,
    Transactions, Variant, is_idempotent,
};
pub use oracles::{Mark, ORACLES, Oracle, OracleId, QUEUE_ORACLES, QueueOracleId, oracle};
pub use plan::{Plan, SEED_LIMIT};
pub use program::{Flow, FlowEnd, FlowKey, Program, ProgramTemplate, Stub, StubRoute, Times, split_command};
pub use quantity::{Bandwidth, Distribution, Duration, Latency, Problem, Range, Rate, Ratio, Size};
pub use queue::{
    Ack, Binding, Exchange, ExchangeType, Failures, OnFailure, Publisher, Queue, QueueType, Queueing, Subscriber,
};
pub use rabbitmq::{QUEUE_ARGUMENTS, QueueArgument};
pub use render::{IDENTITY_HEADER, Rendered, Renderer};
pub use scenario::{Options, Scenario};
pub use secrets::hide_secrets;
pub use selector::{ClusterView, Draw, Selector};
pub use selectors::SelectorForm;
pub use services::{SERVICE_KEYS, ServiceKey};
pub use settings::{Fallback, Kind, Scope, Setting, all as settings, find as setting};
pub use system::{Catalogue, System};
pub use terms::Terms;
