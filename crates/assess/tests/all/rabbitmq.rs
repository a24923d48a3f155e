//! Tests of rabbitmq.
