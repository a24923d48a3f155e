//! The targets for ActiveMQ's own protocols.

pub mod openwire;
pub mod stomp;
