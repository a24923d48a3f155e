//! Lists the nodes of a run: the groups of its cluster, its clients and its stubs.

use crate::Plan;

/// The nodes of a cluster that have one job, such as the brokers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodeGroup {
    /// The selector for all of them, such as `brokers`.
    pub name: &'static str,
    /// The prefix of their names, such as `broker` in `broker-1`. Groups with the same prefix share their nodes.
    pub stem: &'static str,
    /// The number of nodes.
    pub count: u32,
    /// A second selector for the group.
    pub(crate) alias: Option<&'static str>,
}

impl NodeGroup {
    pub(crate) fn brokers(plan: &Plan) -> NodeGroup {
        NodeGroup { name: "brokers", stem: "broker", count: plan.machines().brokers, alias: None }
    }

    /// The names of the nodes, which are numbered from 1.
    pub fn nodes(&self) -> Vec<String> {
        (1..=self.count).map(|id| format!("{}-{id}", self.stem)).collect()
    }
}

impl Plan {
    /// The groups of the cluster's nodes: the brokers, then any metadata nodes or store. None without a cluster.
    pub fn node_groups(&self) -> impl Iterator<Item = NodeGroup> {
        let groups = if self.has_cluster() { self.system().catalogue().node_groups } else { &[] };
        groups.iter().map(|group| group(self))
    }

    /// The names of all nodes: brokers, metadata nodes or the store, clients in the scenario's order, then stubs.
    pub fn nodes(&self) -> Vec<String> {
        // Groups that share their nodes, as KRaft's brokers and combined controllers do, follow the largest of them.
        let mut groups: Vec<NodeGroup> = self.node_groups().collect();
        groups.dedup_by_key(|group| group.stem);
        let clients = self.clients().flat_map(|(name, count)| client_nodes(name, count));
        let stubs = self.stubs.iter().map(|stub| stub.name.clone());
        groups.iter().flat_map(NodeGroup::nodes).chain(clients).chain(stubs).chain(self.server_nodes()).collect()
    }

    /// The nodes of one of [`Plan::node_groups`], of `clients`, or of a client or a stub; `None` if there is no such group.
    pub fn group(&self, name: &str) -> Option<Vec<String>> {
        if let Some(group) = self.node_groups().find(|group| group.name == name || group.alias == Some(name)) {
            return Some(group.nodes());
        }
        match name {
            // Every plan has these two groups, even without such nodes.
            "brokers" | "zookeepers" => Some(Vec::new()),
            "clients" => Some(self.clients().flat_map(|(name, count)| client_nodes(name, count)).collect()),
            crate::Server::GROUP if !self.servers.is_empty() => Some(self.server_nodes().collect()),
            _ if self.server(name).is_some() => Some(vec![name.to_owned()]),
            _ if self.stub(name).is_some() => Some(vec![name.to_owned()]),
            _ => self.clients().find(|(client, _)| *client == name).map(|(name, count)| client_nodes(name, count)),
        }
    }

    fn server_nodes(&self) -> impl Iterator<Item = String> {
        self.servers.iter().map(|server| server.name.clone())
    }

    /// The nodes of a client that start with the run, without those that faults add later.
    pub fn first_nodes(&self, client: &str) -> Vec<String> {
        let consumers = self.consumers.iter().map(|client| (&client.name, client.count));
        let nodes = self.group(client).unwrap_or_default();
        match consumers.into_iter().find(|(name, _)| *name == client) {
            Some((_, count)) => nodes.into_iter().take(count as usize).collect(),
            None => nodes,
        }
    }

    /// The number of nodes that faults may add to a consumer.
    fn added_node_count(&self, consumer: &str) -> u32 {
        let adds_member = |fault: &&crate::Fault| matches!(&fault.kind, crate::FaultKind::AddMember { consumer: crate::Selector::Group(name) } if name == consumer);
        self.faults.iter().filter(adds_member).count() as u32
    }

    /// The name and node count of each client, including nodes that faults add: producers, then consumers and
    /// processors, then services and callers.
    pub fn clients(&self) -> impl Iterator<Item = (&str, u32)> {
        let producers = self.producers.iter().map(|client| (client.name.as_str(), client.count));
        let consumers = self
            .consumers
            .iter()
            .map(|client| (client.name.as_str(), client.count + self.added_node_count(&client.name)));
        let services = self.services.iter().map(|service| (service.name.as_str(), service.count));
        let callers = self.callers.iter().map(|caller| (caller.name.as_str(), caller.count));
        producers.chain(consumers).chain(services).chain(callers)
    }
}

fn client_nodes(name: &str, count: u32) -> Vec<String> {
    (0..count).map(|index| format!("{name}-{index}")).collect()
}
