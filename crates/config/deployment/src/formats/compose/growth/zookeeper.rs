//! Makes a ZooKeeper server and its copies an ensemble, and gives the brokers all of its addresses.

use super::Growth;
use crate::formats::images::Vendor;
use crate::kafka::Role;
use crate::kafka::quorum::{ZOOKEEPER_CONNECT, items};

/// The port for clients in the official image.
const CLIENT_PORT: &str = "2181";

impl Growth<'_> {
    pub(super) fn extend_ensemble(&mut self) -> Option<()> {
        let (model, vendor) = (self.model.service(), self.model.image.vendor);
        let (id_name, list_name, separator) = match vendor {
            Vendor::Confluent => ("ZOOKEEPER_SERVER_ID", "ZOOKEEPER_SERVERS", ";"),
            Vendor::Bitnami => ("ZOO_SERVER_ID", "ZOO_SERVERS", ","),
            // Before 3.5, a server's line has no port for clients.
            Vendor::Apache if !["3.3", "3.4"].iter().any(|old| model.reference().tag.starts_with(old)) => {
                ("ZOO_MY_ID", "ZOO_SERVERS", " ")
            }
            _ => return None,
        };
        let ensemble = self.services(|role| role == Role::ZooKeeper);
        let is_secured = |name: &String| ["SSL", "TLS", "SECURE", "QUORUM"].iter().any(|word| name.contains(word));
        let is_alike = self.members.iter().all(|it| it.role != Role::ZooKeeper || it.image.vendor == vendor);
        if !is_alike || ensemble.iter().any(|service| service.environment.keys().any(is_secured)) {
            return None;
        }
        let names = ensemble.iter().map(|service| &service.name).chain(self.copies.iter().map(|copy| &copy.name));
        let server = |(name, id): (&String, usize)| match vendor {
            Vendor::Apache => format!("server.{id}={name}:2888:3888;{CLIENT_PORT}"),
            _ => format!("{name}:2888:3888"),
        };
        let servers = names.zip(1..).map(server).collect::<Vec<_>>().join(separator);
        // The images number the servers in the order of the list.
        for (service, id) in ensemble.iter().zip(1_usize..) {
            match service.environment.get(id_name) {
                Some(given) => (given.text.value.trim() == id.to_string()).then_some(())?,
                None => self.set_own(service, id_name, &id.to_string())?,
            }
            let audience = if service.environment.contains_key(list_name) { &ensemble[..] } else { &[*service] };
            self.operations.extend(self.editor.set_variable(service, list_name, &servers, audience)?);
        }
        for (copy, id) in self.copies.iter_mut().zip(ensemble.len() + 1..) {
            copy.set_variable(id_name, &id.to_string())?;
        }
        self.extend_connect_string()
    }

    fn extend_connect_string(&mut self) -> Option<()> {
        let mut lists =
            self.members.iter().filter(|it| it.role.is_broker()).map(|it| it.settings.value(ZOOKEEPER_CONNECT));
        let list = lists.next()?.filter(|first| lists.all(|other| other == Some(first)))?;
        let (addresses, chroot) = list.split_at(list.find('/').unwrap_or(list.len()));
        let ensemble = self.services(|role| role == Role::ZooKeeper);
        let mut model_port = None;
        for address in items(addresses) {
            let (host, port) = address.split_once(':').unwrap_or((address, CLIENT_PORT));
            let server = ensemble.iter().find(|service| service.hosts.contains(&host.to_lowercase()))?;
            (self.model.image.vendor != Vendor::Apache || port == CLIENT_PORT).then_some(())?;
            model_port = model_port.or((server.name == self.model.service().name).then_some(port));
        }
        let port = model_port?;
        let added: String = self.copies.iter().map(|copy| format!(",{}:{port}", copy.name)).collect();
        self.set_everywhere(Role::is_broker, ZOOKEEPER_CONNECT, &format!("{addresses}{added}{chroot}"))
    }
}
