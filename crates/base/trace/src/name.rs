//! Interns strings, so that a name takes 4 bytes in an event. Trace files contain the full string.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::num::NonZeroU32;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The number of names per chunk. Chunks are allocated on demand and never move, so reading a name takes no lock.
const CHUNK_SIZE: usize = 4096;
/// The maximum number of chunks: enough for 16 million names, far more than any trace holds.
const MAX_CHUNKS: usize = 4096;

struct Entry {
    text: &'static str,
    digest: u64,
}

type Chunk = Box<[OnceLock<Entry>]>;

/// The first chunk is allocated statically. It holds all names of nearly every run.
static FIRST_CHUNK: [OnceLock<Entry>; CHUNK_SIZE] = [const { OnceLock::new() }; CHUNK_SIZE];
/// A dense copy of the first chunk's digests, because every event and every lookup by name needs one.
static DIGESTS: [AtomicU64; CHUNK_SIZE] = [const { AtomicU64::new(0) }; CHUNK_SIZE];
/// The first 16 bytes of the first chunk's names, as two big-endian numbers, which sort like the text. They decide most comparisons.
static PREFIXES: [[AtomicU64; 2]; CHUNK_SIZE] = [const { [const { AtomicU64::new(0) }; 2] }; CHUNK_SIZE];
/// The other chunks. Index 0 is unused.
static TABLE: [OnceLock<Chunk>; MAX_CHUNKS] = [const { OnceLock::new() }; MAX_CHUNKS];
static INDEX: Mutex<BTreeMap<&'static str, Name>> = Mutex::new(BTreeMap::new());

/// The remaining memory for new names from [`Name::bounded`], in bytes.
static REMAINING_BYTES: AtomicUsize = AtomicUsize::new(usize::MAX);
/// The approximate memory that a name takes in addition to its text, in bytes.
const ENTRY_OVERHEAD: usize = 64;

/// An interned string, such as a node, a topic or a path.
///
/// Names are process-wide and never freed, so intern only recurring strings (never a record's value). Names compare and
/// hash by their text, so the order of interning cannot affect a run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Name(NonZeroU32);

/// The size of each thread's cache of names. A hit takes no lock, which matters because several threads read a trace.
const CACHE_SIZE: usize = 1024;

thread_local! {
    static CACHE: [Cell<Option<Name>>; CACHE_SIZE] = const { [const { Cell::new(None) }; CACHE_SIZE] };
}

impl Name {
    /// Interns `text` permanently. For text from clients, see [`Name::bounded`].
    pub fn new(text: &str) -> Name {
        Name::cached(text, |digest| Some(Name::intern(text, digest))).expect("the text was interned")
    }

    /// Returns the name of `text` only if it is already interned, so that lookups of untrusted text use no memory.
    pub fn known(text: &str) -> Option<Name> {
        Name::cached(text, |_| INDEX.lock().expect("the name index lock is not poisoned").get(text).copied())
    }

    /// Looks in this thread's cache, and otherwise calls `find` with the text's digest.
    #[inline]
    fn cached(text: &str, find: impl FnOnce(u64) -> Option<Name>) -> Option<Name> {
        let digest = digest(text);
        let slot = (digest ^ (digest >> 32)) as usize % CACHE_SIZE;
        CACHE.with(|cache| {
            let hit = cache[slot].get().filter(|name| name.as_str() == text);
            hit.or_else(|| find(digest).inspect(|name| cache[slot].set(Some(*name))))
        })
    }

    /// Interns untrusted text that is used only in events, such as a znode's path. Once the limit from
    /// [`Name::set_memory_limit`] is reached, returns [`Name::OVERFLOW`] for new text, so that clients cannot exhaust
    /// the memory.
    pub fn bounded(text: &str) -> Name {
        if let Some(known) = Name::known(text) {
            return known;
        }
        let reserve = |remaining: usize| remaining.checked_sub(text.len() + ENTRY_OVERHEAD);
        let fits = REMAINING_BYTES.try_update(Ordering::Relaxed, Ordering::Relaxed, reserve).is_ok();
        Name::new(if fits { text } else { Name::OVERFLOW })
    }

    /// The placeholder for text that [`Name::bounded`] did not intern because of the memory limit.
    pub const OVERFLOW: &str = "(not kept)";

    /// Limits the total memory of further names from [`Name::bounded`], for the rest of this process's life.
    /// Simulations never call this, because a name must not depend on earlier runs.
    pub fn set_memory_limit(bytes: usize) {
        REMAINING_BYTES.store(bytes, Ordering::Relaxed);
    }

    fn intern(text: &str, digest: u64) -> Name {
        let mut index = INDEX.lock().expect("the name index lock is not poisoned");
        if let Some(name) = index.get(text) {
            return *name;
        }
        let position = index.len();
        assert!(position < CHUNK_SIZE * MAX_CHUNKS, "more than {} distinct names", CHUNK_SIZE * MAX_CHUNKS);
        let chunk = match position / CHUNK_SIZE {
            0 => FIRST_CHUNK.as_slice(),
            chunk_index => TABLE[chunk_index].get_or_init(|| (0..CHUNK_SIZE).map(|_| OnceLock::new()).collect()),
        };
        let text: &'static str = Box::leak(text.into());
        let entry = Entry { text, digest };
        assert!(chunk[position % CHUNK_SIZE].set(entry).is_ok(), "a name slot was set twice");
        if let Some(slot) = DIGESTS.get(position) {
            // `Relaxed` suffices: a thread gets the name through the index's lock, or from a thread that already has
            // it.
            slot.store(digest, Ordering::Relaxed);
            let prefix = prefix(text);
            PREFIXES[position][0].store((prefix >> 64) as u64, Ordering::Relaxed);
            PREFIXES[position][1].store(prefix as u64, Ordering::Relaxed);
        }
        let name = Name(NonZeroU32::new(position as u32 + 1).expect("position + 1 is not zero"));
        index.insert(text, name);
        name
    }

    #[inline]
    fn entry(self) -> &'static Entry {
        FIRST_CHUNK.get(self.position()).and_then(OnceLock::get).unwrap_or_else(|| self.entry_in_other_chunk())
    }

    #[cold]
    fn entry_in_other_chunk(self) -> &'static Entry {
        let chunk = TABLE[self.position() / CHUNK_SIZE].get().expect("a name's chunk exists");
        chunk[self.position() % CHUNK_SIZE].get().expect("a name's entry exists")
    }

    #[inline]
    fn position(self) -> usize {
        self.0.get() as usize - 1
    }

    #[inline]
    fn compare_texts(self, other: Name) -> std::cmp::Ordering {
        if let (Some(own), Some(others)) = (PREFIXES.get(self.position()), PREFIXES.get(other.position())) {
            for (own, others) in own.iter().zip(others) {
                let order = own.load(Ordering::Relaxed).cmp(&others.load(Ordering::Relaxed));
                if order.is_ne() {
                    return order;
                }
            }
        }
        self.compare_whole_texts(other)
    }

    #[inline(never)]
    fn compare_whole_texts(self, other: Name) -> std::cmp::Ordering {
        self.as_str().cmp(other.as_str())
    }

    /// Returns the interned text, without taking a lock.
    #[inline]
    pub fn as_str(self) -> &'static str {
        self.entry().text
    }

    /// A stable 64-bit hash of the text.
    #[inline]
    pub fn digest(self) -> u64 {
        let position = self.position();
        if position < CHUNK_SIZE {
            DIGESTS[position].load(Ordering::Relaxed)
        } else {
            self.entry_in_other_chunk().digest
        }
    }
}

/// Computes FNV-1a, which is stable across versions and machines.
fn digest(text: &str) -> u64 {
    strings::fnv::hash64(text.bytes())
}

fn prefix(text: &str) -> u128 {
    let mut first = [0; 16];
    first.iter_mut().zip(text.bytes()).for_each(|(slot, byte)| *slot = byte);
    u128::from_be_bytes(first)
}

impl Hash for Name {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.digest());
    }
}

impl PartialOrd for Name {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Name {
    #[inline]
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        if self == other { std::cmp::Ordering::Equal } else { self.compare_texts(*other) }
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl fmt::Debug for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self.as_str(), f)
    }
}

impl From<&str> for Name {
    fn from(text: &str) -> Name {
        Name::new(text)
    }
}

impl From<&String> for Name {
    fn from(text: &String) -> Name {
        Name::new(text)
    }
}

impl Serialize for Name {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de> Deserialize<'de> for Name {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Name, D::Error> {
        struct Visitor;
        impl serde::de::Visitor<'_> for Visitor {
            type Value = Name;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a name")
            }
            fn visit_str<E>(self, text: &str) -> Result<Name, E> {
                Ok(Name::new(text))
            }
        }
        deserializer.deserialize_str(Visitor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_texts_intern_to_the_same_name() {
        assert_eq!(Name::new("broker-1"), Name::new("broker-1"));
        assert_ne!(Name::new("broker-1"), Name::new("broker-2"));
        assert_eq!(Name::new("broker-1").as_str(), "broker-1");
        assert_eq!(std::mem::size_of::<Option<Name>>(), 4);
    }

    #[test]
    fn lookup_does_not_intern() {
        assert_eq!(Name::known("never-interned"), None);
        assert_eq!(Name::known("never-interned"), None);
        let name = Name::new("interned-here");
        assert_eq!(Name::known("interned-here"), Some(name));
    }

    #[test]
    fn bounded_names_overflow_at_the_memory_limit() {
        let before = Name::bounded("/locks/lock-0000000001");
        Name::set_memory_limit(2 * ENTRY_OVERHEAD);
        assert_eq!(Name::bounded("/locks/lock-0000000002").as_str(), "/locks/lock-0000000002");
        assert_eq!(Name::bounded(&"x".repeat(ENTRY_OVERHEAD)).as_str(), Name::OVERFLOW);
        assert_eq!(Name::bounded("/locks/lock-0000000001"), before, "an interned name uses no more memory");
        Name::set_memory_limit(usize::MAX);
    }

    #[test]
    fn names_sort_by_text_not_by_interning_order() {
        let later = Name::new("z-interned-first");
        let earlier = Name::new("a-interned-second");
        assert!(earlier < later);
        let texts = [
            "",
            "\0",
            "a",
            "a\0",
            "broker-1",
            "broker-10",
            "broker-2",
            "a-name-of-sixteen",
            "a-name-of-sixteenth",
            "é",
        ];
        for (one, other) in texts.iter().flat_map(|one| texts.iter().map(move |other| (*one, *other))) {
            assert_eq!(Name::new(one).cmp(&Name::new(other)), one.cmp(other), "{one:?}, {other:?}");
        }
    }
}
