//! The server's side of a channel: delivery tags, acknowledgements, prefetch, publisher confirms and transactions.

use std::collections::BTreeMap;

use amq_protocol_types::ShortString;

use super::assembler::{Command, Content};
use super::exception::{Exception, ReplyCode};
use super::method::Method;
use super::properties::Properties;

/// Something that the broker must do for a command. `T` is the broker's handle to a delivered message.
#[derive(Clone, Debug, PartialEq)]
pub enum Action<T> {
    /// Send this method to the client.
    Respond(Method),
    /// Route and store a message.
    Publish(Box<Publish>),
    /// Settle these delivered messages, which are in the order of delivery.
    Settle(Vec<T>, Settlement),
    /// Send `tx.commit-ok` once the actions before this one are durable.
    Commit,
    /// Execute a method on exchanges, queues or consumers.
    Execute(Method),
}

/// A published message.
#[derive(Clone, Debug, PartialEq)]
pub struct Publish {
    /// The exchange's name; empty for the default exchange.
    pub exchange: ShortString,
    /// The key that the exchange routes by.
    pub routing_key: ShortString,
    /// Whether the message is returned if no queue gets it.
    pub mandatory: bool,
    /// The message as the client sent it.
    pub content: Content,
    /// The decoded form of the content's properties.
    pub properties: Properties,
    /// In confirm mode, the tag for the broker's `basic.ack` or `basic.nack`, from 1.
    pub confirm_tag: Option<u64>,
}

/// The outcome that a consumer chose for a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Settlement {
    /// The message is processed, and is removed.
    Ack,
    /// The message goes back to its queue.
    Requeue,
    /// The message is dropped or dead-lettered.
    Discard,
}

/// The limits of unacknowledged messages from `basic.qos`. 0 means unlimited.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Prefetch {
    /// The limit for each consumer that starts from now on.
    pub per_consumer: u16,
    /// The limit for all of the channel's consumers together.
    pub global: u16,
}

/// Delivered messages by their delivery tag.
type Deliveries<T> = BTreeMap<u64, T>;

enum Mode<T> {
    Plain,
    Confirm {
        last_tag: u64,
    },
    /// Publishes and settlements wait here until the commit.
    Transaction {
        publishes: Vec<Publish>,
        settlements: Vec<(Deliveries<T>, Settlement)>,
    },
}

/// One open channel.
pub struct Channel<T> {
    mode: Mode<T>,
    prefetch: Prefetch,
    last_delivery_tag: u64,
    unacked: Deliveries<T>,
}

impl<T> Default for Channel<T> {
    fn default() -> Self {
        Channel { mode: Mode::Plain, prefetch: Prefetch::default(), last_delivery_tag: 0, unacked: BTreeMap::new() }
    }
}

impl<T> Channel<T> {
    /// The limits that the client has set.
    pub fn prefetch(&self) -> Prefetch {
        self.prefetch
    }

    /// Whether publishes and settlements wait for `tx.commit`.
    pub fn is_transactional(&self) -> bool {
        matches!(self.mode, Mode::Transaction { .. })
    }

    /// Removes the transaction's publishes, for a broker that routes them at once and keeps them until the commit itself.
    pub fn take_uncommitted(&mut self) -> Vec<Publish> {
        match &mut self.mode {
            Mode::Transaction { publishes, .. } => std::mem::take(publishes),
            Mode::Plain | Mode::Confirm { .. } => Vec::new(),
        }
    }

    /// The earliest delivery that the client has not settled.
    pub fn oldest_unacked(&self) -> Option<&T> {
        self.unacked.values().next()
    }

    /// Returns the delivery tag for a message, and keeps `message` until the client settles it. Pass `None` with automatic acknowledgement.
    pub fn deliver(&mut self, message: Option<T>) -> u64 {
        self.last_delivery_tag += 1;
        self.unacked.extend(message.map(|message| (self.last_delivery_tag, message)));
        self.last_delivery_tag
    }

    /// Returns the messages to requeue when the channel closes, in the order of delivery. An open transaction is rolled back.
    pub fn close(mut self) -> Vec<T> {
        self.roll_back();
        self.unacked.into_values().collect()
    }

    /// Handles a client's command.
    ///
    /// # Errors
    /// If the command is not allowed. Pass the error to [`super::Connection::fail`].
    pub fn handle(&mut self, command: Command) -> Result<Vec<Action<T>>, Exception> {
        let id = command.method.id();
        self.dispatch(command).map_err(|exception| match exception.code {
            ReplyCode::InternalError => exception,
            _ => exception.caused_by(id),
        })
    }

    fn dispatch(&mut self, Command { method, content }: Command) -> Result<Vec<Action<T>>, Exception> {
        let respond = |method| Ok(vec![Action::Respond(method)]);
        let not_implemented = |text: &str| Err(Exception::new(ReplyCode::NotImplemented, text));
        let rejection = |requeue| if requeue { Settlement::Requeue } else { Settlement::Discard };
        match method {
            Method::BasicPublish { immediate: true, .. } => not_implemented("immediate=true"),
            Method::BasicPublish { exchange, routing_key, mandatory, .. } => {
                let content = content.expect("basic.publish has content");
                let properties =
                    Properties::decode(&content.properties).ok_or(Exception::new(ReplyCode::InternalError, ""))?;
                Ok(self.publish(Publish { exchange, routing_key, mandatory, content, properties, confirm_tag: None }))
            }
            Method::BasicAck { delivery_tag, multiple } => self.settle(delivery_tag, multiple, Settlement::Ack),
            Method::BasicNack { delivery_tag, multiple, requeue } => {
                self.settle(delivery_tag, multiple, rejection(requeue))
            }
            Method::BasicReject { delivery_tag, requeue } => self.settle(delivery_tag, false, rejection(requeue)),
            Method::BasicRecover { requeue: false } | Method::BasicRecoverAsync { requeue: false } => {
                not_implemented("requeue=false")
            }
            Method::BasicRecoverAsync { .. } => Ok(vec![self.requeue_all()]),
            Method::BasicRecover { .. } => Ok(vec![self.requeue_all(), Action::Respond(Method::BasicRecoverOk)]),
            Method::BasicQos { prefetch_size: size @ 1.., .. } => {
                not_implemented(&format!("prefetch_size!=0 ({size})"))
            }
            Method::BasicQos { prefetch_count, global_qos, .. } => {
                // In RabbitMQ, a limit per consumer lifts the global limit.
                self.prefetch = match global_qos {
                    true => Prefetch { global: prefetch_count, ..self.prefetch },
                    false => Prefetch { per_consumer: prefetch_count, global: 0 },
                };
                respond(Method::BasicQosOk)
            }
            Method::ChannelFlow { active: false } => not_implemented("active=false"),
            Method::ChannelFlow { active } => respond(Method::ChannelFlowOk { active }),
            Method::ConfirmSelect { nowait } => {
                self.select_confirms()?;
                if nowait { Ok(Vec::new()) } else { respond(Method::ConfirmSelectOk) }
            }
            Method::TxSelect => self.select_transactions().and_then(|()| respond(Method::TxSelectOk)),
            Method::TxCommit => self.commit().ok_or_else(not_transactional),
            Method::TxRollback if self.roll_back() => respond(Method::TxRollbackOk),
            Method::TxRollback => Err(not_transactional()),
            Method::ExchangeDeclare { .. }
            | Method::ExchangeDelete { .. }
            | Method::ExchangeBind { .. }
            | Method::ExchangeUnbind { .. }
            | Method::QueueDeclare { .. }
            | Method::QueueBind { .. }
            | Method::QueuePurge { .. }
            | Method::QueueDelete { .. }
            | Method::QueueUnbind { .. }
            | Method::BasicConsume { .. }
            | Method::BasicCancel { .. }
            | Method::BasicGet { .. } => Ok(vec![Action::Execute(method)]),
            _ => Err(Exception::new(ReplyCode::CommandInvalid, "unimplemented method")),
        }
    }

    fn publish(&mut self, mut publish: Publish) -> Vec<Action<T>> {
        match &mut self.mode {
            Mode::Plain => {}
            Mode::Confirm { last_tag } => {
                *last_tag += 1;
                publish.confirm_tag = Some(*last_tag);
            }
            Mode::Transaction { publishes, .. } => {
                publishes.push(publish);
                return Vec::new();
            }
        }
        vec![Action::Publish(Box::new(publish))]
    }

    /// Settles `tag`, and with `multiple` all earlier tags. Tag 0 with `multiple` means every unacknowledged message.
    fn settle(&mut self, tag: u64, multiple: bool, settlement: Settlement) -> Result<Vec<Action<T>>, Exception> {
        let settled = match (tag, multiple) {
            (0, true) => std::mem::take(&mut self.unacked),
            _ if !self.unacked.contains_key(&tag) => {
                return Err(precondition_failed(&format!("unknown delivery tag {tag}")));
            }
            _ => self.unacked.extract_if(if multiple { 0 } else { tag }..=tag, |_, _| true).collect(),
        };
        if let Mode::Transaction { settlements, .. } = &mut self.mode {
            settlements.push((settled, settlement));
            return Ok(Vec::new());
        }
        Ok(vec![Action::Settle(settled.into_values().collect(), settlement)])
    }

    fn requeue_all(&mut self) -> Action<T> {
        Action::Settle(std::mem::take(&mut self.unacked).into_values().collect(), Settlement::Requeue)
    }

    fn select_confirms(&mut self) -> Result<(), Exception> {
        match self.mode {
            Mode::Plain => self.mode = Mode::Confirm { last_tag: 0 },
            Mode::Confirm { .. } => {}
            Mode::Transaction { .. } => return Err(precondition_failed("cannot switch from tx to confirm mode")),
        }
        Ok(())
    }

    fn select_transactions(&mut self) -> Result<(), Exception> {
        match self.mode {
            Mode::Plain => self.mode = Mode::Transaction { publishes: Vec::new(), settlements: Vec::new() },
            Mode::Confirm { .. } => return Err(precondition_failed("cannot switch from confirm to tx mode")),
            Mode::Transaction { .. } => {}
        }
        Ok(())
    }

    /// Returns `None` if the channel is not transactional.
    fn commit(&mut self) -> Option<Vec<Action<T>>> {
        let Mode::Transaction { publishes, settlements } = &mut self.mode else { return None };
        let publishes = publishes.drain(..).map(|publish| Action::Publish(Box::new(publish)));
        let settlements = settlements
            .drain(..)
            .map(|(settled, settlement)| Action::Settle(settled.into_values().collect(), settlement));
        Some(publishes.chain(settlements).chain([Action::Commit]).collect())
    }

    /// Drops the transaction's publishes, and makes its settled messages unacknowledged again without requeueing them. Returns false if
    /// the channel is not transactional.
    fn roll_back(&mut self) -> bool {
        let Mode::Transaction { publishes, settlements } = &mut self.mode else { return false };
        publishes.clear();
        self.unacked.extend(settlements.drain(..).flat_map(|(settled, _)| settled));
        true
    }
}

fn precondition_failed(text: &str) -> Exception {
    Exception::new(ReplyCode::PreconditionFailed, text)
}

fn not_transactional() -> Exception {
    precondition_failed("channel is not transactional")
}
