//! Gives the copies of a broker or a controller their ids, and makes them members of the cluster.

use super::{Growth, is_loopback};
use crate::formats::compose::member::Member;
use crate::formats::images::Vendor;
use crate::kafka::Role;
use crate::kafka::quorum::{BOOTSTRAP_SERVERS, ROLES, VOTERS, items};

/// `kafka-cluster-01` in Base64, which has the 16 bytes of a UUID.
const CLUSTER_ID: &str = "a2Fma2EtY2x1c3Rlci0wMQ";
/// The variables with the cluster id in Bitnami's image. All versions take the first.
const BITNAMI_CLUSTER_ID: [&str; 2] = ["KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID"];

fn is_kafka(role: Role) -> bool {
    role != Role::ZooKeeper
}

impl Growth<'_> {
    pub(super) fn extend_kafka(&mut self) -> Option<()> {
        let model = self.model;
        let is_kraft = model.settings.value(ROLES).is_some_and(|roles| !roles.is_empty());
        let first_id = self.members.iter().filter_map(Member::id).max().unwrap_or_default().checked_add(1)?;
        // Brokers without an id get one from ZooKeeper.
        if model.id().is_some() || is_kraft {
            model.id()?;
            for (name, _) in ["node.id", "broker.id"].iter().filter_map(|setting| model.variable(setting)) {
                for (copy, id) in self.copies.iter_mut().zip(u64::from(first_id)..) {
                    copy.set_variable(name, &id.to_string())?;
                }
            }
        }
        if is_kraft {
            self.share_cluster_id()?;
        }
        if model.role.stores_metadata() {
            self.extend_voters(first_id)?;
        }
        self.extend_listeners()
    }

    /// Apache's image has a fixed default, and Confluent's requires an id. Bitnami's draws one for each container.
    fn share_cluster_id(&mut self) -> Option<()> {
        let service = self.model.service();
        let is_given = |name: &&str| service.environment.get(*name).is_some_and(|it| !it.text.value.is_empty());
        match self.model.image.vendor {
            Vendor::Apache => Some(()),
            Vendor::Bitnami if BITNAMI_CLUSTER_ID.iter().any(is_given) => Some(()),
            Vendor::Bitnami if self.members.len() == 1 => self.set_own(service, BITNAMI_CLUSTER_ID[0], CLUSTER_ID),
            Vendor::Confluent => is_given(&"CLUSTER_ID").then_some(()),
            _ => None,
        }
    }

    /// Lists the copies as voters of a static quorum, all of whose voters are services.
    fn extend_voters(&mut self, first_id: u32) -> Option<()> {
        let (_, list) = self.model.variable(VOTERS).filter(|_| self.model.settings.get(BOOTSTRAP_SERVERS).is_none())?;
        let (mut voters, mut model_port) = (Vec::new(), None);
        for voter in items(list.text.resolved().ok()?) {
            let (id, address) = voter.split_once('@')?;
            let (host, port) = address.rsplit_once(':')?;
            let member = self.members.iter().find(|member| member.id().is_some() && member.id() == id.parse().ok())?;
            let service = member.service();
            let host = if is_loopback(host) && self.members.len() == 1 { &service.name } else { host };
            service.hosts.get(&host.to_lowercase())?;
            model_port = model_port.or((member.id() == self.model.id()).then_some(port));
            voters.push(format!("{id}@{host}:{port}"));
        }
        let port = model_port?;
        voters.extend(self.copies.iter().zip(u64::from(first_id)..).map(|(it, id)| format!("{id}@{}:{port}", it.name)));
        self.set_everywhere(is_kafka, VOTERS, &voters.join(","))
    }
}
