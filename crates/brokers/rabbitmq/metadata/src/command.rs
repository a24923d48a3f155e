//! Defines the commands of the metadata store, and their results.

use std::rc::Rc;

use amqp::v091::Exception;

use crate::{Binding, Exchange, NodeId, Permission, Policy, Queue, QueueId, QueueKind, User};

/// A requested change. A command that is applied twice in a row changes nothing the second time, so it can be retried.
#[derive(Clone, PartialEq, Debug)]
pub enum Command {
    /// Adds a virtual host with its predeclared exchanges, unless it exists.
    AddVirtualHost(String),
    /// Deletes a virtual host with all that it contains. A missing one is no error.
    DeleteVirtualHost(String),
    /// Adds a user, or replaces the password and the tags of the one with the same name.
    SetUser(User),
    /// Deletes a user with its permissions. A missing user is no error.
    DeleteUser(String),
    /// Sets a user's permission in a virtual host. The caller checks that the user exists.
    SetPermission(Permission),
    /// Removes a user's permission in a virtual host.
    ClearPermission {
        /// The user's name.
        user: String,
        /// The virtual host.
        vhost: String,
    },
    /// Adds an exchange, or checks that the existing one is equivalent.
    DeclareExchange(Exchange),
    /// Deletes an exchange with the bindings from and to it. A missing exchange is no error.
    DeleteExchange {
        /// The virtual host.
        vhost: String,
        /// The exchange's name.
        name: String,
        /// Whether to fail if the exchange is the source of a binding.
        if_unused: bool,
    },
    /// Adds a queue, unless its name is taken. The caller checks the name and the arguments.
    DeclareQueue(Queue),
    /// Deletes a queue with its bindings. A missing queue is no error, and a later queue of the same name is not affected.
    DeleteQueue {
        /// The queue's id.
        id: QueueId,
        /// The reason to report.
        reason: DeleteReason,
    },
    /// Deletes the transient queues whose home is `node`.
    DeleteTransientQueues {
        /// The node that has restarted or is considered down.
        node: NodeId,
        /// The node's current run, whose queues stay.
        except_incarnation: Option<u64>,
    },
    /// Adds a binding, unless it exists. The caller checks access to an exclusive queue.
    Bind(Binding),
    /// Removes a binding. A missing binding, source or destination is no error.
    Unbind(Binding),
    /// Adds a policy, or replaces the one with the same name.
    SetPolicy(Policy),
    /// Removes a policy. A missing policy is no error.
    ClearPolicy {
        /// The virtual host.
        vhost: String,
        /// The policy's name.
        name: String,
    },
    /// Adds an operator policy, or replaces the one with the same name.
    SetOperatorPolicy(Policy),
    /// Removes an operator policy. A missing one is no error.
    ClearOperatorPolicy {
        /// The virtual host.
        vhost: String,
        /// The policy's name.
        name: String,
    },
    /// Sets a virtual host's `default_queue_type`. Existing queues keep their types.
    SetDefaultQueueKind {
        /// The virtual host.
        vhost: String,
        /// The type; `None` for the default of the declaring node.
        kind: Option<QueueKind>,
    },
}

/// The reason why a queue is deleted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DeleteReason {
    /// A client sent Queue.Delete.
    Client,
    /// The last consumer of an auto-delete queue is gone.
    AutoDelete,
    /// The connection that owned the exclusive queue has ended.
    OwnerClosed,
    /// The queue was unused for the time of `x-expires`.
    Expired,
    /// The home node of the transient queue has stopped.
    NodeDown,
}

impl DeleteReason {
    /// The name in the event `QueueDeleted`.
    pub fn name(self) -> &'static str {
        match self {
            DeleteReason::Client => "client",
            DeleteReason::AutoDelete => "auto-delete",
            DeleteReason::OwnerClosed => "owner-closed",
            DeleteReason::Expired => "expired",
            DeleteReason::NodeDown => "node-down",
        }
    }
}

/// The result of a command that succeeded.
#[derive(Clone, PartialEq, Debug)]
pub enum Outcome {
    /// The metadata is as the command requires.
    Done,
    /// [`Command::DeclareQueue`] added this queue.
    QueueCreated(Rc<Queue>),
    /// [`Command::DeclareQueue`] found this queue, possibly from an earlier attempt. The caller checks the equivalence.
    QueueExists(Rc<Queue>),
}

/// One effect of a command. A binding is removed before its ends are.
#[derive(Clone, PartialEq, Debug)]
pub enum Change {
    /// A user or a virtual host was deleted, so its connections must end.
    AccessRevoked,
    /// An exchange was added.
    ExchangeAdded(Exchange),
    /// An exchange was deleted by a command, or with its last binding.
    ExchangeRemoved(Exchange),
    /// A queue was added.
    QueueAdded(Rc<Queue>),
    /// A queue was deleted.
    QueueRemoved(Rc<Queue>, DeleteReason),
    /// A binding was added.
    BindingAdded(Binding),
    /// A binding was removed by a command, or with one of its ends.
    BindingRemoved(Binding),
    /// The policies of the virtual host with this name changed.
    PoliciesChanged(String),
}

/// The result of [`Metadata::apply`](crate::Metadata::apply).
#[derive(Clone, PartialEq, Debug)]
pub struct Applied {
    /// The outcome, or the error for the client.
    pub result: Result<Outcome, Exception>,
    /// The effects, in order. A failed command has none.
    pub changes: Vec<Change>,
}
