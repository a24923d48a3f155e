//! Tests of assessments, with real runs.

mod engine;
mod findings;
mod rabbitmq;
mod scripted;
mod support;
mod table;
