//! The parts of a run that every queue broker shares: the decisions of its services, conditions, marks and results.

pub(crate) mod audit;
pub(crate) mod client_errors;
pub(crate) mod consumer;
pub(crate) mod copies;
pub(crate) mod event_kinds;
pub(crate) mod handling;
pub(crate) mod join;
pub(crate) mod marks;
pub(crate) mod message;
pub(crate) mod metrics;
pub(crate) mod nodes;
pub(crate) mod observer;
pub(crate) mod obstacle;
pub(crate) mod outbox;
pub(crate) mod producer;
pub(crate) mod reached_limits;
pub(crate) mod results;
pub(crate) mod services;
pub(crate) mod title;
pub(crate) mod worker;
