//! Tests of assessments, with real runs.

mod activemq;
mod changes;
mod engine;
mod findings;
mod kafka_remedies;
mod kafka_warnings;
mod rabbitmq;
mod scripted;
mod support;
mod table;
