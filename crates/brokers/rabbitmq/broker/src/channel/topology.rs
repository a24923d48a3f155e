//! The methods that declare and delete exchanges, and add and remove bindings.

use amqp::v091::{Exception, FieldTable, Method, ReplyCode, ShortString};
use rabbitmq_metadata::{Access, Binding, Command, Destination, Exchange, ExchangeType};

use super::operation::{Operation, Outcome, internal_error, strip_line_breaks};
use crate::access::Resource;

impl Operation {
    pub(super) async fn execute_on_topology(&self, method: Method) -> Outcome {
        let (nowait, response) = match method {
            Method::ExchangeDeclare { exchange, passive: true, nowait, .. } => {
                self.check_exchange_exists(&strip_line_breaks(exchange.as_str()))?;
                (nowait, Method::ExchangeDeclareOk)
            }
            Method::ExchangeDeclare {
                exchange,
                exchange_type,
                durable,
                auto_delete,
                internal,
                nowait,
                arguments,
                ..
            } => {
                let (name, kind) = (strip_line_breaks(exchange.as_str()), ExchangeType::parse(exchange_type.as_str())?);
                if kind == ExchangeType::LocalRandom && self.handle.with(|node| node.ctx.has_mnesia()) {
                    return Err(ExchangeType::unknown(exchange_type.as_str()));
                }
                self.authorize_exchange(&name)?;
                if self.handle.with(|node| node.metadata.vhost(&self.vhost).exchange(&name).is_none()) {
                    self.authorize_forwarding(Resource::Exchange(&name), arguments.inner().get("alternate-exchange"))?;
                }
                let exchange =
                    Exchange { vhost: self.vhost.to_string(), name, kind, durable, auto_delete, internal, arguments };
                let timeout = format!("failed to declare {exchange} because the operation timed out");
                self.change(Command::DeclareExchange(exchange), timeout).await?;
                (nowait, Method::ExchangeDeclareOk)
            }
            Method::ExchangeDelete { exchange, if_unused, nowait, .. } => {
                let (vhost, name) = (self.vhost.to_string(), strip_line_breaks(exchange.as_str()));
                self.authorize_exchange(&name)?;
                let timeout = format!("failed to delete exchange '{name}' in vhost '{vhost}' due to a timeout");
                self.change(Command::DeleteExchange { vhost, name, if_unused }, timeout).await?;
                (nowait, Method::ExchangeDeleteOk)
            }
            Method::ExchangeBind { destination, source, routing_key, nowait, arguments, .. } => {
                self.bind(self.exchange_binding(&source, &destination, &routing_key, arguments)).await?;
                (nowait, Method::ExchangeBindOk)
            }
            Method::ExchangeUnbind { destination, source, routing_key, nowait, arguments, .. } => {
                self.unbind(self.exchange_binding(&source, &destination, &routing_key, arguments)).await?;
                (nowait, Method::ExchangeUnbindOk)
            }
            Method::QueueBind { queue, exchange, routing_key, nowait, arguments, .. } => {
                self.bind(self.queue_binding(&exchange, &queue, &routing_key, arguments)?).await?;
                (nowait, Method::QueueBindOk)
            }
            Method::QueueUnbind { queue, exchange, routing_key, arguments, .. } => {
                self.unbind(self.queue_binding(&exchange, &queue, &routing_key, arguments)?).await?;
                (false, Method::QueueUnbindOk)
            }
            other => unreachable!("{other:?} is not a method on exchanges or bindings"),
        };
        Ok((!nowait).then_some(response))
    }

    /// Changes the metadata. `timeout` is the text of the error if there is no majority.
    pub(super) async fn change(
        &self,
        command: Command,
        timeout: String,
    ) -> Result<rabbitmq_metadata::Outcome, Exception> {
        self.handle.change(command).await.unwrap_or_else(|| Err(internal_error(timeout)))
    }

    fn check_exchange_exists(&self, name: &str) -> Result<(), Exception> {
        if name.is_empty() {
            return Err(Exception::new(ReplyCode::AccessRefused, "operation not permitted on the default exchange"));
        }
        self.handle.with(|node| node.metadata.vhost(&self.vhost).require_exchange(name).map(drop))
    }

    /// The default exchange needs no permission here, since the store refuses every change of it with another text.
    fn authorize_exchange(&self, name: &str) -> Result<(), Exception> {
        if name.is_empty() { Ok(()) } else { self.authorize(Access::Configure, Resource::Exchange(name)) }
    }

    fn authorize_binding(&self, Binding { source, destination, .. }: &Binding) -> Result<(), Exception> {
        match destination {
            Destination::Queue(name) => self.authorize(Access::Write, Resource::Queue(name))?,
            Destination::Exchange(name) => self.authorize(Access::Write, Resource::Exchange(name))?,
        }
        if source.is_empty() { Ok(()) } else { self.authorize(Access::Read, Resource::Exchange(source)) }
    }

    async fn bind(&self, binding: Binding) -> Result<(), Exception> {
        self.authorize_binding(&binding)?;
        self.change(Command::Bind(binding), "Could not add binding due to timeout".into()).await.map(drop)
    }

    async fn unbind(&self, binding: Binding) -> Result<(), Exception> {
        self.authorize_binding(&binding)?;
        self.change(Command::Unbind(binding), "Could not remove binding due to timeout".into()).await.map(drop)
    }

    fn binding(
        &self,
        source: &ShortString,
        destination: Destination,
        routing_key: String,
        arguments: FieldTable,
    ) -> Binding {
        Binding {
            vhost: self.vhost.to_string(),
            source: strip_line_breaks(source.as_str()),
            destination,
            routing_key,
            arguments,
        }
    }

    fn exchange_binding(
        &self,
        source: &ShortString,
        destination: &ShortString,
        key: &ShortString,
        arguments: FieldTable,
    ) -> Binding {
        self.binding(source, Destination::Exchange(strip_line_breaks(destination.as_str())), key.to_string(), arguments)
    }

    /// If both the queue and the key are empty, both stand for the channel's latest queue.
    fn queue_binding(
        &self,
        source: &ShortString,
        queue: &ShortString,
        key: &ShortString,
        arguments: FieldTable,
    ) -> Result<Binding, Exception> {
        let name = strip_line_breaks(&self.queue_name(queue)?);
        let key = if queue.as_str().is_empty() && key.as_str().is_empty() { name.clone() } else { key.to_string() };
        if let Some(queue) = self.lookup(&name).filter(|_| self.check_exchange_exists(source.as_str()).is_ok()) {
            self.check_access(&queue)?;
        }
        Ok(self.binding(source, Destination::Queue(name), key, arguments))
    }
}
