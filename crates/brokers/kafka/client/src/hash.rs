//! Maps record keys to partitions. All Kafka clients must agree on a key's partition, so the hash matches Kafka's bit
//! for bit.

use std::str::FromStr;

const SEED: u32 = 0x9747_b28c;
const MULTIPLIER: u32 = 0x5bd1_e995;
const SHIFT: u32 = 24;

/// MurmurHash2 (32 bits, Kafka's seed) of a key. Events carry it as the key's hash.
#[inline]
pub fn key_hash(key: &[u8]) -> u32 {
    let mut hash = SEED ^ key.len() as u32;
    let (words, tail) = key.as_chunks::<4>();
    for word in words {
        let mut mixed = u32::from_le_bytes(*word).wrapping_mul(MULTIPLIER);
        mixed ^= mixed >> SHIFT;
        hash = hash.wrapping_mul(MULTIPLIER) ^ mixed.wrapping_mul(MULTIPLIER);
    }
    if !tail.is_empty() {
        for (index, byte) in tail.iter().enumerate() {
            hash ^= u32::from(*byte) << (8 * index);
        }
        hash = hash.wrapping_mul(MULTIPLIER);
    }
    hash ^= hash >> 13;
    hash = hash.wrapping_mul(MULTIPLIER);
    hash ^ (hash >> 15)
}

/// Returns the key's partition in a topic with `partitions` partitions, as Java's producer chooses it.
///
/// # Panics
/// If `partitions` is not positive.
pub fn partition_for_key(key: &[u8], partitions: i32) -> i32 {
    partition_for_hash(key_hash(key), partitions)
}

fn partition_for_hash(hash: u32, partitions: i32) -> i32 {
    assert!(partitions > 0, "a topic has at least one partition");
    // Kafka's `toPositive` clears the sign bit; it does not take the absolute value.
    (hash & 0x7fff_ffff) as i32 % partitions
}

/// The hash that maps a key to a partition: librdkafka's `partitioner` setting.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Partitioner {
    /// `murmur2_random`: compatible with Java's producer.
    Murmur2,
    /// `consistent_random`: librdkafka's default.
    Crc32,
    /// `fnv1a_random`: compatible with Sarama.
    Fnv1a,
    /// `murmur2`: also hashes a null key.
    Murmur2Always,
    /// `consistent`: also hashes a null or empty key.
    Crc32Always,
    /// `fnv1a`: also hashes a null key.
    Fnv1aAlways,
    /// `random`: ignores the key.
    Random,
}

/// FNV-1a (32 bits). Like Sarama, librdkafka takes the absolute value of the signed hash.
fn fnv1a(key: &[u8]) -> u32 {
    let hash = strings::fnv::hash32(key.iter().copied());
    (hash as i32).unsigned_abs()
}

impl Partitioner {
    pub(crate) const NAMES: &str =
        "random, consistent, consistent_random, murmur2, murmur2_random, fnv1a or fnv1a_random";

    /// Whether librdkafka hashes this key. Otherwise it chooses a partition at random.
    pub(crate) fn hashes(self, key: Option<&[u8]>) -> bool {
        match self {
            Partitioner::Murmur2Always | Partitioner::Crc32Always | Partitioner::Fnv1aAlways => true,
            Partitioner::Murmur2 | Partitioner::Fnv1a => key.is_some(),
            Partitioner::Crc32 => key.is_some_and(|key| !key.is_empty()),
            Partitioner::Random => false,
        }
    }

    /// Returns the key's partition in a topic with `partitions` partitions. [`Partitioner::Random`] has no hash of its
    /// own, and gives Java's.
    ///
    /// # Panics
    /// If `partitions` is not positive.
    pub fn choose(self, key: &[u8], partitions: i32) -> i32 {
        self.choose_hashed(key, key_hash(key), partitions)
    }

    /// Like [`Partitioner::choose`], for a caller that has already computed the [`key_hash`].
    pub(crate) fn choose_hashed(self, key: &[u8], hash: u32, partitions: i32) -> i32 {
        match self {
            Partitioner::Murmur2 | Partitioner::Murmur2Always | Partitioner::Random => {
                partition_for_hash(hash, partitions)
            }
            Partitioner::Crc32 | Partitioner::Crc32Always => (crc32fast::hash(key) % partitions as u32) as i32,
            Partitioner::Fnv1a | Partitioner::Fnv1aAlways => (fnv1a(key) % partitions as u32) as i32,
        }
    }
}

impl FromStr for Partitioner {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        match text {
            "murmur2_random" => Ok(Partitioner::Murmur2),
            "consistent_random" => Ok(Partitioner::Crc32),
            "fnv1a_random" => Ok(Partitioner::Fnv1a),
            "murmur2" => Ok(Partitioner::Murmur2Always),
            "consistent" => Ok(Partitioner::Crc32Always),
            "fnv1a" => Ok(Partitioner::Fnv1aAlways),
            "random" => Ok(Partitioner::Random),
            _ => Err(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The test vectors of Kafka's `UtilsTest`.
    #[test]
    fn key_hash_matches_kafkas_test_vectors() {
        let vectors: [(&[u8], i32); 6] = [
            (b"21", -973_932_308),
            (b"foobar", -790_332_482),
            (b"a-little-bit-long-string", -985_981_536),
            (b"a-little-bit-longer-string", -1_486_304_829),
            (b"lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8", -58_897_971),
            (b"abc", 479_470_107),
        ];
        for (key, hash) in vectors {
            assert_eq!(key_hash(key) as i32, hash, "{}", String::from_utf8_lossy(key));
        }
    }

    #[test]
    fn a_negative_hash_gives_a_partition_by_its_lower_31_bits() {
        assert_eq!(partition_for_key(b"21", 3), (-973_932_308_i32 & i32::MAX) % 3);
    }

    /// FNV-1a's published values for these keys are 0x811c9dc5, 0xe40c292c and 0xbf9cf968.
    #[test]
    fn a_negative_fnv1a_hash_is_negated() {
        let expected = [0x811c_9dc5_u32, 0xe40c_292c, 0xbf9c_f968].map(u32::wrapping_neg);
        assert_eq!([fnv1a(b""), fnv1a(b"a"), fnv1a(b"foobar")], expected);
    }

    /// librdkafka computes `rd_crc32(key) % partitions`. The key here is CRC-32's standard check input.
    #[test]
    fn crc32_partitioner_matches_librdkafka_and_differs_from_murmur2() {
        assert_eq!(Partitioner::Crc32.choose(b"123456789", 1_000), (0xcbf4_3926_u32 % 1_000) as i32);
        let partitioners_differ = |key: &i32| {
            let key = format!("key-{key}");
            Partitioner::Crc32.choose(key.as_bytes(), 6) != Partitioner::Murmur2.choose(key.as_bytes(), 6)
        };
        assert!((0..200).filter(partitioners_differ).count() > 150);
    }
}
