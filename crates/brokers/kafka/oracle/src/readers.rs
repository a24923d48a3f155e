//! Tracks which readers polled and processed each record. A reader is a group, or a consumer without one.

/// The state of one record for 64 readers, one bit each.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ReaderBits {
    pub polled: u64,
    pub processed: u64,
    /// Processed more than once.
    pub repeated: u64,
}

/// The state of one record for one reader.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct ReadState {
    pub polled: bool,
    pub processed: bool,
    /// Processed more than once.
    pub repeated: bool,
}

/// Readers per [`ReaderBits`].
const READERS_PER_BLOCK: usize = u64::BITS as usize;

/// The reader's bit in its [`ReaderBits`].
pub(crate) fn bit(reader: usize) -> u64 {
    1 << (reader % READERS_PER_BLOCK)
}

/// Whether the reader's bits are stored in the record itself.
pub(crate) fn is_inline(reader: usize) -> bool {
    reader < READERS_PER_BLOCK
}

/// The bits of all readers after the first 64, whose bits are in the record itself. Most runs have no such reader.
#[derive(Default)]
pub(crate) struct Overflow(Vec<Vec<ReaderBits>>);

impl Overflow {
    /// The block that holds the reader's bit. `slot` is the record's index in the overflow plus one, or 0 if it has
    /// none yet.
    #[inline(always)]
    pub fn bits_mut<'a>(&'a mut self, inline: &'a mut ReaderBits, slot: &mut u32, reader: usize) -> &'a mut ReaderBits {
        if is_inline(reader) { inline } else { self.allocate(slot, reader / READERS_PER_BLOCK - 1) }
    }

    #[cold]
    fn allocate(&mut self, slot: &mut u32, block: usize) -> &mut ReaderBits {
        if *slot == 0 {
            self.0.push(Vec::new());
            *slot = u32::try_from(self.0.len()).expect("more than u32::MAX records with over 64 readers");
        }
        let blocks = &mut self.0[*slot as usize - 1];
        if blocks.len() <= block {
            blocks.resize(block + 1, ReaderBits::default());
        }
        &mut blocks[block]
    }

    /// The state of a record for one reader; the arguments are those of [`Overflow::bits_mut`].
    #[inline]
    pub fn state(&self, inline: &ReaderBits, slot: u32, reader: usize) -> ReadState {
        let overflow = || self.0.get((slot as usize).checked_sub(1)?)?.get(reader / READERS_PER_BLOCK - 1);
        let Some(bits) = (if is_inline(reader) { Some(inline) } else { overflow() }) else {
            return ReadState::default();
        };
        let has = |mask: u64| mask & bit(reader) != 0;
        ReadState { polled: has(bits.polled), processed: has(bits.processed), repeated: has(bits.repeated) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn setting_one_readers_bit_affects_no_other_reader() {
        for reader in [0, 63, 64, 65, 127, 128, 300] {
            let (mut overflow, mut inline, mut slot) = (Overflow::default(), ReaderBits::default(), 0);
            overflow.bits_mut(&mut inline, &mut slot, reader).polled |= bit(reader);
            let polled: Vec<usize> = (0..400).filter(|other| overflow.state(&inline, slot, *other).polled).collect();
            assert_eq!(polled, [reader]);
        }
    }
}
