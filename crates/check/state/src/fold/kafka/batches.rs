//! Stores a replica's batches in shared chunks, so that key frames are cheap to clone.

use std::fmt;
use std::sync::Arc;

use super::replica::BatchState;

/// Batches per full chunk. A trade-off: a key frame copies at most one partial chunk per replica, but also the whole
/// list of chunk pointers.
const CHUNK_SIZE: usize = 64;

/// Batches in offset order, appended and truncated only at the end. Clones share all full chunks.
#[derive(Clone, Default)]
pub struct Batches {
    /// Every chunk but the last holds exactly [`CHUNK_SIZE`] batches, and none is empty.
    chunks: Arc<Vec<Arc<Vec<BatchState>>>>,
    len: usize,
}

impl Batches {
    /// The number of batches.
    pub fn len(&self) -> usize {
        self.len
    }

    /// Whether there are no batches.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// The batch at `index`, counted from the lowest offset.
    pub fn get(&self, index: usize) -> Option<&BatchState> {
        self.chunks.get(index / CHUNK_SIZE)?.get(index % CHUNK_SIZE)
    }

    /// The batch with the highest offsets.
    pub fn last(&self) -> Option<&BatchState> {
        self.chunks.last()?.last()
    }

    /// Iterates over all batches in offset order.
    pub fn iter(&self) -> impl Iterator<Item = &BatchState> {
        self.iter_from(0)
    }

    /// Iterates over the batches from `index` on, in offset order.
    pub fn iter_from(&self, index: usize) -> impl Iterator<Item = &BatchState> {
        let chunks = self.chunks.get(index / CHUNK_SIZE..).unwrap_or_default();
        chunks.iter().flat_map(|chunk| chunk.iter()).skip(index % CHUNK_SIZE)
    }

    /// The index of the first batch that ends after `offset`. If any batch contains `offset`, it is this one.
    pub fn index_of(&self, offset: i64) -> usize {
        let ends_before = |chunk: &Arc<Vec<BatchState>>| chunk.last().is_some_and(|last| last.end() <= offset);
        let chunk = self.chunks.partition_point(ends_before);
        let within = self.chunks.get(chunk).map_or(0, |chunk| chunk.partition_point(|batch| batch.end() <= offset));
        (chunk * CHUNK_SIZE + within).min(self.len)
    }

    /// The batches that overlap the offsets `from..to`, in order.
    pub fn range(&self, from: i64, to: i64) -> impl Iterator<Item = &BatchState> {
        self.iter_from(self.index_of(from)).take_while(move |batch| batch.base_offset < to)
    }

    pub(crate) fn push(&mut self, batch: BatchState) {
        let chunks = Arc::make_mut(&mut self.chunks);
        match chunks.last_mut().filter(|last| last.len() < CHUNK_SIZE) {
            Some(last) => Arc::make_mut(last).push(batch),
            None => {
                let mut chunk = Vec::with_capacity(CHUNK_SIZE);
                chunk.push(batch);
                chunks.push(Arc::new(chunk));
            }
        }
        self.len += 1;
    }

    pub(crate) fn pop(&mut self) {
        let chunks = Arc::make_mut(&mut self.chunks);
        let Some(last) = chunks.last_mut() else { return };
        Arc::make_mut(last).pop();
        if last.is_empty() {
            chunks.pop();
        }
        self.len -= 1;
    }
}

impl fmt::Debug for Batches {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(n: i64) -> BatchState {
        BatchState { base_offset: n * 5, records: 5, leader_epoch: 0, crc: n as u32 }
    }

    fn filled(count: i64) -> Batches {
        let mut batches = Batches::default();
        (0..count).for_each(|n| batches.push(batch(n)));
        batches
    }

    #[test]
    fn index_of_finds_the_batch_for_each_of_its_offsets() {
        let batches = filled(200);
        for offset in 0..1000 {
            let index = batches.index_of(offset);
            assert_eq!(batches.get(index), Some(&batch(offset / 5)), "offset {offset}");
        }
        assert_eq!(batches.index_of(1000), 200);
        assert_eq!(batches.range(317, 331).map(|batch| batch.base_offset).collect::<Vec<_>>(), [315, 320, 325, 330]);
    }

    #[test]
    fn a_clone_is_unaffected_by_changes_to_the_original() {
        let mut batches = filled(130);
        let before = batches.clone();
        (0..10).for_each(|_| batches.pop());
        batches.push(batch(900));
        assert_eq!((before.len(), batches.len()), (130, 121));
        assert_eq!(before.last(), Some(&batch(129)));
        assert_eq!(batches.last(), Some(&batch(900)));
        assert_eq!(before.iter().count(), 130);
    }

    #[test]
    fn length_is_correct_after_emptying_and_refilling() {
        let mut batches = filled(65);
        (0..70).for_each(|_| batches.pop());
        assert!(batches.is_empty() && batches.last().is_none());
        batches.push(batch(3));
        assert_eq!(batches.iter().count(), 1);
    }
}
