//! The receiving end of a session's links: credit, joining transfers into messages, and settling them (sections 2.6.7 to 2.6.14).

use bytes::Bytes;

use super::link::{Link, Phase};
use super::output::Context;
use super::session::{Session, Violation};
use super::{
    AmqpError, Delivery, DeliveryState, Disposition, Error, Flow, LinkError, Output, Performative, ReceiverSettleMode,
    Role, SessionError, Transactional, Transfer, error,
};
use crate::Restriction;

/// The maximum length of a delivery tag, in bytes (section 2.8.7).
const MAX_TAG_LENGTH: usize = 32;

/// A delivery of which more frames are expected.
pub(super) struct PartialDelivery {
    delivery: Delivery,
    payload: Vec<u8>,
    transactional: Option<Transactional>,
}

impl Session {
    pub fn set_credit(&mut self, handle: u32, credit: u32, drain: bool, ctx: &mut Context) {
        let link = self.link_mut(handle);
        (link.credit, link.drain, link.is_draining, link.owes_flow) = (credit, drain, drain, true);
        link.receiving.allowed = link.receiving.allowed.max(credit);
        self.send_owed_flow(handle, ctx);
    }

    pub fn on_sender_flow(&mut self, handle: u32, flow: &Flow, ctx: &mut Context) {
        let link = self.link_mut(handle);
        // A sender that drains advances its count without transfers. A count that is behind is not applied.
        let skipped = flow.delivery_count.map_or(0, |count| count.wrapping_sub(link.delivery_count));
        if skipped <= link.receiving.allowed {
            link.use_credit(skipped);
        }
        link.report_if_drained(ctx);
        link.owes_flow |= flow.echo;
        self.send_owed_flow(handle, ctx);
    }

    pub fn on_transfer(&mut self, transfer: Transfer, part: Bytes, ctx: &mut Context) -> Result<(), Violation> {
        let closed = || Violation::Session(error(SessionError::WindowViolation, "the incoming window is closed"));
        self.incoming_window = self.incoming_window.checked_sub(1).ok_or_else(closed)?;
        self.next_incoming_id = self.next_incoming_id.wrapping_add(1);
        let handle = self.own_handle(&transfer.handle)?;
        // The peer may have sent the transfer before it saw this end's detach.
        if self.link_mut(handle).phase == Phase::Active
            && let Err(error) = self.receive(handle, transfer, part, ctx)
        {
            self.detach(handle, true, Some(error), ctx);
        }
        if self.incoming_window <= ctx.config.incoming_window / 2 && !ctx.is_paused {
            self.restore_window(ctx);
        }
        Ok(())
    }

    /// Returns the error with which to detach the link.
    fn receive(&mut self, handle: u32, transfer: Transfer, part: Bytes, ctx: &mut Context) -> Result<(), Error> {
        let link = self.link_mut(handle);
        let PartialDelivery { mut delivery, mut payload, transactional } = link.delivery_for(&transfer)?;
        let transactional = ctx.transactional.take().or(transactional);
        if transfer.aborted {
            // The caller does not see this delivery, and so would not replace its credit.
            let (credit, drain) = (link.credit.saturating_add(1), link.is_draining);
            self.set_credit(handle, credit, drain, ctx);
            return Ok(());
        }
        let limit = link.receiving.max_message_size.unwrap_or(ctx.config.max_message_size);
        let size = (payload.len() + part.len()) as u64;
        if size > limit {
            let text = format!("message too large: at least {size} bytes, the limit is {limit}");
            ctx.restriction = Some(Restriction::MessageSize);
            return Err(error(LinkError::MessageSizeExceeded, text));
        }
        delivery.is_settled |= transfer.settled == Some(true);
        // The copy keeps a stored message from holding on to the connection's whole input buffer.
        payload.extend_from_slice(&part);
        if transfer.more {
            link.receiving.partial = Some(PartialDelivery { delivery, payload, transactional });
            return Ok(());
        }
        let (id, is_settled) = (delivery.id, delivery.is_settled);
        ctx.outputs.extend(transactional.map(Output::Transactional));
        ctx.outputs.push(Output::Delivery(link.id, Delivery { payload: payload.into(), ..delivery }));
        link.report_if_drained(ctx);
        if !is_settled {
            self.received.insert(id, handle);
        }
        Ok(())
    }

    pub fn settle(
        &mut self,
        handle: u32,
        ids: &[u32],
        state: &DeliveryState,
        part: Option<&Transactional>,
        ctx: &mut Context,
    ) {
        let is_open = |id: &u32| self.received.get(id) == Some(&handle) && self.received.remove(id).is_some();
        let ids: Vec<u32> = ids.iter().copied().filter(is_open).collect();
        let settled = self.link_mut(handle).receiving.mode == ReceiverSettleMode::First;
        for run in ids.chunk_by(|id, next| id.checked_add(1) == Some(*next)) {
            let last = run.last().copied().filter(|_| run.len() > 1 || ctx.config.always_sends_last);
            let state = Some(state.clone());
            let disposition =
                Disposition { role: Role::Receiver, first: run[0], last, settled, state, batchable: false };
            ctx.send_with(self.channel, Performative::Disposition(disposition), part);
        }
    }
}

impl Link {
    /// Returns the delivery that the transfer continues, or uses a credit to start one.
    fn delivery_for(&mut self, transfer: &Transfer) -> Result<PartialDelivery, Error> {
        if self.role == Role::Sender {
            return Err(error(AmqpError::NotAllowed, "the receiver of a link sent a transfer"));
        }
        if let Some(partial) = self.receiving.partial.take() {
            if transfer.delivery_id.is_some_and(|id| id != partial.delivery.id) {
                return Err(error(
                    AmqpError::InvalidField,
                    format!("delivery {} is not complete", partial.delivery.id),
                ));
            }
            return Ok(partial);
        }
        let (Some(id), Some(tag)) = (transfer.delivery_id, &transfer.delivery_tag) else {
            return Err(error(
                AmqpError::InvalidField,
                "a delivery's first transfer needs delivery-id and delivery-tag",
            ));
        };
        if tag.len() > MAX_TAG_LENGTH {
            let text = format!("delivery-tag too long: {} bytes, the limit is {MAX_TAG_LENGTH}", tag.len());
            return Err(error(AmqpError::InvalidField, text));
        }
        if transfer.resume {
            return Err(error(AmqpError::NotImplemented, "resuming deliveries is not supported"));
        }
        if self.receiving.allowed == 0 {
            return Err(error(LinkError::TransferLimitExceeded, "the link has no credit"));
        }
        self.use_credit(1);
        let (tag, format) = (tag.to_vec().into(), transfer.message_format.unwrap_or(0));
        let delivery = Delivery { id, tag, is_settled: false, format, payload: Bytes::new() };
        Ok(PartialDelivery { delivery, payload: Vec::new(), transactional: None })
    }

    fn use_credit(&mut self, count: u32) {
        self.delivery_count = self.delivery_count.wrapping_add(count);
        self.credit = self.credit.saturating_sub(count);
        self.receiving.allowed -= count;
    }

    fn report_if_drained(&mut self, ctx: &mut Context) {
        if self.credit == 0 && self.receiving.partial.is_none() && std::mem::take(&mut self.is_draining) {
            ctx.outputs.push(Output::Drained(self.id));
        }
    }
}
