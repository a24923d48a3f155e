//! The fingerprint of a run: one number that differs as soon as two runs do.

use std::hash::{Hash, Hasher};

use crate::range::Member;
use crate::{Event, EventId, EventKind, FrameInfo, Name, Partition};

/// Folds events (never their ids, which are implied, nor record texts, which depend on the trace mode) into a hash.
#[derive(Clone, Default)]
pub struct Fingerprint(Fold);

/// Folds numbers by wide multiplications, as wyhash does (Wang Yi). Events consist of short fields, for which SipHash takes several times as
/// long; and no one chooses them so that they collide.
#[derive(Clone)]
struct Fold(u64);

/// Odd numbers with as many ones as zeros, spread evenly.
const FACTOR: u64 = 0x9e37_79b9_7f4a_7c15;
const START: u64 = 0xa076_1d64_78bd_642f;

impl Default for Fold {
    fn default() -> Fold {
        Fold(START)
    }
}

impl Fold {
    /// Most events are a record's, a batch's or a frame's. They are folded without a call, and short fields two at a time.
    #[inline(always)]
    fn kind(self, kind: &EventKind) -> Fold {
        match *kind {
            EventKind::RecordSent { partition, sequence, key, text: _ } => {
                self.record(1, partition, [sequence, key.into()])
            }
            EventKind::RecordAcked { partition, offset, sequence } => {
                self.record(2, partition, [sequence, offset as u64])
            }
            EventKind::RecordPolled { partition, offset, sequence, producer, leader_epoch, key } => {
                self.record(3, partition, [sequence, offset as u64, producer.digest(), pair(leader_epoch, key)])
            }
            EventKind::RecordProcessed { partition, offset, sequence, producer, key } => {
                self.record(4, partition, [sequence, offset as u64, producer.digest(), key.into()])
            }
            EventKind::FrameSent(info) => self.frame(5, info),
            EventKind::FrameDelivered(info) => self.frame(6, info),
            EventKind::Appended {
                partition,
                base_offset,
                producer_id,
                records,
                leader_epoch,
                crc,
                sequence,
                producer_epoch,
                leading,
            } => {
                let (size, producer) = (pair(leader_epoch, records), pair(producer_epoch.into(), leading.into()));
                self.record(7, partition, [base_offset as u64, producer_id as u64, size, pair(sequence, crc), producer])
            }
            EventKind::Served { partition, base_offset, high_watermark, records, crc, leader_epoch, client } => {
                let size = pair(leader_epoch, records);
                self.record(
                    8,
                    partition,
                    [base_offset as u64, high_watermark as u64, size, crc.into(), client.digest()],
                )
            }
            _ => self.any(kind),
        }
    }

    #[inline(always)]
    fn record<const N: usize>(mut self, step: u32, partition: Partition, fields: [u64; N]) -> Fold {
        // With the high bit no other kind begins alike.
        self.write_u64(pair(partition.index, step | 1 << 31));
        partition.topic.hash(&mut self);
        fields.into_iter().for_each(|field| self.write_u64(field));
        self
    }

    #[inline(always)]
    fn frame(mut self, step: u32, info: FrameInfo) -> Fold {
        let FrameInfo { connection, peer, api, correlation, bytes, protocol, response } = info;
        let step = step | (protocol as u32) << 8 | u32::from(response) << 16;
        let fields = [pair(correlation, step | 1 << 31), pair(connection as i32, bytes), peer.digest(), api.digest()];
        fields.into_iter().for_each(|field| self.write_u64(field));
        self
    }

    #[inline(never)]
    fn any(mut self, kind: &EventKind) -> Fold {
        kind.hash(&mut self);
        self
    }
}

#[inline]
fn pair(high: i32, low: u32) -> u64 {
    u64::from(high as u32) << 32 | u64::from(low)
}

impl Hasher for Fold {
    fn finish(&self) -> u64 {
        let mut last = self.clone();
        last.write_u64(START);
        last.0
    }

    fn write(&mut self, bytes: &[u8]) {
        // Four folds side by side: one alone would wait for each of its products.
        let (blocks, rest) = bytes.as_chunks::<32>();
        if !blocks.is_empty() {
            let mut lanes = [0, 1, 2, 3].map(|lane| Fold(START.rotate_left(16 * lane)));
            for block in blocks {
                let words = block.as_chunks::<8>().0;
                lanes.iter_mut().zip(words).for_each(|(lane, word)| lane.write_u64(u64::from_le_bytes(*word)));
            }
            lanes.iter().for_each(|lane| self.write_u64(lane.0));
        }
        let (words, rest) = rest.as_chunks::<8>();
        words.iter().for_each(|word| self.write_u64(u64::from_le_bytes(*word)));
        let mut last = [0; 8];
        last[..rest.len()].copy_from_slice(rest);
        // The length tells trailing zeros from none.
        self.write_u64(u64::from_le_bytes(last) ^ (bytes.len() as u64).rotate_right(8));
    }

    #[inline]
    fn write_u64(&mut self, value: u64) {
        let product = u128::from(self.0 ^ value) * u128::from(FACTOR);
        // Something is added, since a product of 0 would forget all before.
        self.0 = (product as u64 ^ (product >> 64) as u64).wrapping_add(START);
    }

    #[inline]
    fn write_u8(&mut self, value: u8) {
        self.write_u64(u64::from(value));
    }

    #[inline]
    fn write_u16(&mut self, value: u16) {
        self.write_u64(u64::from(value));
    }

    #[inline]
    fn write_u32(&mut self, value: u32) {
        self.write_u64(u64::from(value));
    }

    #[inline]
    fn write_usize(&mut self, value: usize) {
        self.write_u64(value as u64);
    }
}

impl Fingerprint {
    /// Folds one event in full. A [`crate::Recorder`] folds less of those that continue a range.
    pub fn event(&mut self, event: &Event) {
        self.parts(event.at, event.node, event.cause, &event.kind);
    }

    /// Folds an event that is not put together yet.
    #[inline(always)]
    pub(crate) fn parts(&mut self, at: u64, node: Name, cause: EventId, kind: &EventKind) {
        // A copy stays in a register.
        let mut fold = self.0.clone();
        fold.write_u64(at);
        fold.write_u64(cause.0);
        node.hash(&mut fold);
        self.0 = fold.kind(kind);
    }

    /// Folds an event that continues a range. All else about it follows from the event before.
    #[inline(always)]
    pub(crate) fn member(&mut self, Member { sequence, key }: Member) {
        // Every other event begins with its time, and no run reaches one with the highest bit.
        self.0.write_u64(u64::from(key) | 1 << 63);
        self.0.write_u64(sequence);
    }

    /// Folds bytes, such as a file's.
    pub fn bytes(&mut self, bytes: &[u8]) {
        self.0.write(bytes);
    }

    /// Folds a number: the run's last random number, the hash of a disk.
    pub fn number(&mut self, number: u64) {
        self.0.write_u64(number);
    }

    /// The fingerprint so far.
    pub fn finish(&self) -> u64 {
        self.0.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kind::Text;
    use crate::{EventId, EventKind, Name, Partition, Protocol, RecordText};

    fn sent(text: Option<RecordText>) -> Event {
        let kind = EventKind::RecordSent {
            partition: Partition::new("email", 0),
            sequence: 7,
            key: 9,
            text: Text(text.map(Box::new)),
        };
        Event { id: EventId(1), at: 5, node: Name::new("member-service-0"), cause: EventId::ROOT, kind }
    }

    fn fingerprint(event: &Event) -> u64 {
        let mut fingerprint = Fingerprint::default();
        fingerprint.event(event);
        fingerprint.finish()
    }

    #[test]
    fn a_records_text_does_not_change_the_fingerprint() {
        let text = RecordText { key: "k".into(), value: "v".into(), timestamp: 1 };
        assert_eq!(fingerprint(&sent(None)), fingerprint(&sent(Some(text))));
    }

    #[test]
    fn every_byte_and_their_number_change_the_fingerprint() {
        let of = |bytes: &[u8]| {
            let mut fingerprint = Fingerprint::default();
            fingerprint.bytes(bytes);
            fingerprint.finish()
        };
        let mut all = vec![of(b""), of(b"\0"), of(b"\0\0"), of(&[0; 8]), of(&[0; 9]), of(&[0; 16])];
        all.extend((0..84).map(|place| {
            let mut bytes = [0; 84];
            bytes[place] = 1;
            of(&bytes)
        }));
        let count = all.len();
        all.sort_unstable();
        all.dedup();
        assert_eq!(all.len(), count);
    }

    #[test]
    fn every_field_of_the_events_of_records_batches_and_frames_changes_the_fingerprint() {
        let mut kinds = Vec::new();
        for changed in 0..12 {
            let field = |place| u8::from(changed == place);
            let name = |place| Name::new(["a", "b"][usize::from(field(place))]);
            let (partition, producer) = (Partition { topic: name(1), index: field(2).into() }, name(3));
            let (offset, sequence, key, leader_epoch) =
                (field(4).into(), field(5).into(), field(6).into(), field(7).into());
            let (base_offset, producer_id, records, crc) = (offset, field(5).into(), key, field(8).into());
            let (number, leading) = (field(9).into(), field(10) == 1);
            let protocol = [Protocol::Kafka, Protocol::ZooKeeper][usize::from(field(11))];
            let (peer, api, response) = (producer, partition.topic, leading);
            let frame = FrameInfo { connection: key, peer, api, correlation: number, bytes: crc, protocol, response };
            kinds.extend([
                EventKind::FrameSent(frame),
                EventKind::FrameDelivered(frame),
                EventKind::Served {
                    partition,
                    base_offset,
                    high_watermark: producer_id,
                    records,
                    crc,
                    leader_epoch,
                    client: peer,
                },
                EventKind::Appended {
                    partition,
                    base_offset,
                    producer_id,
                    records,
                    leader_epoch,
                    crc,
                    sequence: number,
                    producer_epoch: field(11).into(),
                    leading,
                },
                EventKind::RecordSent { partition, sequence, key, text: Text(None) },
                EventKind::RecordAcked { partition, offset, sequence },
                EventKind::RecordPolled { partition, offset, sequence, producer, leader_epoch, key },
                EventKind::RecordProcessed { partition, offset, sequence, producer, key },
            ]);
        }
        let of = |kind: &EventKind| fingerprint(&Event { kind: kind.clone(), ..sent(None) });
        for (one, other) in kinds.iter().flat_map(|one| kinds.iter().map(move |other| (one, other))) {
            assert_eq!(of(one) == of(other), one == other, "{one:?} and {other:?}");
        }
    }

    #[test]
    fn time_cause_node_and_kind_change_the_fingerprint() {
        let base = sent(None);
        let changed = [
            Event { at: 6, ..base.clone() },
            Event { cause: EventId(1), ..base.clone() },
            Event { node: Name::new("x"), ..base.clone() },
            Event { kind: EventKind::RunEnded, ..base.clone() },
        ];
        for event in changed {
            assert_ne!(fingerprint(&base), fingerprint(&event), "{event:?}");
        }
    }
}
