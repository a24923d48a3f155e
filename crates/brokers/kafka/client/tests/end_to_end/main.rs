//! End-to-end tests of the clients against a fake cluster in simulation.

extern crate odradek_client as client;

mod consumer_groups;
mod consuming;
mod coordinator;
mod fake;
mod producing;
