//! Tests of the queues. The expected orders, counts and texts are those of RabbitMQ 4.2.5, unless a test names 3.10.

mod arguments;
mod consumers;
mod dead_letters;
mod limits;
mod links;
mod properties;
mod replication;
mod requeue;
mod store;
mod support;
