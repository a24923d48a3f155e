//! Decides which settings can be passed to the original Kafka.

use plan::Problem;

use super::properties::harmless::is_zookeeper_setting;
use crate::read::original::settings::refuse_controlled;

/// The settings that make the nodes a cluster on the simulated network and disks.
const CONTROLLED: &str = "
    broker.id node.id cluster.id broker.rack process.roles host.name port listeners advertised.*
    listener.security.protocol.map inter.broker.listener.name security.inter.broker.protocol controller.listener.names
    control.plane.listener.name early.start.listeners controller.quorum.voters controller.quorum.bootstrap.servers
    zookeeper.connect zookeeper.ssl.* zookeeper.set.acl zookeeper.clientCnxnSocket zookeeper.metadata.migration.enable
    log.dir log.dirs metadata.log.dir";

/// Checks the name of a setting of the brokers.
pub(super) fn check_setting(name: &str) -> Result<(), Problem> {
    refuse_controlled(CONTROLLED, name)?;
    if is_zookeeper_setting(name) {
        let help = "leave it out: only the brokers and controllers get settings that are not simulated";
        return Err(Problem::with_help(format!("`{name}` is no setting of Kafka's brokers"), help));
    }
    Ok(())
}
