//! Derives the static settings that a broker's properties file would contain, for DescribeConfigs.

use std::collections::BTreeMap;

use host::{Address, Host};

use super::{BrokerConfig, Settings};
use crate::partitions::directories::paths;

/// The configured settings, plus those derived from the broker's id, address, log directories and roles.
pub fn configured(config: &BrokerConfig, settings: &Settings, host: &Host) -> BTreeMap<String, String> {
    let list = |addresses: &mut dyn Iterator<Item = String>| addresses.collect::<Vec<_>>().join(",");
    let directories = paths(&config.data, settings.log_dirs.len());
    let mut derived = vec![
        ("broker.id", config.id.to_string()),
        ("node.id", config.id.to_string()),
        ("listeners", format!("PLAINTEXT://{}", config.advertised)),
        ("log.dirs", list(&mut directories.iter().map(|path| host.disk().location(path)))),
    ];
    if config.controllers.is_empty() {
        derived.push(("zookeeper.connect", list(&mut config.zookeeper.iter().map(Address::to_string))));
    } else {
        let voter = |(id, address): (&i32, &Address)| format!("{id}@{address}");
        let roles = if config.controllers.contains_key(&config.id) { "broker,controller" } else { "broker" };
        derived.extend([
            ("process.roles", roles.to_owned()),
            ("controller.listener.names", "CONTROLLER".to_owned()),
            ("controller.quorum.voters", list(&mut config.controllers.iter().map(voter))),
            ("listener.security.protocol.map", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT".to_owned()),
        ]);
    }
    let derived = derived.into_iter().map(|(name, value)| (name.to_owned(), value));
    config.settings.clone().into_iter().chain(derived).collect()
}
