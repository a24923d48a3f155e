//! The methods that declare, delete and purge queues.

use amqp::v091::{Exception, FieldTable, Method, ReplyCode};
use rabbitmq_metadata::{Access, Command};
use rabbitmq_queue::{Counts, Declaration, Kind, QueueName, Reply};

use super::operation::{Attempts, Operation, Outcome, check_owner, internal_error, strip_line_breaks};
use super::reply_to::REPLY_TO;
use crate::access::Resource;
use crate::cluster::Request;
use crate::metadata::{CHANGE_TIMEOUT, DeletionReason, QueueInfo};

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
        self.handle.create_queue(declaration, kind, declaration.exclusive.then_some(self.connection)).await
    }

    /// Returns the number of messages that were ready.
    async fn delete(&self, name: &str, if_unused: bool, if_empty: bool) -> Result<u32, Exception> {
        self.authorize(Access::Configure, Resource::Queue(name))?;
        let Some(queue) = self.lookup(name) else { return Ok(0) };
        self.check_home(&queue)?;
        self.check_access(&queue)?;
        self.record_order("delete", &queue, 0);
        let result = self.delete_queue(&queue, if_unused, if_empty).await;
        // After a timeout, or without the channel, the deletion may still happen.
        if !result.as_ref().is_err_and(|it| matches!(it.code, ReplyCode::InternalError | ReplyCode::ChannelError)) {
            self.record_order("end", &queue, 0);
        }
        result
    }

    async fn delete_queue(&self, queue: &QueueInfo, if_unused: bool, if_empty: bool) -> Result<u32, Exception> {
        let check = |counts| queue.declaration.check_delete(if_unused, if_empty, counts);
        let mut ready = 0;
        if queue.kind == Kind::Quorum {
            check(Counts::default())?;
            ready = self.counts(queue).await?.unwrap_or_default().ready;
        } else if !self.is_stopped(queue) {
            if let Some(Reply::DeclareOk { counts }) = self.call(queue, Request::Delete { if_unused, if_empty }).await?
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
            self.record_order("purge", &queue, 0);
            let request = Request::new(rabbitmq_queue::Command::Purge { channel: self.channel });
            let reply = self.call(&queue, request).await?;
            self.record_order("end", &queue, 0);
            if let Some(Reply::PurgeOk { count }) = reply {
                return Ok(count);
            }
        }
    }
}
