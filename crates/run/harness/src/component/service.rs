//! Makes a component of each producer and consumer that is not a program.

use std::rc::Rc;

use host::BoxFuture;
use plan::Plan;
use trace::{EventId, Name};

use super::{Component, StartOrder};
use crate::context::RunContext;
use crate::judge::Judge;
use crate::topology::nodes_of;

/// Identifies a service in its plan. Producers are ordered before consumers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ServiceIndex {
    /// An index in `Plan::producers`.
    Producer(usize),
    /// An index in `Plan::consumers`.
    Consumer(usize),
}

impl ServiceIndex {
    /// All producers and consumers of the plan, in order.
    pub fn all(plan: &Plan) -> impl Iterator<Item = ServiceIndex> {
        let producers = (0..plan.producers.len()).map(ServiceIndex::Producer);
        producers.chain((0..plan.consumers.len()).map(ServiceIndex::Consumer))
    }

    /// The service's name.
    pub fn name(self, plan: &Plan) -> &str {
        match self {
            ServiceIndex::Producer(index) => &plan.producers[index].name,
            ServiceIndex::Consumer(index) => &plan.consumers[index].name,
        }
    }
}

/// Registers one node of a service, given the node's name and its number from 0.
type AddNode = dyn Fn(&RunContext, ServiceIndex, Name, u32);

struct BuiltInService {
    index: ServiceIndex,
    add_node: Rc<AddNode>,
}

/// The components of the plan's built-in services. `add_node` registers one node, with the client of the cluster's broker.
pub fn built_in_services(plan: &Plan, add_node: Rc<AddNode>) -> Vec<Rc<dyn Component>> {
    let built_in = ServiceIndex::all(plan).filter(|index| plan.program(index.name(plan)).is_none());
    built_in.map(|index| Rc::new(BuiltInService { index, add_node: add_node.clone() }) as _).collect()
}

impl Component for BuiltInService {
    fn add_nodes(&self, run: &RunContext) {
        for (node, instance) in nodes_of(&run.plan, self.index.name(&run.plan)).into_iter().zip(0..) {
            (self.add_node)(run, self.index, node, instance);
        }
    }

    fn start_order(&self) -> StartOrder {
        StartOrder::Service(self.index)
    }

    fn start<'a>(&'a self, run: &'a RunContext, _: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(async move { start_service(run, self.index.name(&run.plan), cause) })
    }
}

/// Starts a service's nodes, except those that a fault adds later.
pub fn start_service(RunContext { world, plan, .. }: &RunContext, service: &str, cause: EventId) {
    for node in plan.first_nodes(service) {
        world.start(&node, cause);
    }
}
