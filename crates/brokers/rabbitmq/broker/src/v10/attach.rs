//! Decides about a client's attach. That runs as an operation, since it may declare a queue or wait for one.

use amqp::Restriction;
use amqp::v10::{
    AmqpError, Attach, Descriptor, Error, ReceiverSettleMode, Role, SenderSettleMode, Source, Symbol,
    TerminusDurability, Value, error, target_of,
};
use rabbitmq_metadata::Access;
use rabbitmq_queue::Kind;

use super::address::{Address, MAX_NAME_BYTES};
use super::consumer::{Consumer, OUTCOMES};
use super::link::{LinkContext, LinkState, Refusal};
use super::publisher::Publisher;
use crate::access::Resource;
use crate::channel::{Attempts, Operation};
use crate::client::MEMBER_TIMEOUT_MARGIN;

const MANAGEMENT_ADDRESS: &str = "/management";

impl LinkContext<'_> {
    pub fn start_attach(&mut self, request: Box<Attach>) {
        if let Some((text, restriction)) = unsupported(&request) {
            let error = error(AmqpError::NotImplemented, text);
            return self.connection.core.refuse_link_because_of(self.id, error, restriction);
        }
        let (channel, connection, vhost) =
            (self.ctx.channel_id(self.key), self.connection.key, self.connection.vhost.clone());
        let login = self.connection.login.clone();
        self.ctx.spawn("attach", move |handle| async move {
            let operation = Operation { handle, channel, connection, vhost, login };
            let result = match request.role {
                Role::Sender => operation.attach_publisher(&request).await,
                Role::Receiver => operation.attach_consumer(&request).await,
            };
            if let Err(error) = result {
                operation.with_link(|link, _| link.refuse(error));
            }
        });
    }
}

/// The reason, if RabbitMQ or this model of it lacks something that the attach requests.
fn unsupported(request: &Attach) -> Option<(&'static str, Option<Restriction>)> {
    let (source, target) = (request.source.as_deref(), target_of(request));
    let (address, is_dynamic) = match request.role {
        Role::Sender => target.map_or((None, false), |it| (it.address.as_deref(), it.dynamic)),
        Role::Receiver => source.map_or((None, false), |it| (it.address.as_deref(), it.dynamic)),
    };
    let mut outcomes = source.iter().flat_map(|it| &it.outcomes).flat_map(|it| it.iter());
    if request.incomplete_unsettled || request.unsettled.as_ref().is_some_and(|it| !it.is_empty()) {
        Some(("Link recovery not supported", None))
    } else if request.rcv_settle_mode == ReceiverSettleMode::Second
        && request.snd_settle_mode != SenderSettleMode::Settled
    {
        Some(("rcv-settle-mode second not supported", None))
    } else if is_dynamic {
        let text =
            if request.role == Role::Sender { "Dynamic target not supported" } else { "Dynamic source not supported" };
        Some((text, Some(Restriction::DynamicTerminus)))
    } else if outcomes.any(|outcome| !OUTCOMES.contains(&outcome.as_str())) {
        Some(("Outcomes not supported: only accepted, rejected, released and modified are", None))
    } else if address == Some(MANAGEMENT_ADDRESS) {
        Some(("Odradek does not model management links; declare queues, exchanges and bindings over AMQP 0-9-1", None))
    } else if source.iter().flat_map(|it| &it.filter).flatten().any(|(name, filter)| is_stream_filter(name, filter)) {
        Some(("Odradek does not model streams and their filters; attach without the filter", None))
    } else {
        None
    }
}

/// Whether RabbitMQ interprets the filter. The codes are those of the SQL filter and of the two filters on properties.
fn is_stream_filter(name: &Symbol, filter: &Value) -> bool {
    let Value::Described(filter) = filter else { return name.starts_with("rabbitmq:") };
    match &filter.descriptor {
        Descriptor::Code(code) => matches!(code, 0x120 | 0x173 | 0x174),
        Descriptor::Name(name) => name.starts_with("rabbitmq:") || name.starts_with("amqp:"),
    }
}

fn refused(reason: String) -> Error {
    error(AmqpError::InvalidField, format!("Attach refused: {reason}"))
}

impl Operation {
    fn with_link<T>(&self, input: impl FnOnce(&mut LinkContext, &mut LinkState) -> T) -> Option<T> {
        self.handle.with(|node| node.with_link(self.channel.id, input))
    }

    async fn attach_publisher(&self, request: &Attach) -> Result<(), Refusal> {
        let target = target_of(request).ok_or_else(|| refused("target_required".into()))?;
        let address = target.address.as_deref().map(Address::of_target).transpose().map_err(refused)?;
        if let Some(address) = &address {
            self.authorize(Access::Write, Resource::Exchange(address.route(None).0))?;
            self.ensure_terminus(address, &target.durable).await?;
        }
        self.with_link(|link, state| *state = LinkState::Publisher(Publisher::accept(link, request, address)));
        Ok(())
    }

    async fn attach_consumer(&self, request: &Attach) -> Result<(), Refusal> {
        let Source { address, durable, .. } =
            request.source.as_deref().ok_or_else(|| refused("source_required".into()))?;
        let address = address.as_deref().ok_or_else(|| refused("{bad_address,undefined}".into()))?;
        let address = Address::of_source(address).map_err(refused)?;
        let (Address::Queue(name) | Address::DeclaredQueue(name)) = &address else {
            let text = "Odradek does not model sources with an exchange; bind a queue, and use /queues/NAME";
            return Err(error(AmqpError::NotImplemented, text).into());
        };
        self.ensure_terminus(&address, durable).await?;
        self.authorize(Access::Read, Resource::Queue(name))?;
        self.subscribe_link(name, request).await
    }

    async fn ensure_terminus(&self, address: &Address, durable: &TerminusDurability) -> Result<(), Refusal> {
        let result = match address {
            Address::DeclaredQueue(name) if name.len() > MAX_NAME_BYTES => {
                return Err(refused(format!("a queue's name may have at most {MAX_NAME_BYTES} bytes")).into());
            }
            Address::DeclaredQueue(name) => self.declare_if_missing(name, *durable != TerminusDurability::None).await,
            Address::Queue(name) => self.lookup(name).map(drop).ok_or_else(|| self.no_queue(name)),
            Address::Exchange { name, .. } => {
                self.handle.with(|node| node.metadata.vhost(&self.vhost).check_publish(name))
            }
        };
        Ok(result?)
    }

    /// Tries until the queue has responded, or the link has ended.
    async fn subscribe_link(&self, name: &str, request: &Attach) -> Result<(), Refusal> {
        let attempts = &mut Attempts::default();
        loop {
            let queue = self.find_accessible(name, attempts).await?;
            let subscribed = self.with_link(|link, state| {
                link.reset(state);
                let (consumer, queue_is_down) = Consumer::subscribe(link, queue.clone(), request);
                *state = LinkState::Consumer(consumer);
                (queue_is_down, link.ctx.settings().net_ticktime)
            });
            let Some((queue_is_down, ticktime)) = subscribed else { return Ok(()) };
            let response = if queue.kind == Kind::Quorum {
                let timeout = (ticktime + MEMBER_TIMEOUT_MARGIN) * queue.members.len() as u32;
                let text = format!("timed out waiting for a majority of quorum {}", queue.declaration.name);
                self.handle
                    .host
                    .timeout(timeout, queue_is_down)
                    .await
                    .map_err(|_| error(AmqpError::InternalError, text))?
            } else {
                queue_is_down.await
            };
            let Ok(cause) = response else { return Ok(()) };
            self.handle.cause.set(cause);
        }
    }
}
