//! Temporary queues and topics, which end with their connection, and the advisories about them.

use trace::{EventKind, Name};

use super::connections::Resource;
use super::{ConnectionId, Declaration, Destination, Destinations, Notice, Refusal};

impl Destinations {
    /// Creates a temporary queue or topic with a name of the broker's choice.
    pub fn create_temporary(&mut self, owner: ConnectionId, is_topic: bool) -> Result<Destination, Refusal> {
        let broker = self.config.settings.broker_name.replace(['?', ','], "-");
        loop {
            let destination = match is_topic {
                true => Destination::TemporaryTopic(format!("temp-topic://ID:{broker}:{}", self.last_id)),
                false => Destination::Temporary(format!("temp-queue://ID:{broker}:{}", self.last_id)),
            };
            if !self.temporaries.contains_key(&destination) {
                return self.open_temporary(owner, &destination).map(|()| destination);
            }
            self.next_id();
        }
    }

    /// Creates a temporary queue or topic with a name of the client's choice, unless the client has it already.
    pub fn add_temporary(&mut self, owner: ConnectionId, destination: Destination) -> Result<(), Refusal> {
        assert!(destination.is_temporary(), "other destinations are created by `resolve`");
        match self.temporaries.contains_key(&destination) {
            true => self.check_owner(owner, &destination, "create"),
            false => self.open_temporary(owner, &destination),
        }
    }

    fn open_temporary(&mut self, owner: ConnectionId, destination: &Destination) -> Result<(), Refusal> {
        self.acquire(owner, Resource::Temporary)?;
        if destination.is_topic() {
            // The next name of `create_temporary` must differ, also after this topic is deleted.
            self.next_id();
            self.topic(destination.name());
        } else {
            self.create_queue(Declaration::Queue(destination.name().into()), false, None);
        }
        self.temporaries.insert(destination.clone(), owner);
        self.advise(destination, true);
        Ok(())
    }

    pub(super) fn check_owner(
        &self,
        connection: ConnectionId,
        destination: &Destination,
        action: &str,
    ) -> Result<(), Refusal> {
        if !destination.is_temporary() || self.temporaries.get(destination) == Some(&connection) {
            return Ok(());
        }
        let text = format!("Cannot {action} remote temporary destination: {}", destination.name());
        Err(Refusal::jms(text).invalid_destination())
    }

    /// Deletes a temporary destination that has no consumer. Does nothing if it does not exist.
    pub fn remove_temporary(&mut self, owner: ConnectionId, destination: &Destination) -> Result<(), Refusal> {
        if !self.temporaries.contains_key(destination) {
            return Ok(());
        }
        self.check_owner(owner, destination, "delete")?;
        if self.resolve(destination)?.iter().any(|id| !self.queues[id].consumers.is_empty()) {
            return Err(Refusal::jms(format!("Destination: {} still has an active subscription", destination.name())));
        }
        self.delete_temporary(destination);
        Ok(())
    }

    /// Deletes a temporary destination, and cancels its consumers.
    pub fn delete_temporary(&mut self, destination: &Destination) {
        let Ok(queues) = self.resolve(destination) else { return };
        queues.into_iter().for_each(|id| self.delete_queue(id, "owner-closed"));
        self.named.remove(destination);
        self.temporaries.remove(destination).into_iter().for_each(|owner| self.release(owner, Resource::Temporary));
        if destination.is_topic() {
            self.topics.remove(destination.name());
            let (exchange, exchange_type) = (Name::bounded(destination.name()), Name::new("fanout"));
            self.emit(EventKind::ExchangeChanged { exchange, exchange_type, exists: false, index: 0 });
        }
        self.advise(destination, false);
    }

    /// Starts or ends the connection's [`Notice::TemporaryChanged`]. The first ones name the existing destinations.
    pub fn watch_temporaries(&mut self, connection: ConnectionId, watches: bool) {
        self.connections.entry(connection).and_modify(|it| it.watches_temporaries = watches);
        for destination in self.temporaries.keys().filter(|_| watches).cloned().collect::<Vec<_>>() {
            self.notify(connection, Notice::TemporaryChanged { destination, exists: true });
        }
    }

    fn advise(&mut self, destination: &Destination, exists: bool) {
        let watchers = self.connections.iter().filter(|(_, it)| it.watches_temporaries).map(|(id, _)| *id);
        for connection in watchers.collect::<Vec<_>>() {
            self.notify(connection, Notice::TemporaryChanged { destination: destination.clone(), exists });
        }
    }
}
