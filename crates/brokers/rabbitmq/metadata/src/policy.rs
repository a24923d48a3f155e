//! Keeps the policies of a virtual host, and finds those of a queue or an exchange.

use rabbitmq_definitions::{Target, Version};

use crate::{Change, Command, Policy, PolicyKind, Queue, Selection, VirtualHost};

impl Command {
    /// The command that adds or replaces a policy of this kind.
    pub fn set_policy(kind: PolicyKind, policy: Policy) -> Command {
        if kind == PolicyKind::Regular { Command::SetPolicy(policy) } else { Command::SetOperatorPolicy(policy) }
    }

    /// The command that removes a policy of this kind.
    pub fn clear_policy(kind: PolicyKind, vhost: &str, name: &str) -> Command {
        let (vhost, name) = (vhost.to_owned(), name.to_owned());
        match kind {
            PolicyKind::Regular => Command::ClearPolicy { vhost, name },
            PolicyKind::Operator => Command::ClearOperatorPolicy { vhost, name },
        }
    }
}

impl VirtualHost {
    /// The policies of one kind, ordered by name.
    pub fn policies(&self, kind: PolicyKind) -> impl Iterator<Item = &Policy> {
        self.policies[kind as usize].values()
    }

    /// Returns the policy of this kind and name.
    pub fn policy(&self, kind: PolicyKind, name: &str) -> Option<&Policy> {
        self.policies[kind as usize].get(name)
    }

    /// Returns the policies that apply to a queue or an exchange, which need not exist.
    pub fn select_policies(&self, name: &str, target: Target) -> Selection<'_> {
        Selection::new(&mut self.policies(PolicyKind::Regular), &mut self.policies(PolicyKind::Operator), name, target)
    }

    /// Returns the policies that apply to a queue.
    pub fn queue_policies(&self, queue: &Queue, version: Version) -> Selection<'_> {
        self.select_policies(&queue.name, Target::Queue(queue.kind.into(), version))
    }

    /// Returns the policies that apply to an exchange. The default exchange has none.
    pub fn exchange_policies(&self, name: &str) -> Selection<'_> {
        self.select_policies(name, Target::Exchange)
    }

    /// Returns the regular policy that applies to a queue in RabbitMQ 4.2.
    pub fn queue_policy(&self, queue: &Queue) -> Option<&Policy> {
        self.queue_policies(queue, Version::V4_2).policy
    }

    /// Returns the regular policy that applies to an exchange.
    pub fn exchange_policy(&self, name: &str) -> Option<&Policy> {
        self.exchange_policies(name).policy
    }

    pub(crate) fn set_policy(&mut self, kind: PolicyKind, policy: Policy, changes: &mut Vec<Change>) {
        if self.policy(kind, &policy.name) != Some(&policy) {
            self.policies[kind as usize].insert(policy.name.clone(), policy);
            changes.push(Change::PoliciesChanged(self.name().to_owned()));
        }
    }

    pub(crate) fn clear_policy(&mut self, kind: PolicyKind, name: &str, changes: &mut Vec<Change>) {
        if self.policies[kind as usize].remove(name).is_some() {
            changes.push(Change::PoliciesChanged(self.name().to_owned()));
        }
    }
}
