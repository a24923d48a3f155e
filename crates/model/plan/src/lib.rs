//! The [`Plan`] that the simulator runs, the types that it is made of, and the [`Catalogue`] of each [`System`].
//!
//! This crate is internal. Crate `scenario` re-exports the types at this crate's root, and they are stable through it.
//! The public modules hold what the reader in `scenario` and other crates of the workspace need besides.

mod checks;
mod diagnostics;
mod expressions;
pub mod fault;
pub mod keys;
pub mod link;
mod plan;
pub mod secrets;
pub mod settings;
mod systems;
pub mod tables;
mod values;
pub mod write;

pub use checks::allowances::{self, Allowance, AllowanceRule, Effect, Releases};
pub use checks::buggify::Buggify;
pub use checks::oracles::{Mark, ORACLES, Oracle, OracleId, QUEUE_ORACLES, QueueOracleId, oracle};
pub use checks::signature::{Consequence, Signature};
pub use diagnostics::diagnostic::{self, Diagnostic, ScenarioError};
pub use diagnostics::location;
pub use diagnostics::problem::{InputError, Problem};
pub use diagnostics::secrets::hide_secrets;
pub use expressions::comparison::{Comparison, Metrics, Operator, Target};
pub use expressions::condition::Condition;
pub use expressions::function::{Argument, Function, Unit};
pub use expressions::selector::{ClusterView, Draw, Selector};
pub use expressions::selector_form::SelectorForm;
pub use fault::{
    Direction, FAULTS, Fault, FaultForm, FaultGroup, FaultKind, FaultType, Keep, Parameter, Takes, Trigger, Until,
    fault_form,
};
pub use flaws::{FlawInfo as Flaw, consulted as consulted_flaws};
pub use keys::{Key, TableForm};
pub use plan::allowances::check_suffix;
pub use plan::bounds::{Bound, Bounds};
pub use plan::catalogue::{Catalogue, LongOutages, find_setting};
pub use plan::events::{self, EventForm};
pub use plan::grammar::find_table;
#[doc(hidden)]
pub use plan::learning::{Learning, StoredTable};
pub use plan::nodes::NodeGroup;
pub use plan::options::Options;
pub use plan::system::System;
pub use plan::terms::Terms;
#[doc(hidden)]
pub use plan::undisturbed::ARRIVAL;
pub use plan::{Origin, Plan, SCHEMA, placeholders, root};
pub use settings::config::Config;
pub use settings::kafka::library::ClientLibrary;
pub use settings::value::Value;
pub use settings::{Fallback, Kind, Scope, Setting};
pub use systems::activemq::{self, STORE_NODE};
pub use systems::kafka::keys::{SERVICE_KEYS, ServiceKey, TABLES};
pub use systems::kafka::shortcuts::{all as all_settings, find as setting};
pub use systems::kafka::{self, ALLOWANCES, APIS, BUGGIFY, FLAWS, FUNCTIONS, MARKS, SELECTORS, flaw};
pub use systems::queue;
pub use systems::rabbitmq::{self, QUEUE_ALLOWANCES};
pub use tables::activemq::DEAD_LETTER_QUEUE;
pub use tables::activemq::clients::{ClientKind, NativeClient, Receiver, RedeliveryPolicy, WireProtocol};
pub use tables::activemq::message_selector::MessageSelector;
pub use tables::activemq::subscriptions::{Source, Subscription};
pub use tables::bursts::Burst;
pub use tables::caller::{Caller, HttpUrl};
pub use tables::chaos::Chaos;
pub use tables::cluster::{BrokerOverride, Cluster, MetadataNodes};
pub use tables::consumer::{Commit, Consumer, Output};
pub use tables::container::{self, Container};
pub use tables::disk::Disk;
pub use tables::endpoint::{Alias, Endpoint};
pub use tables::expect::{Eventually, Expect};
pub use tables::failures::{FailurePolicy, Reaction, RetryStage};
#[doc(hidden)]
pub use tables::flow::matching;
pub use tables::flow::{Flow, FlowEnd, FlowKey, Times};
pub use tables::input;
pub use tables::kafka::groups::{CommitOffset, ConsumerOptions, Group};
pub use tables::kafka::topic::{OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC, Topic};
pub use tables::network::Network;
pub use tables::note::Note;
pub use tables::original::Original;
pub use tables::phases::{Core, Phases};
pub use tables::producer::{Payload, Producer, Transactions, is_idempotent};
pub use tables::program::Program;
pub use tables::queue::Queueing;
pub use tables::queue::publisher::Publisher;
pub use tables::queue::subscriber::{Ack, Failures, OnFailure, Subscriber};
pub use tables::queue::topology::{Binding, Exchange, ExchangeType, Queue, QueueType};
pub use tables::reference::Reference;
pub use tables::render::{IDENTITY_HEADER, Rendered, Renderer};
pub use tables::reseed::Reseed;
pub use tables::secret::Secret;
pub use tables::security::{Security, User};
pub use tables::server::{Query, Server, ServerInit, ServerPreset, ServerReady};
pub use tables::service::Service;
pub use tables::step::AtStep;
pub use tables::stub::{Stub, StubPreset, StubRoute};
pub use values::limits;
pub use values::quantity::{Bandwidth, Distribution, Duration, Latency, Range, Rate, Ratio, Size};
pub use values::random::{self, SEED_LIMIT};
