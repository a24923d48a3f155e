//! The methods of a connection that act on one link.

use bytes::Bytes;

use super::link::{Link, Phase};
use super::output::Context;
use super::session::Session;
use super::{Accepted, Attach, Connection, DeliveryState, Error, LinkId, Outcome, Role, SendError, Transactional};
use crate::Restriction;

impl Connection {
    /// Requests a link from the peer. Returns `None` if the session has ended or has no free handle.
    pub fn attach(&mut self, channel: u16, attach: Attach) -> Option<LinkId> {
        let session = self.sessions.get_mut(&channel).filter(|it| !it.is_ending)?;
        let link = session.add_link(&attach.name, attach.role.clone(), &mut self.ctx)?;
        session.send_attach(link.handle, attach, &mut self.ctx);
        Some(link)
    }

    /// Grants the peer's request for a link. [`super::attach_response`] gives a `response` to start from. Credit that the peer has given
    /// in the meantime is reported now.
    pub fn accept_link(&mut self, link: LinkId, response: Attach) {
        if self.link(link).is_some_and(|it| !it.has_sent_attach) {
            let (session, ctx) = self.session_of(link);
            session.send_attach(link.handle, response, ctx);
        }
    }

    /// Refuses the peer's request for a link: an attach without termini, then a detach with the error (section 2.6.3).
    pub fn refuse_link(&mut self, link: LinkId, error: Error) {
        self.detach(link, true, Some(error));
    }

    /// Like [`Connection::refuse_link`], with a restriction for [`super::Output::ErrorSent`].
    pub fn refuse_link_because_of(&mut self, link: LinkId, error: Error, restriction: Option<Restriction>) {
        self.ctx.restriction = restriction;
        self.refuse_link(link, error);
        // A link that has ended already reports nothing.
        self.ctx.restriction = None;
    }

    /// Detaches a link, or with [`super::Config::defers_detach`] responds to the peer's detach. Messages that wait for the session's
    /// window are not sent.
    pub fn detach(&mut self, link: LinkId, closed: bool, error: Option<Error>) {
        if self.link(link).is_some() {
            let (session, ctx) = self.session_of(link);
            session.detach(link.handle, closed, error, ctx);
        }
    }

    /// The peer's attach for a link that has not ended.
    pub fn peer_attach(&self, link: LinkId) -> Option<&Attach> {
        self.link(link).filter(|it| it.phase == Phase::Active)?.peer.as_deref()
    }

    /// The number of messages that the link's sender may send, as far as this end knows. 0 for a link that is not attached.
    pub fn credit(&self, link: LinkId) -> u32 {
        self.usable_link(link).map_or(0, |it| it.credit)
    }

    /// Whether the receiver has requested a drain of the link, and the sender has not finished.
    pub fn is_draining(&self, link: LinkId) -> bool {
        self.usable_link(link).is_some_and(|it| it.is_draining)
    }

    /// Sender: the number of the link's messages that wait for the session's window.
    pub fn queued(&self, link: LinkId) -> usize {
        self.usable_link(link).map_or(0, |it| it.sending.queued)
    }

    /// Sender: uses one credit to send an encoded message, as soon as the session's window allows. `settled` applies only if the link's
    /// settlement mode is mixed. Returns the number of earlier messages on the link, by which [`super::Output::Settled`] names this one.
    ///
    /// # Errors
    /// If the link is not attached or has no credit, or the message is too large for the receiver.
    ///
    /// # Panics
    /// If this end is the link's receiver.
    pub fn send(&mut self, link: LinkId, message: Bytes, settled: bool) -> Result<u64, SendError> {
        let (session, ctx) = self.session_as(link, &Role::Sender).ok_or(SendError::Detached)?;
        session.send(link.handle, message, settled, ctx)
    }

    /// Sender: gives back the remaining credit if the receiver has requested a drain of the link, and otherwise does nothing.
    ///
    /// # Panics
    /// If this end is the link's receiver.
    pub fn finish_drain(&mut self, link: LinkId) {
        if let Some((session, ctx)) = self.session_as(link, &Role::Sender) {
            session.finish_drain(link.handle, ctx);
        }
    }

    /// Sender: sets `available` for later flows, with [`super::Config::reports_available`].
    ///
    /// # Panics
    /// If this end is the link's receiver.
    pub fn set_available(&mut self, link: LinkId, available: u32) {
        if let Some((session, _)) = self.session_as(link, &Role::Sender) {
            session.link_mut(link.handle).sending.available = available;
        }
    }

    /// Receiver: replaces the link's credit. With `drain`, the sender uses it up or gives it back at once.
    ///
    /// # Panics
    /// If this end is the link's sender.
    pub fn set_credit(&mut self, link: LinkId, credit: u32, drain: bool) {
        if let Some((session, ctx)) = self.session_as(link, &Role::Receiver) {
            session.set_credit(link.handle, credit, drain, ctx);
        }
    }

    /// Receiver: sends the outcome of a delivery, unless that is already settled.
    ///
    /// # Panics
    /// If this end is the link's sender.
    pub fn settle(&mut self, link: LinkId, id: u32, outcome: Outcome) {
        self.settle_all(link, &[id], outcome);
    }

    /// Receiver: sends one outcome for several deliveries, with one disposition for each run of consecutive ids.
    ///
    /// # Panics
    /// If this end is the link's sender.
    pub fn settle_all(&mut self, link: LinkId, ids: &[u32], outcome: Outcome) {
        if let Some((session, ctx)) = self.session_as(link, &Role::Receiver) {
            session.settle(link.handle, ids, &outcome.into(), None, ctx);
        }
    }

    /// Receiver: accepts a delivery in a transaction, or responds to a declare.
    ///
    /// # Panics
    /// If this end is the link's sender.
    pub fn settle_transactional(&mut self, link: LinkId, id: u32, part: &Transactional) {
        if let Some((session, ctx)) = self.session_as(link, &Role::Receiver) {
            session.settle(link.handle, &[id], &DeliveryState::Accepted(Accepted {}), Some(part), ctx);
        }
    }

    /// Sender: whether the delivery with this number is unsettled, as it may be after an outcome in a transaction.
    pub fn is_unsettled(&self, link: LinkId, number: u64) -> bool {
        self.usable_link(link).is_some() && self.sessions[&link.channel].unsettled_id(link.handle, number).is_some()
    }

    /// Sender: settles a delivery that a committed transaction has accepted, unless the receiver has settled it.
    ///
    /// # Panics
    /// If this end is the link's receiver.
    pub fn settle_committed(&mut self, link: LinkId, number: u64) {
        if let Some((session, ctx)) = self.session_as(link, &Role::Sender) {
            session.settle_committed(link.handle, number, ctx);
        }
    }

    fn link(&self, id: LinkId) -> Option<&Link> {
        self.sessions.get(&id.channel)?.links.get(&id.handle).filter(|link| link.id == id)
    }

    fn usable_link(&self, id: LinkId) -> Option<&Link> {
        self.link(id).filter(|link| link.is_usable())
    }

    fn session_of(&mut self, id: LinkId) -> (&mut Session, &mut Context) {
        (self.sessions.get_mut(&id.channel).expect("a link has a session"), &mut self.ctx)
    }

    fn session_as(&mut self, id: LinkId, role: &Role) -> Option<(&mut Session, &mut Context)> {
        assert_eq!(self.usable_link(id)?.role, *role, "the method is for the link's other end");
        Some(self.session_of(id))
    }
}
