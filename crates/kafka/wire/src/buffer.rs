//! Memory for batches and the frames that carry them. The buffer that was freed last is used next: it is still in the processor's cache.

use std::cell::RefCell;

use bytes::Bytes;

/// Buffers of 512 bytes to 64 KiB are used again, in powers of two.
const SMALLEST: usize = 512;
const SIZES: usize = 8;
/// How many a thread keeps of each size.
const KEPT: usize = 16;

thread_local! {
    static FREE: RefCell<[Vec<Vec<u8>>; SIZES]> = const { RefCell::new([const { Vec::new() }; SIZES]) };
}

/// Which of the sizes holds so many bytes, and is less than twice as large.
fn size(capacity: usize) -> Option<usize> {
    let size = (capacity.checked_next_power_of_two()? / SMALLEST).checked_ilog2()? as usize;
    (size < SIZES).then_some(size)
}

/// An empty buffer with room for `capacity` bytes.
pub(crate) fn take(capacity: usize) -> Vec<u8> {
    let Some(size) = size(capacity) else { return Vec::with_capacity(capacity) };
    let free = FREE.try_with(|free| free.borrow_mut()[size].pop());
    free.ok().flatten().unwrap_or_else(|| Vec::with_capacity(SMALLEST << size))
}

/// The buffer's bytes. When their last clone is dropped, the buffer is free again.
pub(crate) fn freeze(buffer: Vec<u8>) -> Bytes {
    match size(buffer.capacity()).filter(|size| buffer.capacity() == SMALLEST << size) {
        Some(size) => Bytes::from_owner(Lent { buffer, size }),
        None => buffer.into(),
    }
}

/// As [`Bytes::copy_from_slice`], for records that are soon dropped.
pub fn copy(bytes: &[u8]) -> Bytes {
    let mut buffer = take(bytes.len());
    buffer.extend_from_slice(bytes);
    freeze(buffer)
}

struct Lent {
    buffer: Vec<u8>,
    size: usize,
}

impl AsRef<[u8]> for Lent {
    fn as_ref(&self) -> &[u8] {
        &self.buffer
    }
}

impl Drop for Lent {
    fn drop(&mut self) {
        // A thread that is ending keeps nothing.
        let _ = FREE.try_with(|free| {
            let free = &mut free.borrow_mut()[self.size];
            if free.len() < KEPT {
                self.buffer.clear();
                free.push(std::mem::take(&mut self.buffer));
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_buffer_is_used_again_only_after_its_last_slice_is_dropped() {
        let first = copy(&[1; 1500]);
        let (place, slice) = (first.as_ptr(), first.slice(..10));
        drop(first);
        let second = copy(&[2; 1500]);
        assert_eq!(slice, [1; 10][..]);
        drop(slice);
        let third = copy(&[3; 1200]);
        assert_eq!((third.as_ptr(), &third[..], &second[..]), (place, &[3; 1200][..], &[2; 1500][..]));
    }

    #[test]
    fn a_buffer_has_the_room_asked_for_and_less_than_twice_as_much() {
        for capacity in [1, 256, 257, 1024, 1025, 2048, 2049, 65_536, 65_537, 1 << 20] {
            for _ in 0..2 {
                let buffer = take(capacity);
                assert!(buffer.is_empty() && (capacity..2 * capacity).contains(&buffer.capacity()), "{capacity}");
                drop(freeze(buffer));
            }
        }
    }
}
