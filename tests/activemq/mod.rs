//! End-to-end tests of ActiveMQ.

mod blocking_client;
mod faults;
mod serving;
mod views;
