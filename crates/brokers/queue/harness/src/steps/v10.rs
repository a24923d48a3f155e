//! Finds the steps on a connection of AMQP 1.0.

use std::collections::{BTreeMap, BTreeSet};

use amqp::v10::{
    self, Attach, Control, DeliveryState, Disposition, DistributionMode, Frame, MAX_FRAME_LENGTH, Message, Payload,
    Performative, Transactional, Transfer, condition_name, target_of,
};
use bytes::{Bytes, BytesMut};
use steps::labels::{MAX_ENTRIES, Mode};
use steps::{Item, ProtocolError, Role, Step, StepName, StepReader, Stream};

use super::label;

#[derive(Default)]
pub struct Connection {
    timeout_ms: u64,
    /// By the program's channel.
    sessions: BTreeMap<u16, Session>,
    /// The program's channel for each of the broker's.
    channels: BTreeMap<u16, u16>,
    /// The number of sessions so far. Each has its own streams.
    begun: u64,
    /// The ids of the open transactions that have steps.
    transactions: BTreeSet<Vec<u8>>,
}

#[derive(Default)]
struct Session {
    number: u64,
    /// By whether the program has chosen the handle, and the handle.
    links: BTreeMap<(bool, u32), Link>,
    /// The links that the broker has yet to attach, by name: the address, and the response.
    attaching: BTreeMap<String, (Option<String>, Step)>,
    attach_count: i64,
    /// The responses that the program's transfers await, by delivery id.
    unsettled: BTreeMap<u32, Step>,
}

struct Link {
    /// `None` if each message has its own address.
    address: Option<String>,
    is_coordinator: bool,
    /// The delivery id, the settled flag, the transaction and the first frame's bytes of a message with further frames to come.
    partial: Option<(u32, bool, Option<Stream>, Bytes)>,
}

/// The stream of a transaction's steps. Those of sessions have small numbers.
fn transaction_stream(id: &[u8]) -> Stream {
    Stream::Connection(trace::message_id(id) | 1 << 63)
}

impl Connection {
    fn on_frame(&mut self, frame: &Bytes, is_sent: bool) -> Option<Vec<Step>> {
        let (Frame { channel, payload }, part) =
            Frame::take_transactional(&mut BytesMut::from(&frame[..]), MAX_FRAME_LENGTH).ok()??;
        let transaction = match &part {
            Some(Transactional::Enlisted(id)) if is_sent && self.transactions.len() < MAX_ENTRIES => {
                self.transactions.insert(id.clone());
                Some(transaction_stream(id))
            }
            _ => None,
        };
        let Payload::Amqp(performative, bytes) = payload else { return None };
        match &*performative {
            // Each side announces half of its timeout (section 2.4.5).
            Performative::Open(open) => self.timeout_ms = self.timeout_ms.max(2 * u64::from(open.idle_time_out?)),
            Performative::Begin(_) if is_sent => {
                self.begun += 1;
                self.sessions.insert(channel, Session { number: self.begun, ..Session::default() });
            }
            Performative::Begin(begin) => _ = self.channels.insert(channel, begin.remote_channel?),
            _ => {}
        }
        let session = self.sessions.get_mut(if is_sent { &channel } else { self.channels.get(&channel)? })?;
        let step = match *performative {
            Performative::Attach(attach) if part == Some(Transactional::Coordinator) => {
                session.add_link((is_sent, attach.handle.0), None, true);
                None
            }
            Performative::Attach(attach) => session.on_attach(&attach, is_sent),
            Performative::Transfer(transfer) => {
                session.on_transfer(&transfer, (transaction, bytes), is_sent, &mut self.transactions)
            }
            Performative::Disposition(it) if it.role == v10::Role::Sender => None,
            Performative::Disposition(it) if is_sent => session.settlement(&it, transaction),
            Performative::Disposition(it) => return session.responses(&it),
            Performative::Detach(detach) => {
                session.links.remove(&(is_sent, detach.handle.0));
                let condition = condition_name(&detach.error.filter(|_| !is_sent)?.condition);
                Some(
                    Step::new(StepName::new("detach").with_source("the broker"), Role::Control).with_detail(&condition),
                )
            }
            _ => None,
        };
        step.map(|step| vec![step])
    }
}

impl StepReader for Connection {
    fn timeout_ms(&self) -> u64 {
        self.timeout_ms
    }

    fn on_sent(&mut self, frame: &Bytes) -> Vec<Step> {
        self.on_frame(frame, true).unwrap_or_default()
    }

    fn on_received(&mut self, frame: &Bytes) -> Vec<Step> {
        self.on_frame(frame, false).unwrap_or_default()
    }
}

/// The name of an outcome, and the role and mode of the step with which a program sends it.
fn outcome(disposition: &Disposition) -> Option<(&'static str, Role, Mode)> {
    Some(match disposition.state.as_ref()? {
        DeliveryState::Accepted(_) => ("accept", Role::Acknowledge, Mode::Plain),
        DeliveryState::Released(_) => ("release", Role::Reject, Mode::Requeue),
        DeliveryState::Rejected(_) => ("reject", Role::Reject, Mode::NoRequeue),
        DeliveryState::Modified(it) if it.undeliverable_here == Some(true) => ("modify", Role::Reject, Mode::NoRequeue),
        DeliveryState::Modified(_) => ("modify", Role::Reject, Mode::Requeue),
        _ => return None,
    })
}

/// The step of a message to the coordinator, if it ends a transaction that has steps.
fn discharge(bytes: Bytes, transactions: &mut BTreeSet<Vec<u8>>) -> Option<Step> {
    let Control::Discharge { id, fail } = Control::from_message(&Message::decode(bytes).ok()?).ok()? else {
        return None;
    };
    let (name, role) = if fail { ("rollback", Role::Rollback) } else { ("commit", Role::Commit) };
    transactions
        .remove(&id)
        .then(|| Step::new(StepName::new(name), role).covering(transaction_stream(&id), -1..=i64::MAX))
}

/// The delivery ids of a disposition: two ranges if they wrap around.
fn delivery_ids(disposition: &Disposition) -> Vec<(u32, u32)> {
    let (first, last) = (disposition.first, disposition.last.unwrap_or(disposition.first));
    if first <= last { vec![(first, last)] } else { vec![(first, u32::MAX), (0, last)] }
}

impl Session {
    fn transfers(&self, is_sent: bool) -> Stream {
        Stream::Connection(3 * self.number + u64::from(is_sent))
    }

    /// The address is the program's, since the broker's names a dynamic node.
    fn on_attach(&mut self, attach: &Attach, is_sent: bool) -> Option<Step> {
        let is_program_sending = is_sent == (attach.role == v10::Role::Sender);
        let terminus = match is_program_sending {
            true => target_of(attach).map(|target| target.address.as_deref()),
            false => attach.source.as_ref().map(|source| source.address.as_deref()),
        };
        let (address, step) = if is_sent {
            self.attach_count += 1;
            let address = terminus.flatten().map(label);
            let item = Item::new(Stream::Connection(3 * self.number + 2), self.attach_count, &[]);
            let step = Step::new(StepName::new("attach").with_object(address.as_deref().unwrap_or("*")), Role::Control)
                .with_item(item);
            let is_in_use = self.links.contains_key(&(true, attach.handle.0));
            let step = Step { protocol_error: is_in_use.then_some(ProtocolError::HandleInUse), ..step };
            if self.attaching.len() < MAX_ENTRIES {
                self.attaching.insert(attach.name.clone(), (address.clone(), step.response()));
            }
            (address, step)
        } else {
            let (address, response) = self.attaching.remove(&attach.name)?;
            (address, response.or_error(terminus.is_none().then_some("refused")))
        };
        // A browser's messages are no inputs. The subscribers of ActiveMQ's topics have the same distribution mode.
        let is_browser = attach.source.as_ref().filter(|_| !is_program_sending).is_some_and(|source| {
            matches!(source.distribution_mode, Some(DistributionMode::Copy))
                && source.address.as_ref().is_some_and(|it| !it.contains("topic://"))
        });
        if !is_browser {
            self.add_link((is_sent, attach.handle.0), address, false);
        }
        Some(step)
    }

    fn add_link(&mut self, key: (bool, u32), address: Option<String>, is_coordinator: bool) {
        if self.links.len() < MAX_ENTRIES {
            self.links.insert(key, Link { address, is_coordinator, partial: None });
        }
    }

    fn on_transfer(
        &mut self,
        transfer: &Transfer,
        (transaction, bytes): (Option<Stream>, Bytes),
        is_sent: bool,
        transactions: &mut BTreeSet<Vec<u8>>,
    ) -> Option<Step> {
        let stream = self.transfers(is_sent);
        let link = self.links.get_mut(&(is_sent, transfer.handle.0))?;
        let first = || Some((transfer.delivery_id?, false, transaction, bytes));
        let (id, is_settled, transaction, bytes) = link.partial.take().or_else(first)?;
        let is_settled = is_settled || transfer.settled == Some(true);
        if transfer.aborted || transfer.more {
            link.partial = (!transfer.aborted).then_some((id, is_settled, transaction, bytes));
            return None;
        }
        let (role, mode) = match (is_sent, is_settled) {
            (true, _) if transaction.is_some() => (Role::Write, Mode::InTransaction),
            (true, _) => (Role::Write, if is_settled { Mode::WithoutConfirms } else { Mode::Plain }),
            (false, _) => (Role::Input, if is_settled { Mode::AutomaticallyAcknowledged } else { Mode::Plain }),
        };
        let step = if link.is_coordinator {
            discharge(bytes, transactions)?.with_item(Item::new(stream, id.into(), &[]))
        } else {
            let own_address = || Message::decode(bytes.clone()).ok()?.properties().to.as_deref().map(label);
            let address = link.address.clone().or_else(|| own_address().filter(|_| is_sent));
            let address = address.unwrap_or_else(|| label(""));
            let name = StepName::new("transfer");
            let name = if is_sent { name.with_destination(&address) } else { name.with_source(&address) };
            let step = Step::new(name, role);
            step.with_item(Item::new(transaction.unwrap_or(stream), id.into(), &[&bytes]))
        };
        if is_sent && !is_settled && self.unsettled.len() < MAX_ENTRIES {
            self.unsettled.insert(id, step.response());
        }
        Some(step.with_mode(mode))
    }

    fn settlement(&self, disposition: &Disposition, transaction: Option<Stream>) -> Option<Step> {
        let (name, role, mode) = outcome(disposition)?;
        let step =
            match transaction {
                Some(stream) => Step::new(StepName::new(name), role)
                    .with_mode(Mode::InTransaction)
                    .with_item(Item::new(stream, -1, &[])),
                None => Step::new(StepName::new(name), role).with_mode(mode),
            };
        let cover =
            |step: Step, (first, last): (u32, u32)| step.covering(self.transfers(false), first.into()..=last.into());
        Some(delivery_ids(disposition).into_iter().fold(step, cover))
    }

    fn responses(&mut self, disposition: &Disposition) -> Option<Vec<Step>> {
        let (name, role, _) = outcome(disposition)?;
        let (error, mut steps) = ((role == Role::Reject).then_some(name), Vec::new());
        for (first, last) in delivery_ids(disposition) {
            steps.extend(self.unsettled.extract_if(first..=last, |_, _| true).map(|(_, step)| step.or_error(error)));
        }
        Some(steps)
    }
}
