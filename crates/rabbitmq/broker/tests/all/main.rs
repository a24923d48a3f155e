//! Tests of RabbitMQ nodes in a simulated world.

mod alarms;
mod channels;
mod chaos;
mod mistakes;
mod partitions;
mod queues;
mod restarts;
mod support;
