//! Applies commands to the metadata of all virtual hosts.

use std::collections::BTreeMap;
use std::rc::Rc;

use amqp::v091::{Exception, ReplyCode};

use crate::PolicyKind::{Operator, Regular};
use crate::accounts::StoredAccounts;
use crate::{Applied, Change, Command, DEFAULT_VHOST, DeleteReason, Outcome, Queue, QueueId, VirtualHost};

/// One node's copy of the cluster's metadata.
#[derive(Clone, PartialEq, Debug)]
pub struct Metadata {
    pub(crate) vhosts: BTreeMap<String, VirtualHost>,
    pub(crate) queues: BTreeMap<QueueId, Rc<Queue>>,
    pub(crate) accounts: StoredAccounts,
}

impl Default for Metadata {
    fn default() -> Metadata {
        Metadata::new()
    }
}

impl Metadata {
    /// Returns the state before the first command: the virtual host `/` with its predeclared exchanges.
    pub fn new() -> Metadata {
        let vhosts = [(DEFAULT_VHOST.to_owned(), VirtualHost::new(DEFAULT_VHOST))].into();
        Metadata { vhosts, queues: BTreeMap::new(), accounts: StoredAccounts::default() }
    }

    /// Returns the virtual host with this name.
    pub fn vhost(&self, name: &str) -> Option<&VirtualHost> {
        self.vhosts.get(name)
    }

    /// All virtual hosts, ordered by name.
    pub fn vhosts(&self) -> impl Iterator<Item = &VirtualHost> {
        self.vhosts.values()
    }

    /// Returns the queue with this id.
    pub fn queue(&self, id: QueueId) -> Option<&Rc<Queue>> {
        self.queues.get(&id)
    }

    /// The queues of all virtual hosts, ordered by id.
    pub fn queues(&self) -> impl Iterator<Item = &Rc<Queue>> {
        self.queues.values()
    }

    /// Returns the command's result if it would fail or change nothing, and `None` if it must be replicated.
    ///
    /// A node in a minority can thus respond to a repeated declaration. Removals are always replicated, because the
    /// local copy may not have the entity yet.
    pub fn try_locally(&self, command: &Command) -> Option<Result<Outcome, Exception>> {
        let is_known = match command {
            Command::AddVirtualHost(name) => Ok(self.vhosts.contains_key(name)),
            Command::DeclareExchange(exchange) => self.vhost(&exchange.vhost)?.check_exchange(exchange),
            Command::DeclareQueue(queue) => {
                return Some(Ok(Outcome::QueueExists(self.vhost(&queue.vhost)?.queue(&queue.name)?.clone())));
            }
            Command::Bind(binding) => Ok(self.vhost(&binding.vhost)?.has_binding(binding)),
            _ => Ok(false),
        };
        is_known.map(|is_known| is_known.then_some(Outcome::Done)).transpose()
    }

    /// Applies the command of the log entry at `index`. Indexes must increase from call to call.
    pub fn apply(&mut self, index: u64, command: Command) -> Applied {
        let mut changes = Vec::new();
        let result = self.execute(index, command, &mut changes);
        Applied { result, changes }
    }

    fn execute(&mut self, index: u64, command: Command, changes: &mut Vec<Change>) -> Result<Outcome, Exception> {
        match command {
            Command::AddVirtualHost(name) => self.add_vhost(name, changes),
            Command::DeleteVirtualHost(name) => self.delete_vhost(&name, changes),
            Command::SetUser(user) => drop(self.accounts.users.insert(user.name.clone(), Some(user))),
            Command::DeleteUser(name) => {
                self.accounts.delete_user(name);
                changes.push(Change::AccessRevoked);
            }
            Command::SetPermission(permission) => {
                self.vhost_mut(&permission.vhost)?;
                self.accounts.replace_permission(permission.vhost.clone(), permission.user.clone(), Some(permission));
            }
            Command::ClearPermission { user, vhost } => {
                self.vhost_mut(&vhost)?;
                self.accounts.replace_permission(vhost, user, None);
            }
            Command::DeclareExchange(exchange) => {
                self.vhost_mut(&exchange.vhost)?.declare_exchange(exchange, changes)?
            }
            Command::DeleteExchange { vhost, name, if_unused } => {
                self.vhost_mut(&vhost)?.delete_exchange(&name, if_unused, changes)?;
            }
            Command::DeclareQueue(queue) => return self.declare_queue(Queue { id: index, ..queue }, changes),
            Command::DeleteQueue { id, reason } => self.delete_queue(id, reason, changes),
            Command::DeleteTransientQueues { node, except_incarnation } => {
                let transient = self.queues().filter(|queue| queue.is_transient() && queue.home() == node);
                let ended = transient.filter(|queue| Some(queue.incarnation) != except_incarnation);
                for id in ended.map(|queue| queue.id).collect::<Vec<_>>() {
                    self.delete_queue(id, DeleteReason::NodeDown, changes);
                }
            }
            Command::Bind(binding) => self.vhost_mut(&binding.vhost)?.bind(binding, changes)?,
            Command::Unbind(binding) => self.vhost_mut(&binding.vhost)?.unbind(&binding, changes)?,
            Command::SetPolicy(policy) => self.vhost_mut(&policy.vhost)?.set_policy(Regular, policy, changes),
            Command::SetOperatorPolicy(policy) => self.vhost_mut(&policy.vhost)?.set_policy(Operator, policy, changes),
            Command::ClearPolicy { vhost, name } => self.vhost_mut(&vhost)?.clear_policy(Regular, &name, changes),
            Command::ClearOperatorPolicy { vhost, name } => {
                self.vhost_mut(&vhost)?.clear_policy(Operator, &name, changes);
            }
            Command::SetDefaultQueueKind { vhost, kind } => self.vhost_mut(&vhost)?.default_queue_kind = kind,
        }
        Ok(Outcome::Done)
    }

    fn vhost_mut(&mut self, name: &str) -> Result<&mut VirtualHost, Exception> {
        let not_found = || Exception::new(ReplyCode::NotAllowed, format!("vhost {name} not found"));
        self.vhosts.get_mut(name).ok_or_else(not_found)
    }

    fn add_vhost(&mut self, name: String, changes: &mut Vec<Change>) {
        self.vhosts.entry(name).or_insert_with_key(|name| {
            let vhost = VirtualHost::new(name);
            changes.extend(vhost.exchanges().cloned().map(Change::ExchangeAdded));
            vhost
        });
    }

    fn delete_vhost(&mut self, name: &str, changes: &mut Vec<Change>) {
        for id in self.queues().filter(|queue| queue.vhost == name).map(|queue| queue.id).collect::<Vec<_>>() {
            self.delete_queue(id, DeleteReason::Client, changes);
        }
        let Some(vhost) = self.vhosts.remove(name) else { return };
        self.accounts.permissions.remove(name);
        changes.extend(vhost.bindings().cloned().map(Change::BindingRemoved));
        changes.extend(vhost.exchanges().cloned().map(Change::ExchangeRemoved));
        changes.push(Change::AccessRevoked);
    }

    fn declare_queue(&mut self, queue: Queue, changes: &mut Vec<Change>) -> Result<Outcome, Exception> {
        assert!(!queue.members.is_empty(), "a queue has a node");
        let vhost = self.vhost_mut(&queue.vhost)?;
        if let Some(existing) = vhost.queue(&queue.name) {
            return Ok(Outcome::QueueExists(existing.clone()));
        }
        let queue = Rc::new(queue);
        vhost.queues.insert(queue.name.clone(), queue.clone());
        assert!(self.queues.insert(queue.id, queue.clone()).is_none(), "an index declares at most one queue");
        changes.push(Change::QueueAdded(queue.clone()));
        Ok(Outcome::QueueCreated(queue))
    }

    fn delete_queue(&mut self, id: QueueId, reason: DeleteReason, changes: &mut Vec<Change>) {
        if let Some(queue) = self.queues.remove(&id) {
            self.vhost_mut(&queue.vhost).expect("a queue's virtual host exists").remove_queue(&queue.name, changes);
            changes.push(Change::QueueRemoved(queue, reason));
        }
    }
}
