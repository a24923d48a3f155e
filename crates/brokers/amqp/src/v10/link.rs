//! The state of one link (section 2.6), and the attach frames that request it and grant it.

use std::collections::VecDeque;

use super::receiving::PartialDelivery;
use super::{Attach, Handle, ReceiverSettleMode, Role, SenderSettleMode, Source, Target, TargetArchetype};

/// Identifies a link in its connection. Unlike a handle, an id is never used again. Ids are ordered by the age of their links.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LinkId {
    pub(super) number: u64,
    pub(super) channel: u16,
    pub(super) handle: u32,
}

impl LinkId {
    /// The number of earlier links of the connection.
    pub fn number(self) -> u64 {
        self.number
    }

    /// This end's channel of the link's session.
    pub fn channel(self) -> u16 {
        self.channel
    }
}

/// An attach with the standard's defaults, for the end with this `role`. The connection fills in the handle.
pub fn attach_request(name: &str, role: Role, source: Option<Source>, target: Option<Target>) -> Attach {
    Attach {
        name: name.to_owned(),
        handle: Handle(0),
        initial_delivery_count: (role == Role::Sender).then_some(0),
        role,
        snd_settle_mode: SenderSettleMode::Mixed,
        rcv_settle_mode: ReceiverSettleMode::First,
        source: source.map(Box::new),
        target: target.map(|it| Box::new(TargetArchetype::Target(it))),
        unsettled: None,
        incomplete_unsettled: false,
        max_message_size: None,
        offered_capabilities: None,
        desired_capabilities: None,
        properties: None,
    }
}

/// The response that grants a request as it is: the other role, with the same name, termini and settlement modes.
pub fn attach_response(request: &Attach) -> Attach {
    Attach {
        snd_settle_mode: request.snd_settle_mode.clone(),
        rcv_settle_mode: request.rcv_settle_mode.clone(),
        source: request.source.clone(),
        target: request.target.clone(),
        ..attach_request(&request.name, opposite(&request.role), None, None)
    }
}

/// The target of an attach.
pub fn target_of(attach: &Attach) -> Option<&Target> {
    attach.target.as_deref().map(|TargetArchetype::Target(target)| target)
}

pub(super) fn opposite(role: &Role) -> Role {
    if *role == Role::Sender { Role::Receiver } else { Role::Sender }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// Neither end has sent detach.
    Active,
    DetachSent,
    /// The caller has yet to respond to the peer's detach.
    DetachReceived,
}

pub(super) struct Link {
    pub id: LinkId,
    pub name: String,
    /// This end's role.
    pub role: Role,
    pub phase: Phase,
    pub has_sent_attach: bool,
    /// Whether the peer's attach has the coordinator as its target.
    pub is_to_coordinator: bool,
    /// The peer's attach, once it has arrived.
    pub peer: Option<Box<Attach>>,
    /// The sender's count of deliveries, as far as this end knows it.
    pub delivery_count: u32,
    pub credit: u32,
    /// The receiver's latest drain flag.
    pub drain: bool,
    /// Whether the sender has yet to report that the credit is used up.
    pub is_draining: bool,
    /// Whether a flow is due as soon as the attach and the queued transfers are sent.
    pub owes_flow: bool,
    pub sending: Sending,
    pub receiving: Receiving,
}

/// The state that only a sender uses.
#[derive(Default)]
pub(super) struct Sending {
    pub mode: SenderSettleMode,
    pub initial_delivery_count: u32,
    pub next_number: u64,
    /// The number of messages that wait for the session's window.
    pub queued: usize,
    pub available: u32,
    pub next_tag: u32,
    pub free_tags: VecDeque<u32>,
}

/// The state that only a receiver uses.
#[derive(Default)]
pub(super) struct Receiving {
    pub mode: ReceiverSettleMode,
    pub max_message_size: Option<u64>,
    /// The number of deliveries that are accepted. More than the credit after that was lowered, since transfers may be on their way.
    pub allowed: u32,
    pub partial: Option<PartialDelivery>,
}

impl Link {
    pub fn new(id: LinkId, name: String, role: Role) -> Link {
        Link {
            id,
            name,
            role,
            phase: Phase::Active,
            has_sent_attach: false,
            is_to_coordinator: false,
            peer: None,
            delivery_count: 0,
            credit: 0,
            drain: false,
            is_draining: false,
            owes_flow: false,
            sending: Sending::default(),
            receiving: Receiving::default(),
        }
    }

    /// Whether this end has attached the link, and neither end has detached it.
    pub fn is_usable(&self) -> bool {
        self.has_sent_attach && self.phase == Phase::Active
    }

    /// Completes this end's attach, and takes the link's settings from it.
    pub fn apply_own_attach(&mut self, attach: &mut Attach) {
        (attach.handle, attach.role) = (Handle(self.id.handle), self.role.clone());
        attach.name.clone_from(&self.name);
        if self.role == Role::Sender {
            self.delivery_count = *attach.initial_delivery_count.get_or_insert(0);
            self.sending.initial_delivery_count = self.delivery_count;
            self.sending.mode = attach.snd_settle_mode.clone();
        } else {
            self.receiving.mode = attach.rcv_settle_mode.clone();
            self.receiving.max_message_size = attach.max_message_size.filter(|it| *it > 0);
        }
        self.has_sent_attach = true;
    }

    pub fn apply_peer_attach(&mut self, attach: Box<Attach>) {
        if self.role == Role::Receiver {
            self.delivery_count = attach.initial_delivery_count.unwrap_or(0);
        }
        self.peer = Some(attach);
    }
}
