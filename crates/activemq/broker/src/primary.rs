//! The primary's state, and the loop that passes outputs between its destinations and its connections.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use amqp::v10;
use host::{Host, Notify, Task, Time};
use trace::{EventId, EventKind};

use crate::config::Config;
use crate::connection::{Client, server_config};
use crate::destinations::{Batch, ConnectionId, Destinations, Output};

pub struct Primary {
    pub host: Host,
    pub config: Rc<Config>,
    pub amqp: Rc<v10::Config>,
    pub destinations: Destinations,
    pub clients: BTreeMap<ConnectionId, Client>,
    /// The connections whose cores may have outputs.
    pub changed: BTreeSet<ConnectionId>,
    pub tasks: BTreeMap<ConnectionId, Task>,
    /// Notified when there is something to write to the journal.
    pub has_records: Rc<Notify>,
    /// Notified when a queue waits for the next checkpoint.
    pub needs_checkpoint: Rc<Notify>,
    pub is_stopping: bool,
    pub cause: EventId,
}

/// The tasks' access to the primary.
#[derive(Clone)]
pub struct Handle(Rc<RefCell<Primary>>);

impl Handle {
    pub fn new(host: &Host, config: Rc<Config>, destinations: Destinations) -> Handle {
        Handle(Rc::new(RefCell::new(Primary {
            host: host.clone(),
            amqp: Rc::new(server_config(&config.settings)),
            config,
            destinations,
            clients: BTreeMap::new(),
            changed: BTreeSet::new(),
            tasks: BTreeMap::new(),
            has_records: Rc::default(),
            needs_checkpoint: Rc::default(),
            is_stopping: false,
            cause: host.started(),
        })))
    }

    /// Gives the primary an input, and carries out all that follows from it.
    pub fn on<T>(&self, cause: EventId, input: impl FnOnce(&mut Primary) -> T) -> T {
        let primary = &mut *self.0.borrow_mut();
        (primary.cause, primary.destinations.wall) = (cause, primary.host.wall());
        let result = input(primary);
        primary.run_to_completion();
        result
    }

    /// Returns whether a connection waits for a send, and the time of its next timer; `None` once it has ended.
    pub fn client_status(&self, connection: ConnectionId) -> Option<(bool, Duration)> {
        self.0.borrow().clients.get(&connection).map(|client| (client.is_waiting(), client.next_timer()))
    }

    /// Returns the records that wait for the journal, and the primary's latest event.
    pub fn take_batch(&self) -> (Batch, EventId) {
        let primary = &mut *self.0.borrow_mut();
        (std::mem::take(&mut primary.destinations.batch), primary.cause)
    }
}

impl Primary {
    /// The time for the connections' cores.
    pub fn now(&self) -> Duration {
        self.host.now().since(Time::ZERO)
    }

    pub fn emit(&mut self, kind: EventKind) {
        // One input may dispatch a whole prefetch, and none of those messages is the cause of another.
        let is_dispatch = matches!(kind, EventKind::MessageAssigned { .. });
        let event = self.host.emit(self.cause, kind);
        if !is_dispatch {
            self.cause = event;
        }
    }

    fn run_to_completion(&mut self) {
        loop {
            self.apply_destination_outputs();
            if let Some(connection) = self.changed.pop_first() {
                self.apply_connection_outputs(connection);
                continue;
            }
            self.destinations.check_limits();
            if self.destinations.outputs.is_empty() {
                break;
            }
        }
        if !self.destinations.batch.is_empty() {
            self.has_records.notify_one();
        }
    }

    pub fn apply_destination_outputs(&mut self) {
        while let Some(output) = self.destinations.outputs.pop_front() {
            match output {
                Output::Event(kind) => self.emit(kind),
                Output::LimitReached(setting, bytes) => {
                    let text = format!("has used up its {bytes} bytes").into();
                    self.emit(EventKind::LimitReached { setting: setting.into(), subject: self.host.name(), text });
                }
                Output::Deliver { connection, consumer, entry, message, delivery_count } => {
                    let wall = self.destinations.wall;
                    self.with_client(connection, |it| it.deliver(consumer, entry, &message, delivery_count, wall));
                }
                Output::Completed(connection, result) => self.with_client(connection, |client| client.complete(result)),
                Output::Cancelled(connection, consumer) => {
                    self.with_client(connection, |client| client.cancel(consumer))
                }
                Output::ConsumerQueueCreated => self.needs_checkpoint.notify_one(),
            }
        }
    }

    /// Does nothing if the connection has ended.
    pub fn with_client(&mut self, connection: ConnectionId, change: impl FnOnce(&mut Client)) {
        if let Some(client) = self.clients.get_mut(&connection) {
            change(client);
            self.changed.insert(connection);
        }
    }

    /// Drops all connections, and records that the broker is no longer the primary.
    pub fn stop(&mut self) {
        std::mem::take(&mut self.tasks).values().for_each(Task::cancel);
        self.clients.clear();
        self.destinations.stop();
    }
}
