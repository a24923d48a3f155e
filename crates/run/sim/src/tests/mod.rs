//! Tests of the harness that need the components of a real cluster, or whole runs.

mod coverage;
mod measures;
mod rabbitmq;
