//! The hash function FNV-1a, whose values are the same in every release and on every machine.

/// The first state of the 64-bit hash.
pub const OFFSET_BASIS: u64 = 0xcbf2_9ce4_8422_2325;

/// The 64-bit hash.
pub fn hash64(bytes: impl IntoIterator<Item = u8>) -> u64 {
    hash64_from(OFFSET_BASIS, bytes)
}

/// The 64-bit hash with another offset basis.
pub fn hash64_from(basis: u64, bytes: impl IntoIterator<Item = u8>) -> u64 {
    bytes.into_iter().fold(basis, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}

/// The 32-bit hash.
pub fn hash32(bytes: impl IntoIterator<Item = u8>) -> u32 {
    bytes.into_iter().fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hashes_match_the_published_test_vectors() {
        assert_eq!((hash32(*b"foobar"), hash64(*b"foobar")), (0xbf9c_f968, 0x8594_4171_f739_67e8));
    }
}
