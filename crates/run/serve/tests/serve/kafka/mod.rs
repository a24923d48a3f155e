//! Tests of a served Kafka cluster.

mod cluster;
mod load;
mod malformed_input;
mod readiness;
mod support;
