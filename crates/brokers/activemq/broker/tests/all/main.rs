//! Tests of two brokers and their store in a simulated world.

mod chaos;
mod failover;
mod limits;
mod links;
mod load;
mod mutations;
mod openwire;
mod queues;
mod stomp;
mod store;
mod support;
mod topics;
mod transactions;
mod users;
