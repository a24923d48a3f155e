//! The state that the harness and the services of one run share.
//!
//! A service is a node that knows only its `Host`. Anything that must outlive its process, such as the next record's number, is kept
//! in the [`RunState`], as a real service would keep it in its database.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use host::{Address, Host, World};
use plan::Plan;
use sorted::{Map, Set};
use tokio::sync::Notify;
use trace::{EventId, Name};

use crate::component::{Components, ExternalNodeFn, Listener};
use crate::measures::Meter;
use crate::program::{self, Programs};
use crate::send_schedule::BurstProgress;
use crate::shutdown::ShutdownRequests;
use crate::user_services::UserServices;

/// The distance between a broker's ports before and after `new-address`. It avoids the port of Kafka's controllers.
const PORT_STEP: u16 = 100;

/// Handles to the parts of one run. Clones share them.
#[derive(Clone)]
pub struct RunContext {
    /// The nodes, the network and the clock.
    pub world: World,
    /// The plan that is run.
    pub plan: Rc<Plan>,
    /// The parts of the run.
    pub components: Components,
    /// The listeners of all components.
    pub listeners: Rc<[Listener]>,
    /// The state that survives process restarts.
    pub state: SharedState,
    /// The channels that deliver SIGTERM.
    pub shutdowns: Rc<ShutdownRequests>,
    /// The external programs that replace the cluster's nodes, if any do.
    pub external: Option<ExternalNodeFn>,
    /// The original broker that replaces the cluster's nodes in a simulated world, if the plan has one.
    pub original: Option<Rc<dyn program::original::Original>>,
    /// The caller's own services and checks.
    pub user_services: Rc<UserServices>,
    /// `None` unless the run is measured.
    pub meter: Option<Rc<RefCell<Meter>>>,
    /// Whether the judge collects the run's coverage.
    pub has_coverage: bool,
}

impl RunContext {
    /// Creates the context of a run that is neither measured nor collects its coverage.
    pub fn new(world: World, plan: Plan, components: Components, user_services: UserServices) -> RunContext {
        let mut state = RunState { bursts: BurstProgress::new(&world, &plan), ..RunState::default() };
        state.programs.secrets = plan.secrets();
        state.contents.schemas.replace(formats::Registry::new(&plan));
        RunContext {
            world,
            listeners: components.iter().flat_map(|component| component.listeners(&plan)).collect(),
            plan: Rc::new(plan),
            components,
            external: None,
            original: None,
            state: Rc::new(state),
            shutdowns: Rc::default(),
            user_services: Rc::new(user_services),
            meter: None,
            has_coverage: false,
        }
    }

    /// Whether the brokers are not the built-in ones, and so report only the events that an observer can derive.
    pub fn has_external_brokers(&self) -> bool {
        self.external.is_some() || self.original.is_some()
    }

    /// Sends SIGTERM to a node's process. Returns false if the process does not handle it, and must be killed instead.
    pub(crate) fn request_shutdown(&self, node: Name, cause: EventId) -> bool {
        program::terminate(self, node, cause) || self.shutdowns.request(node, cause)
    }

    /// Waits until the processes of these nodes have ended, but no longer than the timeout.
    pub async fn wait_until_down(&self, nodes: &[Name], timeout_ns: u64) {
        const POLL_INTERVAL_NS: u64 = 50_000_000;
        let deadline = self.world.now_ns() + timeout_ns;
        while self.world.now_ns() < deadline && nodes.iter().any(|node| self.world.is_up(*node)) {
            self.world.sleep(POLL_INTERVAL_NS).await;
        }
    }

    /// Registers `node` with the user's code for `service`, and returns false if there is none. The code starts when the topics
    /// exist, as built-in services do. `bootstrap` returns the addresses that its clients connect to.
    #[cfg_attr(not(madsim), expect(unused_variables))]
    pub fn add_user_service(&self, service: &str, node: Name, bootstrap: fn(&Plan) -> Vec<Address>) -> bool {
        let Some(entry) = self.user_services.entry_point(service) else { return false };
        #[cfg(madsim)]
        crate::user_process::enter(self, bootstrap(&self.plan));
        let (state, shutdowns) = (self.state.clone(), self.shutdowns.clone());
        self.world.add_node(node, move |host| {
            // A process that does not wait for SIGTERM yet is killed by it.
            shutdowns.unregister(host.name());
            let (state, entry) = (state.clone(), entry.clone());
            Box::pin(async move {
                while state.topics_ready.get().is_none() {
                    host.sleep(Duration::from_millis(50)).await;
                }
                entry(host).await;
            })
        });
        true
    }
}

/// A handle to the [`RunState`].
pub type SharedState = Rc<RunState>;

/// State that the services and the harness share, and that survives process restarts.
#[derive(Default)]
pub struct RunState {
    /// Set once the topics or queues exist. Services wait for it.
    pub topics_ready: Cell<Option<EventId>>,
    /// The last error of creating the topics or queues, cleared on success.
    pub setup_error: RefCell<Option<String>>,
    /// Whether producers should stop.
    pub stop_producing: Cell<bool>,
    /// The active faults that refuse or repeat requests.
    pub request_faults: crate::faults::RequestFaults,
    /// The time at which `stop_producing` was set, in nanoseconds.
    pub(crate) producers_stopped_at: Cell<Option<u64>>,
    /// The changes to the planned length of settle.
    pub settle: crate::recovery::settle::SettleState,
    /// Whether the services have been stopped for the final read, and must not be restarted.
    pub services_stopped: Cell<bool>,
    /// The next record number of each producing node.
    next_numbers: RefCell<Map<Name, Rc<Cell<u64>>>>,
    /// The records that each node has sent in bursts.
    pub bursts: BurstProgress,
    /// The processing time per record of the consumers that a `slow-consumer` fault acts on.
    pub(crate) processing_times: RefCell<Map<Name, Duration>>,
    /// The nodes whose process exited on a fatal error, for the supervisor to restart.
    pub(crate) failed_nodes: RefCell<Vec<Name>>,
    /// Notified when a node is added to `failed_nodes`.
    pub(crate) node_failed: Notify,
    /// The number of times each broker has changed its address.
    pub(crate) address_changes: RefCell<Map<Name, u16>>,
    /// The operators' tasks, by the fault's index in the plan.
    pub admin_tasks: RefCell<Map<usize, Rc<AdminTask>>>,
    /// The topics that faults have created, or the queues that their owners have declared.
    pub created_topics: RefCell<Set<String>>,
    /// The records on which consumers have failed, and their copies.
    pub(crate) failing_records: crate::failing::FailingRecords,
    /// The number of refused requests, by stub, fact and status.
    pub(crate) refused_requests: RefCell<Map<(Name, Name, u16), u64>>,
    /// The keys and values that flows compare.
    pub contents: flows::Contents,
    /// The requests of the callers.
    pub(crate) callers: crate::caller::Callers,
    /// The state of the programs and their output.
    pub(crate) programs: Programs,
}

impl RunState {
    /// The current address of a broker whose first port was `port`.
    pub fn address_at(&self, broker: Name, port: u16) -> Address {
        let moves = self.address_changes.borrow().get(&broker).copied().unwrap_or(0);
        Address::new(broker, port + PORT_STEP * moves)
    }

    /// Whether this is the current or an earlier address of a broker whose first port was `port`.
    pub(crate) fn has_had_address(&self, address: Address, port: u16) -> bool {
        (port..=self.address_at(address.host, port).port).step_by(PORT_STEP.into()).any(|port| port == address.port)
    }

    /// Whether the topic has been created, by the setup node or by a fault.
    pub fn has_topic(&self, plan: &plan::Plan, topic: &str) -> bool {
        self.topics_ready.get().is_some()
            && (!plan.is_created_by_a_fault(topic) || self.created_topics.borrow().contains(topic))
    }

    /// Reports that a process exits on a fatal error. The supervisor may restart it.
    pub fn report_failure(&self, host: &Host) {
        self.failed_nodes.borrow_mut().push(host.name());
        self.node_failed.notify_one();
    }

    /// The counter that holds the node's next record number.
    #[inline]
    pub fn next_number(&self, host: &Host) -> Rc<Cell<u64>> {
        self.next_numbers.borrow_mut().entry(host.name()).or_default().clone()
    }

    /// The largest number of records that one node has created.
    pub(crate) fn most_records_of_a_node(&self) -> u64 {
        self.next_numbers.borrow().values().map(|next| next.get()).max().unwrap_or(0)
    }

    /// Returns the node's next record number and increments it.
    #[inline]
    pub fn take_number(&self, host: &Host) -> u64 {
        let next = self.next_number(host);
        next.replace(next.get() + 1)
    }

    /// Sleeps for the processing time of one record.
    pub async fn simulate_processing(&self, host: &Host, configured: Duration) {
        let time = self.time_per_record(host, configured);
        if !time.is_zero() {
            host.sleep(time).await;
        }
    }

    /// The current processing time per record: `configured`, unless a fault overrides it.
    #[inline]
    pub fn time_per_record(&self, host: &Host, configured: Duration) -> Duration {
        self.processing_times.borrow().get(&host.name()).copied().unwrap_or(configured)
    }
}

/// The progress of an admin operation that a fault requested.
#[derive(Default)]
pub struct AdminTask {
    /// The fault's `FaultBegan` event.
    pub cause: Cell<EventId>,
    /// Whether the cluster has carried out the operation.
    pub succeeded: Cell<bool>,
    /// Set when the fault ends. Failed requests are then no longer retried, except for topic creation.
    pub expired: Cell<bool>,
    /// The error of the last failed attempt.
    pub last_error: RefCell<Option<String>>,
    /// Notified when the operator has nothing left to do.
    pub done: Notify,
}

impl AdminTask {
    /// Waits until the operator has finished.
    pub async fn wait_until_done(&self) {
        self.done.notified().await;
    }
}
