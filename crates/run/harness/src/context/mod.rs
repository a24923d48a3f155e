//! The handles and the state that the harness and the components of one run share.

mod listener;
mod processes;
pub(crate) mod request_faults;
mod shutdown;
mod state;
#[cfg(madsim)]
pub mod user_process;

use std::rc::Rc;
use std::sync::Arc;

use host::{Address, World};
use plan::Plan;
use trace::Name;

pub use self::listener::{Listener, NewObserver, Observer};
pub use self::processes::{Processes, Refusal};
use self::shutdown::ShutdownRequests;
pub use self::state::{AdminTask, RunState, SETUP_POLL_INTERVAL, SharedState, Steps};
use crate::progress::Progress;
use crate::services::user::UserServices;

/// Converts a scenario's latency to the host's type.
pub fn latency(latency: &plan::Latency) -> host::sim::Latency {
    host::sim::Latency { p50_ns: latency.p50.nanos(), p99_ns: latency.p99.nanos() }
}

/// Handles to the parts of one run. Clones share them.
#[derive(Clone)]
pub struct RunContext {
    /// The nodes, the network and the clock.
    pub world: World,
    /// The plan that is run.
    pub plan: Rc<Plan>,
    /// The listeners of all components.
    pub listeners: Rc<[Listener]>,
    /// The state that survives process restarts.
    pub state: SharedState,
    /// The channels that deliver SIGTERM.
    pub shutdowns: Rc<ShutdownRequests>,
    /// The caller's own services and checks.
    pub user_services: Rc<UserServices>,
    /// Receives the run's progress.
    pub progress: Progress,
    /// Whether the brokers are not the built-in ones, and so report only the events that an observer can derive.
    pub has_external_brokers: bool,
    /// `None` in a world that cannot run real processes.
    pub processes: Option<&'static dyn Processes>,
    /// The effects of the undisturbed run of `expect.reference`, or the reason why that has failed.
    pub reference: Option<Arc<Result<flows::reference::Effects, String>>>,
}

impl RunContext {
    /// Creates the context of a run without listeners and user services.
    pub fn new(world: World, plan: Plan) -> RunContext {
        let (listeners, shutdowns, user_services, progress, has_external_brokers) = Default::default();
        let (state, plan) = (Rc::new(RunState::new(&world, &plan)), Rc::new(plan));
        RunContext {
            world,
            plan,
            listeners,
            state,
            shutdowns,
            user_services,
            progress,
            has_external_brokers,
            processes: None,
            reference: None,
        }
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
        let Some(entry) = self.user_services.services.get(service).cloned() else { return false };
        #[cfg(madsim)]
        user_process::enter(self, bootstrap(&self.plan));
        let (state, shutdowns) = (self.state.clone(), self.shutdowns.clone());
        self.world.add_node(node, move |host| {
            // A process that does not wait for SIGTERM yet is killed by it.
            shutdowns.unregister(host.name());
            let (state, entry) = (state.clone(), entry.clone());
            Box::pin(async move {
                state.wait_for_setup(&host).await;
                entry(host).await;
            })
        });
        true
    }
}
