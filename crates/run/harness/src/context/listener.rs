//! The ports at which programs reach a component, and the observers of their frames.

use std::rc::Rc;

use host::{Framing, Host};
use plan::Plan;
use steps::NewStepReader;
pub use steps::Observer;
use trace::{Name, broker_name};

use super::RunContext;

/// A port on which some nodes accept the connections of programs.
pub struct Listener {
    /// The nodes, whose names are host names for programs. Never empty.
    pub nodes: Vec<Name>,
    /// The port before any `new-address` fault.
    pub port: u16,
    /// The protocol of the connections.
    pub framing: Framing,
    /// Whether `localhost` is a load balancer in front of the nodes. Otherwise it leads to the first node, unless another
    /// listener has the same port.
    pub is_balanced: bool,
    /// `None` if the nodes themselves record all that a program does with them.
    pub observer: Option<NewObserver>,
    /// The reader of a broker's steps. Without one, the peer's kind or the first bytes decide the protocol.
    pub steps: Option<NewStepReader>,
    /// For a listener that every program must use, the placeholder of its address, such as `{url}`.
    pub required_address: Option<&'static str>,
}

/// Creates the observer for a process of a program.
pub type NewObserver = Rc<dyn Fn(&RunContext, &Host) -> Box<dyn Observer>>;

impl Listener {
    /// A port of all brokers behind a load balancer, whose frames are not observed.
    pub fn of_brokers(plan: &Plan, port: u16, framing: Framing) -> Listener {
        let nodes = (1..=plan.machines().brokers as i32).map(broker_name).collect();
        Listener { nodes, port, framing, is_balanced: true, observer: None, steps: None, required_address: None }
    }
}
