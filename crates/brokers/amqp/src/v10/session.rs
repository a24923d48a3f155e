//! A session (section 2.5): its windows, and attaching and detaching its links.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;

use super::link::{Link, Phase, opposite};
use super::output::Context;
use super::sending::{Queued, Unsettled};
use super::{
    AmqpError, Attach, Begin, ConnectionError, Detach, DetachCause, Detachment, End, Error, Flow, Handle, LinkId,
    Output, Performative, Role, SessionError, Transactional, attach_response, error,
};

/// A broken rule that ends more than a link.
pub(super) enum Violation {
    Session(Error),
    Connection(Error),
}

/// Handles are this end's, unless their name says otherwise.
#[derive(Default)]
pub(super) struct Session {
    pub channel: u16,
    /// Whether the peer's begin has arrived.
    pub has_peer: bool,
    /// Whether this end has sent end, and ignores all but the peer's.
    pub is_ending: bool,
    pub links: BTreeMap<u32, Link>,
    /// This end's handle for each handle of the peer.
    handles: BTreeMap<u32, u32>,
    handle_max: u32,
    pub next_incoming_id: u32,
    /// The number of transfer frames that the peer may still send.
    pub incoming_window: u32,
    pub next_outgoing_id: u32,
    /// The number of transfer frames that this end may still send.
    pub peer_window: u32,
    pub next_delivery_id: u32,
    /// Messages that wait for the peer's window.
    pub queue: VecDeque<Queued>,
    /// Sent deliveries without an outcome, by delivery id.
    pub sent: BTreeMap<u32, Unsettled>,
    /// The handles of received deliveries without an outcome, by delivery id.
    pub received: BTreeMap<u32, u32>,
}

impl Session {
    /// Sends begin, as a response if the peer's channel is known.
    pub fn begin(channel: u16, remote_channel: Option<u16>, ctx: &mut Context) -> Session {
        let config = &ctx.config;
        let (next_outgoing_id, handle_max) = (config.next_outgoing_id, config.handle_max);
        let incoming_window = if ctx.is_paused { 0 } else { config.incoming_window };
        let begin = Begin {
            remote_channel,
            next_outgoing_id,
            incoming_window,
            outgoing_window: config.outgoing_window,
            handle_max: Handle(handle_max),
            offered_capabilities: None,
            desired_capabilities: None,
            properties: None,
        };
        ctx.send(channel, Performative::Begin(begin));
        Session { channel, next_outgoing_id, incoming_window, handle_max, ..Session::default() }
    }

    pub fn on_begin(&mut self, begin: &Begin) {
        self.has_peer = true;
        self.handle_max = self.handle_max.min(begin.handle_max.0);
        (self.next_incoming_id, self.peer_window) = (begin.next_outgoing_id, begin.incoming_window);
    }

    pub fn end(&mut self, error: Option<Error>, ctx: &mut Context) {
        if !std::mem::replace(&mut self.is_ending, true) {
            self.detach_all(DetachCause::SessionEnded, error.as_ref(), ctx);
            let error = ctx.report(error, false);
            ctx.send(self.channel, Performative::End(End { error }));
        }
    }

    pub fn detach_all(&mut self, cause: DetachCause, error: Option<&Error>, ctx: &mut Context) {
        for link in std::mem::take(&mut self.links).into_values() {
            match link.phase {
                Phase::Active => {
                    ctx.outputs
                        .push(Output::Detached(link.id, Detachment { cause, closed: false, error: error.cloned() }));
                }
                Phase::DetachSent if cause == DetachCause::SessionEnded => {
                    ctx.outputs.push(Output::DetachConfirmed(link.id, error.cloned()));
                }
                _ => {}
            }
        }
    }

    pub fn on_performative(
        &mut self,
        performative: Performative,
        message: Bytes,
        ctx: &mut Context,
    ) -> Result<(), Violation> {
        match performative {
            _ if self.is_ending => Ok(()),
            Performative::Attach(attach) => self.on_attach(Box::new(attach), ctx),
            Performative::Flow(flow) => self.on_flow(&flow, ctx),
            Performative::Transfer(transfer) => self.on_transfer(transfer, message, ctx),
            Performative::Detach(detach) => self.on_detach(detach, ctx),
            Performative::Disposition(disposition) => {
                self.on_disposition(disposition, ctx);
                Ok(())
            }
            other => unreachable!("the connection handles {other:?}"),
        }
    }

    pub fn link_mut(&mut self, handle: u32) -> &mut Link {
        self.links.get_mut(&handle).expect("a handle in use has a link")
    }

    pub fn own_handle(&self, Handle(peer_handle): &Handle) -> Result<u32, Violation> {
        let unknown = || error(SessionError::UnattachedHandle, format!("handle {peer_handle} is not attached"));
        self.handles.get(peer_handle).copied().ok_or_else(|| Violation::Session(unknown()))
    }

    /// Returns `None` if no handle is free.
    pub fn add_link(&mut self, name: &str, role: Role, ctx: &mut Context) -> Option<LinkId> {
        let handle = (0..=self.handle_max).find(|handle| !self.links.contains_key(handle))?;
        let id = LinkId { number: ctx.link_count, channel: self.channel, handle };
        ctx.link_count += 1;
        self.links.insert(handle, Link::new(id, name.to_owned(), role));
        Some(id)
    }

    pub fn send_attach(&mut self, handle: u32, mut attach: Attach, ctx: &mut Context) {
        self.link_mut(handle).apply_own_attach(&mut attach);
        let is_to_coordinator = self.link_mut(handle).is_to_coordinator && attach.target.is_some();
        ctx.send_with(
            self.channel,
            Performative::Attach(attach),
            is_to_coordinator.then_some(&Transactional::Coordinator),
        );
        let link = self.link_mut(handle);
        if link.is_usable() && (link.credit > 0 || link.drain) {
            self.report_credit(handle, ctx);
        }
        self.send_owed_flow(handle, ctx);
    }

    fn on_attach(&mut self, attach: Box<Attach>, ctx: &mut Context) -> Result<(), Violation> {
        let (peer_handle, role) = (attach.handle.0, opposite(&attach.role));
        if peer_handle > ctx.config.handle_max {
            let text = format!("handle {peer_handle} exceeds handle-max {}", ctx.config.handle_max);
            return Err(Violation::Connection(error(ConnectionError::FramingError, text)));
        }
        if self.handles.contains_key(&peer_handle) {
            return Err(Violation::Connection(error(
                SessionError::HandleInUse,
                format!("handle {peer_handle} is in use"),
            )));
        }
        let requested = self.links.values().find(|it| it.peer.is_none() && it.role == role && it.name == attach.name);
        let id = match requested {
            Some(link) => link.id,
            None => {
                let none_free = || error(AmqpError::ResourceLimitExceeded, "no handle is free for the link");
                self.add_link(&attach.name, role, ctx).ok_or_else(|| Violation::Session(none_free()))?
            }
        };
        self.handles.insert(peer_handle, id.handle);
        let link = self.link_mut(id.handle);
        link.apply_peer_attach(attach.clone());
        link.is_to_coordinator = ctx.transactional.is_some() && !link.has_sent_attach;
        if link.phase == Phase::Active {
            ctx.outputs.extend(link.is_to_coordinator.then_some(Output::Transactional(Transactional::Coordinator)));
            ctx.outputs.push(if link.has_sent_attach {
                Output::Attached(id, attach)
            } else {
                Output::AttachRequested(id, attach)
            });
        }
        Ok(())
    }

    pub fn detach(&mut self, handle: u32, closed: bool, error: Option<Error>, ctx: &mut Context) {
        let link = self.link_mut(handle);
        let (id, phase) = (link.id, std::mem::replace(&mut link.phase, Phase::DetachSent));
        if phase == Phase::DetachSent {
            return;
        }
        if let Some(request) = link.peer.as_ref().filter(|_| !link.has_sent_attach) {
            let refusal = Attach { source: None, target: None, ..attach_response(request) };
            self.send_attach(handle, refusal, ctx);
        }
        let sent_error = ctx.report(error.clone(), false);
        ctx.send(self.channel, Performative::Detach(Detach { handle: Handle(handle), closed, error: sent_error }));
        if phase == Phase::Active {
            self.release(id, Detachment { cause: DetachCause::Local, closed, error }, ctx);
        } else {
            self.links.remove(&handle);
        }
    }

    fn on_detach(
        &mut self,
        Detach { handle: peer_handle, closed, error }: Detach,
        ctx: &mut Context,
    ) -> Result<(), Violation> {
        let handle = self.own_handle(&peer_handle)?;
        self.handles.remove(&peer_handle.0);
        let link = self.link_mut(handle);
        let id = link.id;
        if std::mem::replace(&mut link.phase, Phase::DetachReceived) == Phase::DetachSent {
            self.links.remove(&handle);
            ctx.outputs.push(Output::DetachConfirmed(id, error));
            return Ok(());
        }
        self.release(id, Detachment { cause: DetachCause::Peer, closed, error }, ctx);
        if !ctx.config.defers_detach {
            self.detach(handle, closed, None, ctx);
        }
        Ok(())
    }

    /// Forgets the deliveries of a link that has ended, and reports the end.
    fn release(&mut self, id: LinkId, detachment: Detachment, ctx: &mut Context) {
        self.link_mut(id.handle).receiving.partial = None;
        self.queue.retain(|it| it.handle != id.handle);
        self.sent.retain(|_, it| it.handle != id.handle);
        self.received.retain(|_, handle| *handle != id.handle);
        ctx.outputs.push(Output::Detached(id, detachment));
    }

    fn on_flow(&mut self, flow: &Flow, ctx: &mut Context) -> Result<(), Violation> {
        let handle = flow.handle.as_ref().map(|it| self.own_handle(it)).transpose()?;
        // Section 2.5.6: frames that the peer had not seen count against its window.
        let unseen = self.next_outgoing_id.wrapping_sub(flow.next_incoming_id.unwrap_or(ctx.config.next_outgoing_id));
        self.peer_window = flow.incoming_window.saturating_sub(unseen);
        self.send_queued(ctx);
        match handle.map(|it| &self.links[&it]) {
            Some(link) if link.phase != Phase::Active => {}
            Some(link) if link.role == Role::Sender => self.on_receiver_flow(link.id.handle, flow, ctx),
            Some(link) => self.on_sender_flow(link.id.handle, flow, ctx),
            None if flow.echo => self.send_flow(None, ctx),
            None => {}
        }
        Ok(())
    }

    /// Announces a full incoming window, or none while the connection is paused.
    pub fn restore_window(&mut self, ctx: &mut Context) {
        if !ctx.is_paused {
            self.incoming_window = ctx.config.incoming_window;
        }
        self.send_flow(None, ctx);
    }

    /// Sends the link's flow if one is due. A flow that overtook queued transfers would count them before they arrive.
    pub fn send_owed_flow(&mut self, handle: u32, ctx: &mut Context) {
        let link = self.link_mut(handle);
        if link.is_usable() && link.sending.queued == 0 && std::mem::take(&mut link.owes_flow) {
            self.send_flow(Some(handle), ctx);
        }
    }

    fn send_flow(&mut self, handle: Option<u32>, ctx: &mut Context) {
        if ctx.config.restores_window_in_every_flow && !ctx.is_paused {
            self.incoming_window = ctx.config.incoming_window;
        }
        let link = handle.map(|it| &self.links[&it]);
        let sender = link.filter(|it| it.role == Role::Sender);
        let flow = Flow {
            next_incoming_id: self.has_peer.then_some(self.next_incoming_id),
            incoming_window: if ctx.is_paused { 0 } else { self.incoming_window },
            next_outgoing_id: self.next_outgoing_id,
            outgoing_window: ctx.config.outgoing_window,
            handle: handle.map(Handle),
            // A receiver learns the count from the sender's attach.
            delivery_count: sender.or(link.filter(|it| it.peer.is_some())).map(|it| it.delivery_count),
            link_credit: link.map(|it| it.credit),
            available: sender.filter(|_| ctx.config.reports_available).map(|it| it.sending.available),
            drain: link.is_some_and(|it| it.drain),
            echo: false,
            properties: None,
        };
        ctx.send(self.channel, Performative::Flow(flow));
    }
}
