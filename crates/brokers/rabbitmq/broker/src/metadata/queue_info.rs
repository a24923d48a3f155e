//! A queue's record in the metadata, in the form that channels and queues use.

use std::cell::RefCell;

use amqp::v091::FieldTable;
use rabbitmq_metadata::Queue;
use rabbitmq_queue::{Config, Declaration, Kind, QueueName};
use trace::Name;

use crate::context::{ConnectionKey, Context, NodeId, QueueId};

pub struct QueueInfo {
    pub id: QueueId,
    /// The name in events.
    pub name: Name,
    pub declaration: Declaration,
    pub kind: Kind,
    /// A classic queue's home node and its mirrors, or a quorum queue's members with the first leader first.
    pub members: Vec<NodeId>,
    /// The connection that owns an exclusive queue.
    pub owner: Option<ConnectionKey>,
    /// The merged definition of the queue's policies; empty if none applies.
    pub policy: RefCell<FieldTable>,
    /// The definition before the latest change of the virtual host's policies.
    pub previous_policy: RefCell<FieldTable>,
}

impl QueueInfo {
    pub fn new(record: &Queue) -> QueueInfo {
        QueueInfo {
            id: record.id,
            name: trace_name(&record.vhost, &record.name),
            declaration: Declaration {
                name: QueueName::new(&record.vhost, &record.name),
                durable: record.durable,
                exclusive: record.owner.is_some(),
                auto_delete: record.auto_delete,
                arguments: record.arguments.clone(),
            },
            kind: record.kind.into(),
            members: record.members.iter().map(|node| node.cast_signed()).collect(),
            owner: record.owner,
            policy: RefCell::default(),
            previous_policy: RefCell::default(),
        }
    }

    pub fn home(&self) -> NodeId {
        self.members[0]
    }

    pub fn is_mirrored(&self) -> bool {
        self.kind == Kind::Classic && self.members.len() > 1
    }

    /// The queue's settings under its current policies.
    pub fn config(&self, ctx: &Context) -> Config {
        self.config_under(&self.policy.borrow(), ctx)
    }

    /// The settings with which a quorum queue starts. Members learn of a policy at different times, so its values reach
    /// them through the queue's log.
    pub fn initial_config(&self, ctx: &Context) -> Config {
        self.config_under(&FieldTable::default(), ctx)
    }

    fn config_under(&self, policy: &FieldTable, ctx: &Context) -> Config {
        Config { mirrored: self.is_mirrored(), ..self.declaration.config(policy, ctx.queue_version()) }
    }
}

/// The name of a queue or exchange in events.
pub fn trace_name(vhost: &str, name: &str) -> Name {
    QueueName::new(vhost, name).trace_name()
}
