//! Runs a plan with a real broker's processes in place of the simulated nodes.

use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use harness::component::ExternalNodeFn;
use host::real::{ExternalFaults, RealWorld};
use host::sim::Keep;
use host::{Address, Host, LocalBoxFuture};
use sim::{Outcome, RunRequest};
use trace::{EventId, Name};

use crate::brokers::system_of;
use crate::error::ConfirmError;
use crate::installation::Installation;
use crate::machines::Machines;
use crate::machines::network::Network;
use crate::plan::RealPlan;

/// How often a process is checked for having exited.
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long a restart waits for a shutdown that was complete in the simulation.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(60);

/// A real broker's processes, ready for one run. They are killed when this is dropped.
pub struct Cluster {
    real: RealPlan,
    data: std::path::PathBuf,
    machines: Arc<Machines>,
    network: Network,
}

impl Cluster {
    /// Starts the processes with all files below `data`, and waits until they serve. `progress` gets a line at each step, and every few seconds.
    ///
    /// # Errors
    /// If a process does not start.
    pub fn start(
        real: &RealPlan,
        installation: &Installation,
        data: &Path,
        progress: &dyn Fn(&str),
    ) -> Result<Cluster, ConfirmError> {
        let data = data.canonicalize()?;
        let (machines, network) = installation.release().start(real, &data, progress)?;
        Ok(Cluster { real: real.clone(), data, machines: Arc::new(machines), network })
    }

    /// Runs the plan in real time.
    ///
    /// # Errors
    /// If the run fails with an error.
    pub fn run(self, request: RunRequest) -> Result<Outcome, ConfirmError> {
        let Cluster { real, data, machines, network } = self;
        let plan = real.plan.clone();
        let external: sim::NewExternalNodes = Box::new(move |world| {
            system_of(&real.plan).start_observer(world, &machines, &real);
            let targets = Rc::new(FaultTargets { real, machines, network });
            world.attach(targets.clone());
            machine_runner(world.clone(), targets)
        });
        let world = sim::World::Real { data, external: Some(external) };
        let outcome = sim::run(&plan, RunRequest { world, ..request });
        Ok(outcome?)
    }
}

/// The machines and their network, to which faults are applied.
struct FaultTargets {
    real: RealPlan,
    machines: Arc<Machines>,
    network: Network,
}

impl ExternalFaults for FaultTargets {
    fn set_paused(&self, node: Name, paused: bool) {
        self.machines.signal(node.as_str(), if paused { "STOP" } else { "CONT" });
    }

    fn cut(&self, fault: EventId, links: &[(Name, Name)]) {
        self.network.cut(fault, links);
    }

    fn heal(&self, fault: EventId) {
        self.network.heal(fault);
    }

    fn hits(&self, fault: EventId) -> u64 {
        self.network.hits(fault)
    }

    fn power_loss(&self, node: Name, keep: Keep) {
        self.network.disconnect(node);
        self.machines.kill(node.as_str());
        let disk = self.machines.disk(node.as_str());
        let result = match keep {
            Keep::All => disk.keep_unsynced(),
            // The simulation's random choice applies to other files. Keeping nothing is one of its possible outcomes.
            Keep::None | Keep::Random => disk.drop_unsynced(),
        };
        result.unwrap_or_else(|error| panic!("cannot imitate the power loss of {node}: {error}"));
    }

    fn replace_disk(&self, node: Name) {
        let plan = &self.real.plan;
        let result = self.machines.disk(node.as_str()).replace(|path| system_of(plan).preserve_on_new_disk(plan, path));
        result.unwrap_or_else(|error| panic!("cannot empty the disk of {node}: {error}"));
    }
}

/// Builds the task that replaces a simulated broker, controller or ZooKeeper server, and keeps its process running
/// while the node is up. A broker that exits by itself, as Kafka does when it finds the registration of its previous
/// session, is restarted after the cluster's `restart` delay.
fn machine_runner(world: RealWorld, targets: Rc<FaultTargets>) -> ExternalNodeFn {
    Rc::new(move |host, stop| {
        let finishes_shutdown = targets.real.clean_exits.contains(&(host.name(), host.incarnation()));
        let guard = ProcessGuard { targets: targets.clone(), name: host.name(), finishes_shutdown };
        Box::pin(supervise(host, stop, world.clone(), guard))
    })
}

async fn supervise(host: Host, mut stop: LocalBoxFuture<EventId>, world: RealWorld, guard: ProcessGuard) {
    let (name, FaultTargets { real, machines, network }) = (guard.name, &*guard.targets);
    let wait_for_exit = async || {
        while !machines.has_ended(name.as_str()) {
            host.sleep(EXIT_POLL_INTERVAL).await;
        }
    };
    if machines.is_terminating(name.as_str()) && host.timeout(SHUTDOWN_TIMEOUT, wait_for_exit()).await.is_err() {
        machines.kill(name.as_str());
    }
    network.reconnect(name);
    // ActiveMQ's store is a folder, and has no process.
    let Some(socket) = machines.socket(name.as_str()) else { return std::future::pending().await };
    world.listen_external(Address::new(name, socket.port()), socket);
    loop {
        // Does nothing on the node's first start, because `Cluster::start` has already started the process.
        machines.start(name.as_str()).unwrap_or_else(|error| panic!("{error}"));
        tokio::select! {
            biased;
            () = wait_for_exit() => {}
            _ = &mut stop => {
                machines.terminate(name.as_str());
                return wait_for_exit().await;
            }
        }
        if trace::broker_id(name).is_none() {
            return;
        }
        let Some(after) = real.plan.machines().restart else { return };
        host.sleep(Duration::from_nanos(after.nanos())).await;
    }
}

/// Kills a node's process when the node's task is dropped.
struct ProcessGuard {
    targets: Rc<FaultTargets>,
    name: Name,
    /// Whether this incarnation completed its shutdown in the simulation. A real broker needs longer for that, and killing it when the fault's
    /// `down` is over would turn the shutdown into a crash.
    finishes_shutdown: bool,
}

impl Drop for ProcessGuard {
    fn drop(&mut self) {
        let (name, machines) = (self.name.as_str(), &self.targets.machines);
        if !(self.finishes_shutdown && machines.is_terminating(name)) {
            machines.kill(name);
        }
    }
}
