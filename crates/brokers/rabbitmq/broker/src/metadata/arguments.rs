//! Records the effect of changed policies on the arguments of queues, by which the oracles judge removals.

use std::collections::BTreeSet;

use amqp::v091::FieldTable;
use rabbitmq_definitions::{Target, effective_arguments, integer, text};
use rabbitmq_metadata::Change;
use trace::{EventKind, Name};

use super::{QueueInfo, trace_name};
use crate::node::Node;

impl Node {
    pub(super) fn report_arguments(&self, index: u64, change: &Change) {
        match change {
            Change::QueueAdded(queue) => {
                let Some(queue) = self.metadata.queue(queue.id) else { return };
                self.report_difference(index, queue, &self.configured_policy(queue));
            }
            Change::PoliciesChanged(vhost) => {
                for queue in self.metadata.queues().filter(|queue| queue.declaration.name.vhost == *vhost) {
                    self.report_difference(index, queue, &queue.previous_policy.borrow());
                }
            }
            _ => {}
        }
    }

    /// The definition that a queue has under the policies with which the node has started.
    fn configured_policy(&self, queue: &QueueInfo) -> FieldTable {
        let (name, target) = (&queue.declaration.name, Target::Queue(queue.kind, self.ctx.queue_version()));
        let configured = self.ctx.options.definitions.as_ref().zip(self.ctx.config.visible_vhost(&name.vhost));
        configured.map(|(all, vhost)| all.select(vhost, &name.name, target).definition()).unwrap_or_default()
    }

    fn report_difference(&self, index: u64, queue: &QueueInfo, earlier: &FieldTable) {
        let (policy, declaration) = (queue.policy.borrow(), &queue.declaration);
        if *policy == *earlier {
            return;
        }
        let [old, new] = [earlier, &policy]
            .map(|policy| effective_arguments(&declaration.arguments, policy, queue.kind, self.ctx.queue_version()));
        let (old, new) = (old.inner(), new.inner());
        let changed: BTreeSet<_> = old.keys().chain(new.keys()).filter(|key| old.get(*key) != new.get(*key)).collect();
        for key in changed {
            let value = new.get(key).map(|value| match (integer(value), text(value).unwrap_or_default()) {
                (Some(number), _) => Name::bounded(&number.to_string()),
                (None, name) if key.as_str() == "x-dead-letter-exchange" => trace_name(&declaration.name.vhost, name),
                (None, text) => Name::bounded(text),
            });
            let (argument, is_set, value) = (Name::new(key.as_str()), value.is_some(), value.unwrap_or(Name::new("")));
            self.ctx.emit(EventKind::QueueArgumentChanged { queue: queue.name, argument, is_set, value, index });
        }
    }
}
