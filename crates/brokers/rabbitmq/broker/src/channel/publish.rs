//! Routes published messages to their queues, returns unroutable ones, and sends confirms.

use amqp::v091::{Exception, Method, Publish, ReplyCode};
use rabbitmq_metadata::Access;
use rabbitmq_queue::Message;

use super::{Activity, ChannelContext};
use crate::access::{Authorizer, Resource};
use crate::context::QueueId;
use crate::metadata::trace_name;

const NO_ROUTE: u16 = 312;

/// A message with the queues that its exchange chose when it was published.
pub struct Routed {
    publish: Publish,
    message: Message,
    queues: Vec<QueueId>,
}

impl ChannelContext<'_> {
    pub(super) fn route(&mut self, mut publish: Publish) -> Result<Routed, Exception> {
        let exchange = Resource::Exchange(publish.exchange.as_str());
        self.authorizer().check(&self.state.login, &self.state.vhost, Access::Write, exchange)?;
        self.metadata.vhost(&self.state.vhost).check_publish(publish.exchange.as_str())?;
        self.resolve_reply_to(&mut publish)?;
        let message = Message::from_publish(&publish)?;
        if let Some(claimed) = &publish.properties.user_id {
            self.authorizer().check_user_id(&self.state.login, claimed.as_str().as_bytes())?;
        }
        if let peer @ Some(_) = self.state.login.http_peer {
            self.ctx.emit_managed(peer, "publish", trace_name(&self.state.vhost, message.exchange()), message.id());
        }
        let queues = self.metadata.route(self.ctx, &self.state.vhost, &message, publish.properties.headers.as_ref());
        Ok(Routed { publish, message, queues: queues.iter().map(|queue| queue.id).collect() })
    }

    pub(super) fn publish(&mut self, Routed { publish, message, queues: ids }: Routed) {
        let tag = publish.confirm_tag.or_else(|| self.state.core.is_transactional().then(|| self.ctx.next_id()));
        let is_reply = self.send_direct_replies(&message);
        let mut queues: Vec<_> = ids.iter().filter_map(|id| self.metadata.queue(*id)).collect();
        // A message whose queue was deleted during its transaction had a route, so it is not returned.
        let has_deleted_queue = queues.len() < ids.len();
        for queue in queues.extract_if(.., |queue| self.ctx.is_down(queue)) {
            self.ctx.emit_refused(queue.name, &message, "queue-down");
        }
        if queues.is_empty() && !is_reply {
            self.ctx.emit_refused(trace_name(&self.state.vhost, message.exchange()), &message, "unroutable");
            if publish.mandatory && !has_deleted_queue {
                let Publish { exchange, routing_key, .. } = publish;
                let method =
                    Method::BasicReturn { reply_code: NO_ROUTE, reply_text: "NO_ROUTE".into(), exchange, routing_key };
                self.connection.core.send_content(self.state.number, method, message.content());
            }
        }
        if self.ctx.host.buggify(host::DROP_RECORDS, self.ctx.cause) {
            queues.clear();
        }
        tag.into_iter().for_each(|tag| self.state.confirms.expect(tag, queues.len()));
        for queue in queues {
            self.clients.publish(self.ctx, self.state.key, queue, message.clone(), tag);
        }
    }

    fn authorizer(&self) -> Authorizer<'_> {
        Authorizer { ctx: self.ctx, metadata: self.metadata }
    }

    /// Sends the publisher confirms that are due, or completes a commit.
    pub fn send_confirms(&mut self) {
        if !self.state.core.is_transactional() {
            self.state.confirms.take_methods().into_iter().for_each(|method| self.send(method));
        } else if self.state.has_confirms() {
            self.state.activity = Activity::Idle;
            if self.state.confirms.take_outcome() {
                self.send(Method::TxCommitOk);
            } else {
                self.fail(
                    &Exception::new(ReplyCode::PreconditionFailed, "partial tx completion")
                        .caused_by(Method::TxCommit.id()),
                );
            }
        }
    }
}
