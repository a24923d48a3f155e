//! The sending end of a session's links: credit, splitting messages into transfers, and their outcomes (sections 2.6.7 to 2.6.14).

use std::collections::BTreeMap;

use bytes::Bytes;

use super::frame::encode_performative;
use super::output::Context;
use super::session::Session;
use super::{
    Accepted, DeliveryState, DeliveryTags, Disposition, Flow, Handle, Outcome, Output, Performative, Role, SendError,
    SenderSettleMode, Transfer,
};

/// An upper bound for the frame header and a transfer as [`Session::send_transfer`] writes it, in bytes.
const MAX_TRANSFER_OVERHEAD: usize = 40;

/// A message of which some frames are not sent yet.
pub(super) struct Queued {
    pub handle: u32,
    number: u64,
    is_settled: bool,
    has_started: bool,
    rest: Bytes,
}

/// A sent delivery without an outcome.
pub(super) struct Unsettled {
    pub handle: u32,
    number: u64,
    /// With [`DeliveryTags::Reused`].
    tag: Option<u32>,
}

impl Session {
    pub fn on_receiver_flow(&mut self, handle: u32, flow: &Flow, ctx: &mut Context) {
        let link = self.link_mut(handle);
        if let Some(credit) = flow.link_credit {
            // Deliveries that the receiver had not seen count against the credit.
            let seen = flow.delivery_count.unwrap_or(link.sending.initial_delivery_count);
            link.credit = credit.saturating_sub(link.delivery_count.wrapping_sub(seen));
        }
        (link.drain, link.is_draining) = (flow.drain, flow.drain);
        // The flow at the end of a drain also serves as the echo.
        link.owes_flow |= flow.echo && !flow.drain;
        if link.is_usable() {
            self.report_credit(handle, ctx);
            self.send_owed_flow(handle, ctx);
        }
    }

    pub fn report_credit(&mut self, handle: u32, ctx: &mut Context) {
        let link = self.link_mut(handle);
        ctx.outputs.push(Output::Credit { link: link.id, credit: link.credit, drain: link.drain });
        if link.credit == 0 {
            self.finish_drain(handle, ctx);
        }
    }

    pub fn finish_drain(&mut self, handle: u32, ctx: &mut Context) {
        let link = self.link_mut(handle);
        if std::mem::take(&mut link.is_draining) {
            link.delivery_count = link.delivery_count.wrapping_add(std::mem::take(&mut link.credit));
            link.owes_flow = true;
            self.send_owed_flow(handle, ctx);
        }
    }

    pub fn send(&mut self, handle: u32, message: Bytes, settled: bool, ctx: &mut Context) -> Result<u64, SendError> {
        let link = self.link_mut(handle);
        let size = message.len() as u64;
        if let Some(limit) = link.peer.as_ref().and_then(|it| it.max_message_size).filter(|it| (1..size).contains(it)) {
            return Err(SendError::TooLarge { size, limit });
        }
        link.credit = link.credit.checked_sub(1).ok_or(SendError::NoCredit)?;
        link.delivery_count = link.delivery_count.wrapping_add(1);
        let is_settled = match link.sending.mode {
            SenderSettleMode::Unsettled => false,
            SenderSettleMode::Settled => true,
            SenderSettleMode::Mixed => settled,
        };
        let (number, is_last) = (link.sending.next_number, link.credit == 0);
        link.sending.next_number += 1;
        link.sending.queued += 1;
        self.queue.push_back(Queued { handle, number, is_settled, has_started: false, rest: message });
        self.send_queued(ctx);
        if is_last {
            self.finish_drain(handle, ctx);
        }
        Ok(number)
    }

    pub fn send_queued(&mut self, ctx: &mut Context) {
        while self.peer_window > 0
            && let Some(mut queued) = self.queue.pop_front()
        {
            self.send_transfer(&mut queued, ctx);
            if queued.rest.is_empty() {
                self.link_mut(queued.handle).sending.queued -= 1;
                self.send_owed_flow(queued.handle, ctx);
            } else {
                self.queue.push_front(queued);
            }
        }
    }

    /// Sends the next frame of a message.
    fn send_transfer(&mut self, queued: &mut Queued, ctx: &mut Context) {
        let mut transfer = Transfer {
            handle: Handle(queued.handle),
            delivery_id: None,
            delivery_tag: None,
            message_format: None,
            settled: Some(queued.is_settled),
            more: true,
            rcv_settle_mode: None,
            state: None,
            resume: false,
            aborted: false,
            batchable: false,
        };
        // The id is assigned this late because a detach removes queued messages, and receivers refuse gaps in the ids.
        if !std::mem::replace(&mut queued.has_started, true) {
            let (id, tag) = self.start_delivery(queued, ctx.config.delivery_tags);
            (transfer.delivery_id, transfer.delivery_tag, transfer.message_format) =
                (Some(id), Some(tag.into()), Some(0));
        }
        let room = ctx.frame_limit - MAX_TRANSFER_OVERHEAD;
        let part = queued.rest.split_to(room.min(queued.rest.len()));
        transfer.more = !queued.rest.is_empty();
        ctx.send_frame(encode_performative(self.channel, &Performative::Transfer(transfer), &part));
        self.next_outgoing_id = self.next_outgoing_id.wrapping_add(1);
        self.peer_window -= 1;
    }

    /// Returns the delivery's id and tag.
    fn start_delivery(&mut self, queued: &Queued, tags: DeliveryTags) -> (u32, Vec<u8>) {
        let id = self.next_delivery_id;
        self.next_delivery_id = id.wrapping_add(1);
        let sending = &mut self.link_mut(queued.handle).sending;
        let tag = (tags == DeliveryTags::Reused && !queued.is_settled).then(|| {
            sending.free_tags.pop_front().unwrap_or_else(|| {
                sending.next_tag += 1;
                sending.next_tag - 1
            })
        });
        if !queued.is_settled {
            self.sent.insert(id, Unsettled { handle: queued.handle, number: queued.number, tag });
        }
        let bytes = match (tags, tag) {
            (DeliveryTags::DeliveryId, _) => id.to_be_bytes().to_vec(),
            (DeliveryTags::Reused, Some(tag)) => tag.to_be_bytes()[(tag | 1).leading_zeros() as usize / 8..].to_vec(),
            (DeliveryTags::Reused, None) => Vec::new(),
        };
        (id, bytes)
    }

    pub fn on_disposition(&mut self, disposition: Disposition, ctx: &mut Context) {
        let (first, last) = (disposition.first, disposition.last.unwrap_or(disposition.first));
        if disposition.role == Role::Sender {
            if disposition.settled {
                remove_range(&mut self.received, first, last);
            }
            return;
        }
        let outcome = disposition.state.clone().and_then(outcome_of);
        if outcome.is_none() && !disposition.settled {
            return;
        }
        let (deliveries, part) = (remove_range(&mut self.sent, first, last), ctx.transactional.take());
        // An outcome in a transaction is provisional: the receiver may give another after a rollback (section 4.4.4).
        let settled = disposition.settled || part.is_none();
        // A receiver in the mode `second` settles only after the sender has.
        if !disposition.settled && !deliveries.is_empty() {
            let response = Disposition { role: Role::Sender, settled, batchable: false, ..disposition };
            ctx.send_with(self.channel, Performative::Disposition(response), part.as_ref());
        }
        for (id, delivery) in deliveries {
            let link = self.link_mut(delivery.handle);
            ctx.outputs.extend(part.clone().map(Output::Transactional));
            ctx.outputs.push(Output::Settled { link: link.id, number: delivery.number, outcome: outcome.clone() });
            if settled {
                link.sending.free_tags.extend(delivery.tag);
            } else {
                self.sent.insert(id, delivery);
            }
        }
    }

    /// The id of a sent delivery, unless it is settled.
    pub fn unsettled_id(&self, handle: u32, number: u64) -> Option<u32> {
        self.sent.iter().find(|(_, it)| (it.handle, it.number) == (handle, number)).map(|(id, _)| *id)
    }

    pub fn settle_committed(&mut self, handle: u32, number: u64, ctx: &mut Context) {
        let Some(first) = self.unsettled_id(handle, number) else { return };
        let tag = self.sent.remove(&first).and_then(|it| it.tag);
        self.link_mut(handle).sending.free_tags.extend(tag);
        let (last, state) = (ctx.config.always_sends_last.then_some(first), Some(DeliveryState::Accepted(Accepted {})));
        let disposition = Disposition { role: Role::Sender, first, last, settled: true, state, batchable: false };
        ctx.send(self.channel, Performative::Disposition(disposition));
    }
}

fn outcome_of(state: DeliveryState) -> Option<Outcome> {
    match state {
        DeliveryState::Received(_) => None,
        DeliveryState::Accepted(it) => Some(it.into()),
        DeliveryState::Rejected(it) => Some(it.into()),
        DeliveryState::Released(it) => Some(it.into()),
        DeliveryState::Modified(it) => Some(it.into()),
    }
}

/// Removes the deliveries from `first` to `last`, in a time that does not depend on the width of the range. Ids wrap around
/// (RFC 1982), so a lower `last` ends a range only if it is less than half of all ids ahead.
fn remove_range<T>(deliveries: &mut BTreeMap<u32, T>, first: u32, last: u32) -> Vec<(u32, T)> {
    let mut remove = |ids| deliveries.extract_if(ids, |_, _| true).collect::<Vec<_>>();
    if first <= last {
        remove(first..=last)
    } else if last.wrapping_sub(first) <= u32::MAX / 2 {
        [remove(first..=u32::MAX), remove(0..=last)].into_iter().flatten().collect()
    } else {
        Vec::new()
    }
}
