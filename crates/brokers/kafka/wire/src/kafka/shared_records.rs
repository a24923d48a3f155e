//! Lets the frames of Produce and Fetch share the memory of their records, in place of a copy.

use std::collections::VecDeque;
use std::ops::Range;

use bytes::buf::UninitSlice;
use bytes::{Buf, BufMut, Bytes};
use kafka_protocol::protocol::buf::{ByteBuf, ByteBufMut};
use kafka_protocol::protocol::{Decodable, Encodable};
use slices::Slices;

use super::body;
use super::codec::EncodeError;
use crate::codec::{Malformed, Writer};

/// Fewer bytes of a partition's records are copied, which costs less than two further slices.
const MIN_SHARED_BYTES: usize = 2048;

/// The records of a message's partitions.
#[derive(Default)]
pub(super) struct Records<'a> {
    /// The records that the frame will share, in the message's order.
    shared: VecDeque<&'a Bytes>,
    /// The size of all other records.
    pub copied_bytes: usize,
}

impl<'a> FromIterator<&'a Bytes> for Records<'a> {
    fn from_iter<I: IntoIterator<Item = &'a Bytes>>(partitions: I) -> Self {
        let mut records = Records::default();
        for partition in partitions {
            if partition.len() >= MIN_SHARED_BYTES {
                records.shared.push_back(partition);
            } else {
                records.copied_bytes += partition.len();
            }
        }
        records
    }
}

impl Records<'_> {
    pub fn has_shared(&self) -> bool {
        !self.shared.is_empty()
    }

    /// Appends the message that has these records, but leaves out the shared ones.
    pub fn write(self, body: &impl Encodable, writer: &mut Writer, version: i16) -> Result<Insertions, EncodeError> {
        let mut buffer = SharingBuffer { bytes: &mut writer.bytes, pending: self.shared, insertions: Vec::new() };
        body.encode(&mut buffer, version).map_err(|error| EncodeError::Field(error.to_string()))?;
        Ok(Insertions(buffer.insertions))
    }
}

/// Records that were left out of an encoded message, each with its position there.
#[derive(Default)]
pub(super) struct Insertions(Vec<(usize, Bytes)>);

impl Insertions {
    pub fn size(&self) -> usize {
        self.0.iter().map(|(_, records)| records.len()).sum()
    }

    /// Returns the whole message.
    pub fn insert_into(self, mut encoded: Bytes) -> Slices {
        let mut slices = Slices::default();
        let mut taken = 0;
        for (position, records) in self.0 {
            slices.push(encoded.split_to(position - taken));
            slices.push(records);
            taken = position;
        }
        slices.push(encoded);
        slices
    }
}

/// The encoders of kafka-protocol pass records as a plain slice, so this buffer recognises them by their address.
struct SharingBuffer<'a> {
    bytes: &'a mut Vec<u8>,
    pending: VecDeque<&'a Bytes>,
    insertions: Vec<(usize, Bytes)>,
}

// SAFETY: The three methods that the trait's contract concerns are those of `Vec`.
unsafe impl BufMut for SharingBuffer<'_> {
    fn remaining_mut(&self) -> usize {
        self.bytes.remaining_mut()
    }

    unsafe fn advance_mut(&mut self, count: usize) {
        // SAFETY: The caller has initialised `count` bytes of the vector's chunk.
        unsafe { self.bytes.advance_mut(count) }
    }

    fn chunk_mut(&mut self) -> &mut UninitSlice {
        self.bytes.chunk_mut()
    }

    #[inline]
    fn put_slice(&mut self, slice: &[u8]) {
        match self.pending.pop_front_if(|records| std::ptr::eq(&records[..], slice)) {
            Some(records) => self.insertions.push((self.bytes.len(), records.clone())),
            None => self.bytes.extend_from_slice(slice),
        }
    }
}

impl ByteBufMut for SharingBuffer<'_> {
    fn offset(&self) -> usize {
        self.bytes.offset()
    }

    fn seek(&mut self, offset: usize) {
        self.bytes.seek(offset);
    }

    fn range(&mut self, range: Range<usize>) -> &mut [u8] {
        self.bytes.range(range)
    }
}

/// Decodes a message that begins in `first` and continues in `rest`. Its records share the memory of their slices.
pub(super) fn read<T: Decodable>(first: Bytes, mut rest: Slices, version: i16) -> Result<T, Malformed> {
    rest.push_front(first);
    body::decode(SlicesBuffer(rest), version)
}

struct SlicesBuffer(Slices);

impl Buf for SlicesBuffer {
    fn remaining(&self) -> usize {
        self.0.remaining()
    }

    fn chunk(&self) -> &[u8] {
        self.0.chunk()
    }

    fn advance(&mut self, count: usize) {
        self.0.advance(count);
    }
}

impl ByteBuf for SlicesBuffer {
    fn peek_bytes(&mut self, range: Range<usize>) -> Bytes {
        self.0.clone().copy_to_bytes(range.end).slice(range)
    }

    fn get_bytes(&mut self, size: usize) -> Bytes {
        self.0.copy_to_bytes(size)
    }
}
