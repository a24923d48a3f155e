//! Starts the real cluster before the run's clock starts.

use std::path::Path;
use std::sync::Arc;

use super::launcher::Launcher;
use super::observer::read_status;
use super::release::RabbitMq;
use crate::error::ConfirmError;
use crate::machines::Machines;
use crate::machines::network::Network;
use crate::plan::RealPlan;
use crate::startup::Startup;

/// Starts all nodes, and waits until they have formed one cluster.
///
/// # Errors
/// If a process ends, or a step takes too long.
pub fn start(
    real: &RealPlan,
    release: &RabbitMq,
    data: &Path,
    progress: &dyn Fn(&str),
) -> Result<(Machines, Network), ConfirmError> {
    let brokers = real.plan.group("brokers").unwrap_or_default();
    let network = Network::new(&brokers)?;
    let launcher = Launcher::new(release.clone(), &real.plan, data, &network)?;
    let machines = Machines::new(Arc::new(launcher), data, real.fsync_shim.clone(), &network);
    let startup = Startup::new(&machines, real, &release.version, progress);
    brokers.iter().try_for_each(|name| machines.start(name))?;
    startup.wait_for_running("starting", &brokers, |name| read_status(&machines, name).is_some())?;
    startup.wait_for_running("clustering", &brokers, |name| {
        read_status(&machines, name).is_some_and(|it| it.nodes == brokers.len())
    })?;
    startup.finish(&brokers)?;
    Ok((machines, network))
}
