//! Carries out the fault `error-response` on a connection of AMQP 0-9-1: a publish gets `basic.nack`, and the broker never sees it.
//!
//! The broker then counts fewer publishes than the program, so its later confirms get the program's numbers.

use std::collections::{BTreeMap, VecDeque};

use amqp::v091::{Frame, Method, Payload};
use bytes::Bytes;

use super::decode_v091;

/// The channels of one connection that have confirms.
#[derive(Default)]
pub(super) struct Nacks(BTreeMap<u16, Channel>);

#[derive(Default)]
struct Channel {
    /// The program's number of its latest publish.
    sequence: u64,
    /// The numbers of the refused publishes, in ascending order.
    refused: Vec<u64>,
    /// The bytes that the body of a refused publish still lacks.
    missing_bytes: u64,
    /// The bytes that the body of a message from the broker still lacks. No method may come between its frames.
    incoming_bytes: u64,
    /// The nacks that the program has yet to get.
    due: VecDeque<Bytes>,
}

impl Nacks {
    /// Returns whether the frame is part of a refused publish. `refuses` is asked once for each publish with a confirm.
    pub fn withholds(&mut self, frame: &Bytes, refuses: impl FnOnce() -> bool) -> bool {
        let Some(Frame { channel: id, payload }) = decode_v091(frame) else { return false };
        match payload {
            Payload::Method(Method::ChannelOpen { .. }) => _ = self.0.remove(&id),
            Payload::Method(Method::ConfirmSelect { .. }) => _ = self.0.entry(id).or_default(),
            _ => {}
        }
        let Some(channel) = self.0.get_mut(&id) else { return false };
        let is_refused = channel.refused.last() == Some(&channel.sequence);
        channel.missing_bytes = match payload {
            Payload::Method(Method::BasicPublish { .. }) => {
                channel.sequence += 1;
                if !refuses() {
                    return false;
                }
                channel.refused.push(channel.sequence);
                u64::MAX
            }
            Payload::Header { body_size, .. } if is_refused => body_size,
            Payload::Body(part) if is_refused => channel.missing_bytes.saturating_sub(part.len() as u64),
            _ => return false,
        };
        let payload =
            Payload::Method(Method::BasicNack { delivery_tag: channel.sequence, multiple: false, requeue: true });
        channel.due.extend((channel.missing_bytes == 0).then(|| Frame { channel: id, payload }.encode()));
        true
    }

    /// Removes a nack that the program can get now.
    pub fn take_due(&mut self) -> Option<Bytes> {
        self.0.values_mut().filter(|channel| channel.incoming_bytes == 0).find_map(|channel| channel.due.pop_front())
    }

    /// Returns a confirm of the broker with the program's number.
    pub fn on_received(&mut self, frame: &Bytes) -> Option<Bytes> {
        let mut frame = decode_v091(frame)?;
        let channel = self.0.get_mut(&frame.channel)?;
        channel.incoming_bytes = match &mut frame.payload {
            Payload::Method(Method::BasicAck { delivery_tag, .. } | Method::BasicNack { delivery_tag, .. }) => {
                channel.refused.iter().for_each(|refused| *delivery_tag += u64::from(*refused <= *delivery_tag));
                return Some(frame.encode());
            }
            Payload::Method(Method::BasicDeliver { .. } | Method::BasicReturn { .. } | Method::BasicGetOk { .. }) => {
                u64::MAX
            }
            Payload::Header { body_size, .. } => *body_size,
            Payload::Body(part) => channel.incoming_bytes.saturating_sub(part.len() as u64),
            _ => 0,
        };
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame(payload: Payload) -> Bytes {
        Frame { channel: 1, payload }.encode()
    }

    fn content() -> [Bytes; 2] {
        [Payload::Header { class: 60, body_size: 1, properties: vec![0, 0].into() }, Payload::Body("x".into())]
            .map(frame)
    }

    fn after_publishes(refusals: &[bool]) -> Nacks {
        let mut nacks = Nacks::default();
        assert!(!nacks.withholds(&frame(Payload::Method(Method::ConfirmSelect { nowait: true })), || true));
        let publish = Bytes::from_static(&[1, 0, 1, 0, 0, 0, 9, 0, 60, 0, 40, 0, 0, 0, 0, 0, 0xce]);
        for is_refused in refusals {
            let mut frames = [publish.clone()].into_iter().chain(content());
            assert!(frames.all(|frame| nacks.withholds(&frame, || *is_refused) == *is_refused));
        }
        nacks
    }

    #[test]
    fn confirms_skip_the_numbers_of_refused_publishes() {
        let mut nacks = after_publishes(&[false, true, true, false, true, false]);
        let nack =
            |delivery_tag| frame(Payload::Method(Method::BasicNack { delivery_tag, multiple: false, requeue: true }));
        assert_eq!(Vec::from_iter(std::iter::from_fn(|| nacks.take_due())), [2, 3, 5].map(nack));
        let ack = |delivery_tag| frame(Payload::Method(Method::BasicAck { delivery_tag, multiple: true }));
        assert_eq!([1, 2, 3].map(|tag| nacks.on_received(&ack(tag)).unwrap()), [1, 4, 6].map(ack));
    }

    #[test]
    fn a_nack_waits_for_the_last_frame_of_a_delivery() {
        let mut nacks = after_publishes(&[true]);
        assert_eq!(
            content().map(|frame| nacks.on_received(&frame).or_else(|| nacks.take_due()).is_some()),
            [false, true]
        );
    }
}
