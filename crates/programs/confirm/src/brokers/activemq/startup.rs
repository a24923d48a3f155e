//! Starts the real brokers before the run's clock starts.

use std::path::Path;
use std::sync::Arc;

use host::real::RealWorld;
use trace::Name;

use super::launcher::{Launcher, START_FILE};
use super::observer::read_status;
use super::release::ActiveMq;
use crate::error::ConfirmError;
use crate::machines::network::Network;
use crate::machines::{Machines, write_new};
use crate::plan::RealPlan;
use crate::startup::Startup;

/// Starts all brokers, and waits until the first is the primary. The others wait for [`release_standby`].
///
/// # Errors
/// If a process ends, or a step takes too long.
pub fn start(
    real: &RealPlan,
    release: &ActiveMq,
    data: &Path,
    progress: &dyn Fn(&str),
) -> Result<(Machines, Network), ConfirmError> {
    let brokers = real.plan.group("brokers").unwrap_or_default();
    let network = Network::new(&brokers)?;
    let launcher = Launcher::new(release.clone(), &real.plan, data, &network.hosts())?;
    let compile = launcher.compile_command();
    let machines = Machines::new(Arc::new(launcher), data, None, &network);
    let (startup, first) = (Startup::new(&machines, real, &release.version, progress), &brokers[0]);
    machines.spawn(first, compile)?;
    startup.wait("compiling the launcher on", &brokers[..1], |name| Ok(machines.has_ended(name)))?;
    if !machines.has_succeeded(first) {
        return Err(machines.not_started(first));
    }
    write_new(&machines.folder(first).join(START_FILE), "")?;
    brokers.iter().try_for_each(|name| machines.start(name))?;
    startup.wait_for_running("starting", &brokers, |name| {
        read_status(&machines, name).is_some_and(|status| status.is_primary() || name != first)
    })?;
    startup.finish(&brokers)?;
    Ok((machines, network))
}

/// Lets a standby make its first try for the lock at the time `at` of the run, as it did in the simulation. The times of all later
/// tries follow from the first, and decide the length of a failover. The start of the standby's node would be seconds too late,
/// because it waits for the first responses of a new JVM.
pub async fn release_standby(world: RealWorld, machines: Arc<Machines>, standby: Name, at: u64) {
    world.sleep_until(at).await;
    let result = write_new(&machines.folder(standby.as_str()).join(START_FILE), "");
    result.unwrap_or_else(|error| panic!("cannot write to the folder of {standby}: {error}"));
}
