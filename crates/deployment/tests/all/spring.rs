//! Tests of spring.
