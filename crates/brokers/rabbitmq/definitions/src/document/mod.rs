//! Defines the content of a definitions file.

mod read;
mod write;

use std::fmt;

use amq_protocol_types::FieldTable;
use serde_json::Value;

pub use self::read::is_valid_name;
use crate::{Kind, Policy, PolicyKind, Selection, Target, text};

/// The key under which [`Definitions::to_json`] keeps [`Definitions::skipped`]. RabbitMQ ignores unknown keys.
const SKIPPED: &str = "odradek_skipped";
/// The keys of a user's entry that hold a secret.
const SECRETS: [&str; 2] = ["password", "password_hash"];

/// The entities of a file that RabbitMQ exports and imports. `Debug` shows only their numbers.
#[derive(Clone, PartialEq, Default)]
pub struct Definitions {
    /// The virtual hosts.
    pub vhosts: Vec<VirtualHostEntry>,
    /// The entries of `users`, each with a `name`.
    pub users: Vec<Value>,
    /// The entries of `permissions`, each with a `user` and a `vhost`.
    pub permissions: Vec<Value>,
    /// The regular policies.
    pub policies: Vec<Policy>,
    /// The operator policies, which a file has among its `parameters`.
    pub operator_policies: Vec<Policy>,
    /// The exchanges, without the predeclared ones.
    pub exchanges: Vec<ExchangeEntry>,
    /// The classic and quorum queues.
    pub queues: Vec<QueueEntry>,
    /// The bindings.
    pub bindings: Vec<BindingEntry>,
    /// One sentence for each part of the file that was left out.
    pub skipped: Vec<String>,
}

/// An entry of `vhosts`.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct VirtualHostEntry {
    /// The name.
    pub name: String,
    /// The type of a queue that is declared without `x-queue-type`.
    pub default_queue_type: Option<Kind>,
}

/// An entry of `exchanges`. Displays as in RabbitMQ's error texts.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct ExchangeEntry {
    /// The virtual host.
    pub vhost: String,
    /// The name.
    pub name: String,
    /// The name of the type, such as `topic`.
    pub exchange_type: String,
    /// The declared flag.
    pub durable: bool,
    /// Whether the exchange is deleted with its last binding.
    pub auto_delete: bool,
    /// Whether clients are forbidden to publish to the exchange.
    pub internal: bool,
    /// The arguments.
    pub arguments: FieldTable,
}

/// An entry of `queues`. Displays as in RabbitMQ's error texts.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct QueueEntry {
    /// The virtual host.
    pub vhost: String,
    /// The name.
    pub name: String,
    /// Whether the queue survives a restart.
    pub durable: bool,
    /// Whether the queue is deleted with its last consumer.
    pub auto_delete: bool,
    /// The arguments. An import takes the type from these, and not from the entry's `type`.
    pub arguments: FieldTable,
}

/// An entry of `bindings`. Displays with both ends.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct BindingEntry {
    /// The virtual host.
    pub vhost: String,
    /// The exchange whose messages are routed.
    pub source: String,
    /// The queue or exchange that gets them.
    pub destination: String,
    /// Whether the destination is an exchange.
    pub to_exchange: bool,
    /// The binding key.
    pub routing_key: String,
    /// The arguments.
    pub arguments: FieldTable,
}

impl VirtualHostEntry {
    /// A virtual host without a default queue type.
    pub fn new(name: &str) -> VirtualHostEntry {
        VirtualHostEntry { name: name.into(), default_queue_type: None }
    }
}

impl Definitions {
    /// The policies of one kind.
    pub fn policies(&self, kind: PolicyKind) -> &[Policy] {
        if kind == PolicyKind::Regular { &self.policies } else { &self.operator_policies }
    }

    /// The policies of one kind, to change.
    pub fn policies_mut(&mut self, kind: PolicyKind) -> &mut Vec<Policy> {
        if kind == PolicyKind::Regular { &mut self.policies } else { &mut self.operator_policies }
    }

    /// Returns the listed virtual host with this name.
    pub fn vhost(&self, name: &str) -> Option<&VirtualHostEntry> {
        self.vhosts.iter().find(|vhost| vhost.name == name)
    }

    /// Returns the policies that apply to a queue or an exchange, which need not be in the file.
    pub fn select(&self, vhost: &str, name: &str, target: Target) -> Selection<'_> {
        let of_vhost = |kind| self.policies(kind).iter().filter(move |policy| policy.vhost == vhost);
        Selection::new(&mut of_vhost(PolicyKind::Regular), &mut of_vhost(PolicyKind::Operator), name, target)
    }

    /// The type that an import gives a queue, on a broker whose own default is classic.
    pub fn kind_of(&self, queue: &QueueEntry) -> Kind {
        let default = || self.vhost(&queue.vhost)?.default_queue_type.filter(|_| queue.durable && !queue.auto_delete);
        let given = queue.arguments.inner().get("x-queue-type").and_then(text).and_then(Kind::parse);
        given.or_else(default).unwrap_or_default()
    }

    /// One sentence for each part that RabbitMQ applies and the built-in broker does not.
    pub fn warnings(&self) -> Vec<String> {
        let of_policies = self.policies.iter().chain(&self.operator_policies).flat_map(Policy::warnings);
        self.skipped.iter().cloned().chain(of_policies).collect()
    }

    /// Gives a virtual host another name, in all entries.
    pub fn rename_vhost(&mut self, from: &str, to: &str) {
        let names = (self.vhosts.iter_mut().map(|it| &mut it.name))
            .chain(self.policies.iter_mut().chain(&mut self.operator_policies).map(|it| &mut it.vhost))
            .chain(self.exchanges.iter_mut().map(|it| &mut it.vhost))
            .chain(self.queues.iter_mut().map(|it| &mut it.vhost))
            .chain(self.bindings.iter_mut().map(|it| &mut it.vhost));
        names.filter(|name| *name == from).for_each(|name| *name = to.into());
        self.permissions.iter_mut().filter(|it| it["vhost"] == from).for_each(|it| it["vhost"] = to.into());
    }
}

impl fmt::Debug for Definitions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (vhosts, users, queues) = (self.vhosts.len(), self.users.len(), self.queues.len());
        let policies = self.policies.len() + self.operator_policies.len();
        write!(f, "Definitions({vhosts} vhosts, {users} users, {policies} policies, {queues} queues)")
    }
}

impl fmt::Display for ExchangeEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "exchange '{}' in vhost '{}'", self.name, self.vhost)
    }
}

impl fmt::Display for QueueEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "queue '{}' in vhost '{}'", self.name, self.vhost)
    }
}

impl fmt::Display for BindingEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "binding from '{}' to '{}' in vhost '{}'", self.source, self.destination, self.vhost)
    }
}
