//! Tests of the AMQP 1.0 codec and connection.

mod codec;
mod connection;
mod conversations;
mod links;
mod properties;
mod support;
