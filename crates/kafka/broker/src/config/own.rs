//! What a broker's own file would say of the broker itself: clients may ask for it.

use std::collections::BTreeMap;

use host::{Address, Host};

use super::{BrokerConfig, Settings};
use crate::partitions::directories::paths;

/// The settings that were configured, and those that follow from which broker it is and where it runs.
pub fn configured(config: &BrokerConfig, settings: &Settings, host: &Host) -> BTreeMap<String, String> {
    let list = |addresses: &mut dyn Iterator<Item = String>| addresses.collect::<Vec<_>>().join(",");
    let directories = paths(&config.data, settings.log_dirs.len());
    let mut own = vec![
        ("broker.id", config.id.to_string()),
        ("node.id", config.id.to_string()),
        ("listeners", format!("PLAINTEXT://{}", config.advertised)),
        ("log.dirs", list(&mut directories.iter().map(|path| host.disk().location(path)))),
    ];
    if config.controllers.is_empty() {
        own.push(("zookeeper.connect", list(&mut config.zookeeper.iter().map(Address::to_string))));
    } else {
        let voter = |(id, address): (&i32, &Address)| format!("{id}@{address}");
        let roles = if config.controllers.contains_key(&config.id) { "broker,controller" } else { "broker" };
        own.extend([
            ("process.roles", roles.to_owned()),
            ("controller.listener.names", "CONTROLLER".to_owned()),
            ("controller.quorum.voters", list(&mut config.controllers.iter().map(voter))),
            ("listener.security.protocol.map", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT".to_owned()),
        ]);
    }
    let own = own.into_iter().map(|(name, value)| (name.to_owned(), value));
    config.settings.clone().into_iter().chain(own).collect()
}
