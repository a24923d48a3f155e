//! Mutates seed inputs deterministically, so that every run tests the same inputs.

/// The SplitMix64 random number generator. Implemented here so that no library upgrade can change its output.
pub struct SplitMix64(pub u64);

impl SplitMix64 {
    /// Advances the state and returns 64 random bits.
    pub fn next_number(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// A random number in `0..bound`. `bound` must not be 0.
    pub fn below(&mut self, bound: usize) -> usize {
        (self.next_number() % bound as u64) as usize
    }
}

/// Boundary values to write over lengths, counts, versions and epochs.
const BOUNDARY_VALUES: &[&[u8]] = &[
    &[0],
    &[0xff],
    &[0x7f, 0xff],
    &[0x80, 0x00],
    &[0xff, 0xff, 0xff, 0xff],
    &[0x7f, 0xff, 0xff, 0xff],
    &[0x80, 0x00, 0x00, 0x00],
    &[0xff, 0xff, 0xff, 0xff, 0x0f],
    &[0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff],
    &[0x80, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00],
];

/// Picks a seed and applies up to eight mutations, which may splice in another seed. Usually repairs the length prefix.
pub fn mutate(seeds: &[Vec<u8>], rng: &mut SplitMix64) -> Vec<u8> {
    let mut bytes = seeds[rng.below(seeds.len())].clone();
    for _ in 0..=rng.below(8) {
        mutate_once(&mut bytes, seeds, rng);
    }
    bytes.truncate(1 << 16);
    if rng.below(8) > 0 {
        fix_length_prefix(&mut bytes);
    }
    if rng.below(4) == 0 {
        // Tests how a valid request is handled after a malformed one on the same connection.
        bytes.extend_from_slice(&seeds[rng.below(seeds.len())]);
    }
    bytes
}

fn mutate_once(bytes: &mut Vec<u8>, seeds: &[Vec<u8>], rng: &mut SplitMix64) {
    if bytes.is_empty() {
        bytes.push(rng.next_number() as u8);
        return;
    }
    let at = rng.below(bytes.len());
    match rng.below(8) {
        0 => bytes[at] ^= 1 << rng.below(8),
        1 => bytes[at] = rng.next_number() as u8,
        2 | 3 => {
            let value = BOUNDARY_VALUES[rng.below(BOUNDARY_VALUES.len())];
            let end = bytes.len().min(at + value.len());
            bytes[at..end].copy_from_slice(&value[..end - at]);
        }
        4 => bytes.truncate(at),
        5 => {
            let end = bytes.len().min(at + 1 + rng.below(16));
            bytes.drain(at..end);
        }
        6 => {
            let end = bytes.len().min(at + 1 + rng.below(16));
            let again = bytes[at..end].to_vec();
            bytes.splice(at..at, again);
        }
        _ => {
            let other = &seeds[rng.below(seeds.len())];
            if !other.is_empty() {
                bytes.truncate(at);
                bytes.extend_from_slice(&other[rng.below(other.len())..]);
            }
        }
    }
}

fn fix_length_prefix(bytes: &mut [u8]) {
    let length = bytes.len().saturating_sub(4) as u32;
    if let Some(prefix) = bytes.first_chunk_mut::<4>() {
        *prefix = length.to_be_bytes();
    }
}
