//! Tests of the AMQP 0-9-1 codec, connection and channel, and in `v10` of AMQP 1.0.

mod channel;
mod client;
mod codec;
mod connection;
mod conversations;
mod fuzz;
mod support;
mod v10;
