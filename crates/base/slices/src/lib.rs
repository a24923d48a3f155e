//! Holds a sequence of bytes as a list of shared slices.

use std::collections::VecDeque;

use bytes::{Buf, BufMut, Bytes};

/// A sequence of bytes in shared slices. As a [`Buf`], it copies only what is read across the end of a slice.
#[derive(Clone, Debug, Default)]
pub struct Slices {
    /// Empty only if there is no rest.
    first: Bytes,
    /// Boxed, since nearly every frame has one slice and is moved several times.
    rest: Option<Box<Rest>>,
}

/// At least one slice, and none that is empty.
#[derive(Clone, Debug, Default)]
struct Rest {
    slices: VecDeque<Bytes>,
    length: usize,
}

impl From<Bytes> for Slices {
    #[inline]
    fn from(first: Bytes) -> Slices {
        Slices { first, rest: None }
    }
}

impl Slices {
    /// Appends a slice.
    #[inline]
    pub fn push(&mut self, slice: Bytes) {
        if self.first.is_empty() {
            self.first = slice;
        } else if !slice.is_empty() {
            let rest = self.rest.get_or_insert_default();
            rest.length += slice.len();
            rest.slices.push_back(slice);
        }
    }

    /// Inserts a slice before the others.
    pub fn push_front(&mut self, slice: Bytes) {
        if slice.is_empty() {
            return;
        }
        let second = std::mem::replace(&mut self.first, slice);
        if !second.is_empty() {
            let rest = self.rest.get_or_insert_default();
            rest.length += second.len();
            rest.slices.push_front(second);
        }
    }

    /// Removes the first slice, which is empty only if no bytes remain.
    #[inline]
    pub fn pop_front(&mut self) -> Bytes {
        let Some(rest) = &mut self.rest else { return std::mem::take(&mut self.first) };
        let second = rest.slices.pop_front().expect("a rest has a slice");
        rest.length -= second.len();
        if rest.slices.is_empty() {
            self.rest = None;
        }
        std::mem::replace(&mut self.first, second)
    }

    /// Returns all bytes, which are copied unless they are in one slice.
    #[inline]
    pub fn join(mut self) -> Bytes {
        if self.rest.is_none() {
            return self.first;
        }
        self.copy_to_bytes(self.remaining())
    }
}

impl Buf for Slices {
    #[inline]
    fn remaining(&self) -> usize {
        self.first.len() + self.rest.as_ref().map_or(0, |rest| rest.length)
    }

    #[inline]
    fn chunk(&self) -> &[u8] {
        &self.first
    }

    #[inline]
    fn advance(&mut self, mut count: usize) {
        while count >= self.first.len() && self.rest.is_some() {
            count -= self.pop_front().len();
        }
        self.first.advance(count);
    }

    fn copy_to_bytes(&mut self, length: usize) -> Bytes {
        assert!(length <= self.remaining(), "the slices have {length} more bytes");
        if length <= self.first.len() {
            let bytes = self.first.slice(..length);
            self.advance(length);
            return bytes;
        }
        let mut bytes = Vec::with_capacity(length);
        bytes.put(self.take(length));
        bytes.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn slices(parts: &[&'static str]) -> Slices {
        let mut slices = Slices::default();
        for part in parts {
            slices.push(Bytes::from_static(part.as_bytes()));
        }
        slices
    }

    #[test]
    fn any_two_reads_return_the_bytes_in_order() {
        let whole = "abcdefgh";
        for start in 0..=whole.len() {
            for end in start..=whole.len() {
                let mut slices = slices(&["", "c", "", "d", "efgh", ""]);
                slices.push_front(Bytes::from_static(b"ab"));
                slices.push_front(Bytes::new());
                slices.advance(start);
                assert_eq!(slices.copy_to_bytes(end - start), whole[start..end]);
                assert_eq!(slices.chunk().is_empty(), end == whole.len());
                assert_eq!(slices.join(), whole[end..]);
            }
        }
    }

    #[test]
    fn a_read_within_one_slice_shares_its_memory() {
        let records = "records";
        let mut slices = slices(&["header", records, "tags"]);
        slices.advance("header".len());
        assert_eq!(slices.copy_to_bytes(records.len()).as_ptr(), records.as_ptr());
    }
}
