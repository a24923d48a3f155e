//! A run is a list of components: a cluster, its services, and any others, such as programs and stubs.
//!
//! The phases call each [`Component`] in turn, and never ask which kind it is. A cluster also implements [`Cluster`], and
//! a component that takes part in the judging has a [`Fold`].

mod cluster;
mod external;
pub mod input;
mod node_control;
mod service;

use std::rc::Rc;

use host::BoxFuture;
pub use judge::FaultPeriod;
use judge::{Context, FreshRead};
use plan::Plan;
use trace::EventId;

pub use self::cluster::Cluster;
pub use self::external::{ExternalNodeFn, ExternalNodes};
pub use self::node_control::NodeControl;
pub use self::service::{ServiceIndex, built_in_services, start_service};
use crate::conclude::{ComponentRecords, Subject, WithoutCluster};
use crate::context::{Listener, RunContext};
use crate::coverage::AbstractStates;
use crate::judge::{Fold, Judge};

/// A part of a run with its nodes. One value serves one run, and no method is called for each event.
///
/// The methods are listed in the order in which a run calls them.
pub trait Component {
    /// The component as a cluster of brokers, if it is one.
    fn as_cluster(&self) -> Option<&dyn Cluster> {
        None
    }

    /// The way in which faults reach the nodes of all components. Exactly one component has it.
    fn as_node_control(&self) -> Option<&dyn NodeControl> {
        None
    }

    /// The ports at which programs reach the component's nodes.
    fn listeners(&self, _plan: &Plan) -> Vec<Listener> {
        Vec::new()
    }

    /// Adds the guarantees that the oracles check. A cluster comes first in the list, and replaces the empty context.
    fn extend_context(&self, _run: &RunContext, _context: &mut Context) {}

    /// The component's part in the judging of events. Each fold costs one dynamic call for each event that is not routine.
    fn fold(&self, _plan: &Plan) -> Option<Box<dyn Fold>> {
        None
    }

    /// The component's abstract states, for a run that collects its coverage.
    fn abstract_states(&self, _context: &Context) -> Option<Box<dyn AbstractStates>> {
        None
    }

    /// Registers the component's nodes without starting them.
    fn add_nodes(&self, run: &RunContext);

    /// The component's turn to start.
    fn start_order(&self) -> StartOrder;

    /// Starts the component's nodes. The next component starts when the future completes.
    fn start<'a>(&'a self, run: &'a RunContext, judge: &'a Judge, cause: EventId) -> BoxFuture<'a, ()>;

    /// Completes the start, once all components have had their turn.
    fn after_start<'a>(&'a self, _run: &'a RunContext, _judge: &'a Judge, _cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(async {})
    }

    /// Whether the component has the evidence of a recovery that it needs, so that the inputs may stop early.
    fn has_recovered(&self, _plan: &Plan, _period: FaultPeriod) -> bool {
        true
    }

    /// Whether the inputs should go on beyond their planned end, for that evidence.
    fn needs_more_time(&self, _plan: &Plan, _period: FaultPeriod) -> bool {
        false
    }

    /// Notes the evidence when the wait for it ends.
    fn note_recovery(&self, _period: FaultPeriod) {}

    /// Stops the inputs of nodes that do not read `RunState::stop_producing`.
    fn stop_inputs(&self, _run: &RunContext) {}

    /// Whether settle must not end early, because a request is open.
    fn is_busy(&self) -> bool {
        false
    }

    /// Ends the requests that are still open at the end of settle.
    fn end_settle(&self, _run: &RunContext) {}

    /// Stops the nodes that must not run during the final read.
    fn stop<'a>(&'a self, _run: &'a RunContext, _judge: &'a Judge, _cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(async {})
    }

    /// Reads everything that is stored, as a new client would. Returns the reads of partitions; all others are events.
    fn final_read<'a>(
        &'a self,
        _run: &'a RunContext,
        _judge: &'a Judge,
        _cause: EventId,
    ) -> BoxFuture<'a, Vec<FreshRead>> {
        Box::pin(async { Vec::new() })
    }

    /// Adds the facts that the conclusion needs, and that are no events.
    fn record(&self, _run: &RunContext, _records: &mut ComponentRecords) {}
}

/// A component's turn to start during warm-up. Components with the same turn start in the order of the list.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum StartOrder {
    /// A server that needs no other node.
    Stub,
    /// The brokers, and the nodes that they need.
    Cluster,
    /// A built-in service or a program, in the order of the plan.
    Service(ServiceIndex),
    /// A `[[service]]`.
    Program,
    /// The node that creates the topics or queues.
    Setup,
}

/// The components of one run, in the order in which their nodes are registered. That order is part of the fingerprint.
///
/// At most one of them is a cluster, because a plan has only one.
#[derive(Clone)]
pub struct Components(Rc<[Rc<dyn Component>]>);

impl FromIterator<Rc<dyn Component>> for Components {
    fn from_iter<I: IntoIterator<Item = Rc<dyn Component>>>(components: I) -> Components {
        Components(components.into_iter().collect())
    }
}

impl Components {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &dyn Component> {
        self.0.iter().map(|component| &**component)
    }

    pub(crate) fn in_start_order(&self) -> Vec<&dyn Component> {
        let mut components: Vec<_> = self.iter().collect();
        sorted::sort_by_key(&mut components, |component| component.start_order());
        components
    }

    /// The run's cluster, if it has one.
    pub fn cluster(&self) -> Option<&dyn Cluster> {
        self.iter().find_map(Component::as_cluster)
    }

    /// The parts that the conclusion of a run needs.
    pub fn subject(&self) -> Subject<'_> {
        let cluster = self.cluster();
        Subject { cluster: cluster.map(|it| it as _), reporter: cluster.map_or(&WithoutCluster, |it| it) }
    }

    /// The abstract states of the components that have any.
    pub fn abstract_states(&self, context: &Context) -> Vec<Box<dyn AbstractStates>> {
        self.iter().filter_map(|component| component.abstract_states(context)).collect()
    }

    pub(crate) fn node_control(&self) -> &dyn NodeControl {
        self.iter().find_map(Component::as_node_control).expect("one component controls the nodes")
    }

    /// The groups of nodes that form the cluster, in start order.
    pub(crate) fn node_groups(&self, plan: &Plan) -> Vec<&'static str> {
        self.cluster().map(|cluster| cluster.node_groups(plan)).unwrap_or_default()
    }
}
