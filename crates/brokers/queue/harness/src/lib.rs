//! The components of a run on a queue broker, and the parts of its services that every such broker shares.
//!
//! A broker implements [`Broker`], and [`components`] makes the rest.

pub mod audit;
mod broker;
mod client_errors;
mod cluster;
pub mod consumer;
pub mod copies;
mod coverage;
mod event_kinds;
mod flows;
pub mod fold;
mod handling;
pub mod marks;
pub mod message;
mod metrics;
pub mod nodes;
pub mod observer;
mod obstacle;
pub mod outbox;
pub mod producer;
mod reached_limits;
mod results;
pub mod services;
mod steps;
mod subscription_names;
mod takeovers;
pub mod title;
pub mod worker;

use std::rc::Rc;

use harness::component::{Component, built_in_services};
use harness::conclude::Reporter;
use plan::Plan;

pub use self::broker::{Broker, Profile, wording};
use self::cluster::QueueCluster;
use self::nodes::Tools;
pub use self::steps::label as step_label;

/// The components of a plan on this broker, except its programs and stubs.
pub fn components(plan: &Plan, broker: &'static dyn Broker) -> Vec<Rc<dyn Component>> {
    let add_node = move |run: &_, service, node, instance| nodes::add_service(run, broker, service, node, instance);
    let services = built_in_services(plan, Rc::new(add_node));
    [vec![Rc::new(QueueCluster(broker)) as _], services, vec![Rc::new(Tools(broker)) as _]].concat()
}

/// The sentences and tables of a run on this broker.
pub fn reporter(broker: &'static dyn Broker) -> Box<dyn Reporter> {
    Box::new(QueueCluster(broker))
}
