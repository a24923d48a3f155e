//! Tests of the AMQP 0-9-1 codec, connection and channel.

mod channel;
mod client;
mod codec;
mod connection;
mod conversations;
mod fuzz;
mod support;
