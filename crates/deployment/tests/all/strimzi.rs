//! Tests of strimzi.
