//! Tests of assessments, with real runs.

mod findings;
mod rabbitmq;
mod support;
mod table;
