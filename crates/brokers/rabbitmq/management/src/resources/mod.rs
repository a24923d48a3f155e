//! The handlers of the routes, one module for each kind of object.

pub mod bindings;
pub mod cluster;
pub mod definitions;
pub mod exchanges;
pub mod health;
pub mod messages;
pub mod policies;
pub mod queues;
pub mod users;
pub mod vhosts;
