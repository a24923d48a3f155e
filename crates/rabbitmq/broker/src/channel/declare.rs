//! The methods that declare, delete and purge queues.

use amqp::v091::{AMQPValue, Exception, FieldTable, Method};
use rabbitmq_metadata::{Access, Command, QueueKind};
use rabbitmq_queue::{Counts, Declaration, Kind, QueueName, Reply};
use trace::{BrokerList, QueueType};

use super::operation::{Attempts, Operation, Outcome, check_owner, internal_error, strip_line_breaks};
use super::reply_to::REPLY_TO;
use crate::access::Resource;
use crate::cluster::{PeerMessage, Request, SETUP_TIME};
use crate::config::LeaderLocator;
use crate::context::{NodeId, QueueId};
use crate::metadata::{CHANGE_TIMEOUT, DeletionReason, QueueInfo};
use crate::node::Node;

const DELETE_TIMEOUT_TEXT: &str = "The operation to delete the queue from the metadata store timed out";

impl Operation {
    pub(super) async fn execute_on_queue(&self, method: Method) -> Outcome {
        match method {
            Method::QueueDeclare { queue, passive, durable, exclusive, auto_delete, nowait, arguments, .. } => {
                let name = QueueName::new(&self.vhost, &strip_line_breaks(queue.as_str()));
                let mut declaration =
                    Declaration { name, durable: durable && !exclusive, exclusive, auto_delete, arguments };
                let counts = match passive {
                    _ if declaration.name.name.starts_with(REPLY_TO) => {
                        self.inspect_reply_queue(&declaration.name.name)?
                    }
                    true => self.inspect(&declaration.name.name, nowait).await?,
                    false => self.declare(&mut declaration, nowait).await?,
                };
                let queue = declaration.name.name.as_str().into();
                self.with(|channel| channel.state.last_declared = Some(declaration.name.name))?;
                Ok((!nowait).then_some(Method::QueueDeclareOk {
                    queue,
                    message_count: counts.ready,
                    consumer_count: counts.consumers,
                }))
            }
            Method::QueueDelete { queue, if_unused, if_empty, nowait, .. } => {
                let message_count =
                    self.delete(&strip_line_breaks(&self.queue_name(&queue)?), if_unused, if_empty).await?;
                Ok((!nowait).then_some(Method::QueueDeleteOk { message_count }))
            }
            Method::QueuePurge { queue, nowait, .. } => {
                let message_count = self.purge(&self.queue_name(&queue)?).await?;
                Ok((!nowait).then_some(Method::QueuePurgeOk { message_count }))
            }
            other => unreachable!("{other:?} is not a method on queues"),
        }
    }

    fn inspect_reply_queue(&self, name: &str) -> Result<Counts, Exception> {
        let exists = self.handle.with(|node| node.has_reply_queue(name));
        exists.then(|| Counts { consumers: 1, ..Counts::default() }).ok_or_else(|| self.no_queue(name))
    }

    /// With `nowait` the counts are not needed, and the queue is not contacted.
    async fn counts_unless(&self, nowait: bool, queue: &QueueInfo) -> Result<Option<Counts>, Exception> {
        if nowait { Ok(Some(Counts::default())) } else { self.counts(queue).await }
    }

    async fn inspect(&self, name: &str, nowait: bool) -> Result<Counts, Exception> {
        let attempts = &mut Attempts::default();
        loop {
            let queue = self.find(name, attempts).await?.ok_or_else(|| self.no_queue(name))?;
            if let Some(counts) = self.counts_unless(nowait, &queue).await? {
                return self.check_access(&queue).map(|()| counts);
            }
        }
    }

    async fn declare(&self, declaration: &mut Declaration, nowait: bool) -> Result<Counts, Exception> {
        let is_server_named = declaration.name.name.is_empty();
        let version = self.handle.with(|node| {
            node.complete_declaration(declaration);
            node.ctx.queue_version()
        });
        if declaration.name.name.starts_with("amq.") {
            declaration.validate(is_server_named, version)?;
        }
        let resource = Resource::Queue(&declaration.name.name);
        self.authorize(Access::Configure, resource)?;
        if self.lookup(&declaration.name.name).is_none() {
            self.authorize_forwarding(resource, declaration.arguments.inner().get("x-dead-letter-exchange"))?;
        }
        let attempts = &mut Attempts::default();
        loop {
            let counts = match self.find(&declaration.name.name, attempts).await? {
                Some(queue) => {
                    check_owner(&queue, declaration.exclusive.then_some(self.connection))?;
                    declaration.check_equivalent(&queue.declaration, version)?;
                    self.counts_unless(nowait, &queue).await?
                }
                None => self
                    .create(declaration, declaration.validate(is_server_named, version)?)
                    .await?
                    .then(Counts::default),
            };
            if let Some(counts) = counts {
                return Ok(counts);
            }
        }
    }

    /// Adds a classic queue without arguments, unless there is any queue with this name.
    pub async fn declare_if_missing(&self, name: &str, durable: bool) -> Result<(), Exception> {
        self.authorize(Access::Configure, Resource::Queue(name))?;
        if self.lookup(name).is_none() {
            let (name, arguments) = (QueueName::new(&self.vhost, name), FieldTable::default());
            let declaration = Declaration { name, durable, exclusive: false, auto_delete: false, arguments };
            self.create(&declaration, Kind::Classic).await?;
        }
        Ok(())
    }

    /// Adds a queue to the metadata. Returns false if another client was first.
    async fn create(&self, declaration: &Declaration, kind: Kind) -> Result<bool, Exception> {
        let (members, incarnation, node_name) = self.handle.with(|node| {
            let members = node.choose_members(declaration, kind);
            let incarnation = node.ctx.peers.incarnation(members[0]).unwrap_or(node.ctx.incarnation);
            (members, incarnation, node.ctx.node_name())
        });
        let record = rabbitmq_metadata::Queue {
            id: 0,
            vhost: declaration.name.vhost.clone(),
            name: declaration.name.name.clone(),
            durable: declaration.durable,
            auto_delete: declaration.auto_delete,
            owner: declaration.exclusive.then_some(self.connection),
            arguments: declaration.arguments.clone(),
            kind: if kind == Kind::Quorum { QueueKind::Quorum } else { QueueKind::Classic },
            members: members.iter().map(|node| node.cast_unsigned()).collect(),
            incarnation: incarnation.into(),
        };
        let (prefix, name) = (if kind == Kind::Quorum { "quorum " } else { "" }, &declaration.name);
        let timeout = format!(
            "Could not declare {prefix}{name} on node '{node_name}' because the metadata store operation timed out"
        );
        let rabbitmq_metadata::Outcome::QueueCreated(queue) =
            self.change(Command::DeclareQueue(record), timeout).await?
        else {
            return Ok(false);
        };
        if kind == Kind::Quorum {
            self.wait_for_members(queue.id, &members).await;
        }
        Ok(true)
    }

    /// Waits until each member of a new quorum queue has started or is unreachable, and then briefly for its leader.
    async fn wait_for_members(&self, queue: QueueId, members: &[NodeId]) {
        self.handle.with(|node| {
            for member in members.iter().filter(|member| node.ctx.is_running(**member)).collect::<Vec<_>>() {
                node.starting_members.insert((queue, *member));
                node.ctx.send_or_connect(*member, PeerMessage::StartQueue { queue });
            }
        });
        self.handle
            .wait_until(|node| !members.iter().any(|member| node.starting_members.contains(&(queue, *member))))
            .await;
        let has_leader =
            |node: &Node| node.metadata.queue(queue).is_none_or(|info| node.clients.leader(info).is_some());
        let _ = self.handle.host.timeout(SETUP_TIME, self.handle.wait_until(has_leader)).await;
    }

    /// Returns the number of messages that were ready.
    async fn delete(&self, name: &str, if_unused: bool, if_empty: bool) -> Result<u32, Exception> {
        self.authorize(Access::Configure, Resource::Queue(name))?;
        let Some(queue) = self.lookup(name) else { return Ok(0) };
        self.check_home(&queue)?;
        self.check_access(&queue)?;
        let check = |counts| queue.declaration.check_delete(if_unused, if_empty, counts);
        let mut ready = 0;
        if queue.kind == Kind::Quorum {
            check(Counts::default())?;
            ready = self.counts(&queue).await?.unwrap_or_default().ready;
        } else if !self.is_stopped(&queue) {
            if let Some(Reply::DeclareOk { counts }) =
                self.call(&queue, Request::Delete { if_unused, if_empty }).await?
            {
                // The queue has made the same check, and removes its record itself.
                check(counts)?;
                let removed = self.handle.wait_until(|node| node.metadata.queue(queue.id).is_none());
                let removed = self.handle.host.timeout(CHANGE_TIMEOUT, removed).await;
                return removed.map(|()| counts.ready).map_err(|_| internal_error(DELETE_TIMEOUT_TEXT.into()));
            }
            // A queue that is down may hold messages.
            check(Counts { ready: 1, ..Counts::default() })?;
        }
        let command = Command::DeleteQueue { id: queue.id, reason: DeletionReason::Client };
        self.change(command, DELETE_TIMEOUT_TEXT.into()).await.map(|_| ready)
    }

    async fn purge(&self, name: &str) -> Result<u32, Exception> {
        self.authorize(Access::Read, Resource::Queue(name))?;
        let attempts = &mut Attempts::default();
        loop {
            let queue = self.find_accessible(name, attempts).await?;
            let request = Request::new(rabbitmq_queue::Command::Purge { channel: self.channel });
            if let Some(Reply::PurgeOk { count }) = self.call(&queue, request).await? {
                return Ok(count);
            }
        }
    }
}

impl Node {
    /// Adds a generated name and the default queue type, where they are missing and the type fits.
    fn complete_declaration(&mut self, declaration: &mut Declaration) {
        if declaration.name.name.is_empty() {
            declaration.name.name = self.ctx.random_name("amq.gen");
        }
        let may_be_quorum =
            declaration.durable && !declaration.auto_delete && !declaration.arguments.contains_key("x-queue-type");
        if may_be_quorum && self.ctx.settings().default_queue_type == QueueType::Quorum {
            declaration.arguments.insert("x-queue-type".into(), AMQPValue::LongString("quorum".into()));
        }
    }

    /// Chooses a new queue's nodes, its home or first leader first. Connected nodes with few queues are preferred.
    fn choose_members(&self, declaration: &Declaration, kind: Kind) -> Vec<NodeId> {
        let (ctx, settings) = (&self.ctx, self.ctx.settings());
        let size = match kind {
            Kind::Classic => 1,
            Kind::Quorum => declaration.initial_group_size().unwrap_or(settings.quorum_queue_initial_cluster_size),
        };
        let is_balanced = match declaration.arguments.inner().get("x-queue-leader-locator") {
            Some(AMQPValue::LongString(locator)) => locator.as_bytes() != b"client-local",
            _ => settings.queue_leader_locator == LeaderLocator::Balanced,
        };
        let mut nodes = ctx.nodes();
        if size < nodes.len() && size > 1 {
            let replicas = |node: &NodeId| self.metadata.queues().filter(|queue| queue.members.contains(node)).count();
            nodes.sort_by_cached_key(|node| (!ctx.is_connected(*node), replicas(node)));
        }
        let leaders =
            |node: &NodeId| self.metadata.queues().filter(|queue| self.clients.leader(queue) == Some(*node)).count();
        let candidates = nodes
            .iter()
            .copied()
            .filter(|node| is_balanced && !declaration.exclusive && ctx.is_connected(*node) && ctx.is_running(*node));
        let leader = candidates.min_by_key(leaders).unwrap_or(ctx.id);
        sorted::sort_by_key(&mut nodes, |node| *node != leader);
        let is_mirrored = kind == Kind::Classic
            && !declaration.exclusive
            && settings.ha_policy_pattern.as_ref().is_some_and(|pattern| pattern.matches(&declaration.name.name));
        if !is_mirrored {
            nodes.truncate(size.clamp(1, BrokerList::CAPACITY));
        }
        nodes
    }
}
