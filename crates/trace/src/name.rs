//! Interned names: 4 bytes in an event, a string in a file.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::num::NonZeroU32;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Names a chunk holds; chunks are allocated on demand and never move, so that reading a name takes no lock.
const CHUNK: usize = 4096;
/// Chunks there may be: 16 million names, far over what any trace holds.
const CHUNKS: usize = 4096;

struct Entry {
    text: &'static str,
    digest: u64,
    /// The text's first bytes, as a number with the text's order: names are compared all the time, and seldom need more.
    start: u128,
}

type Chunk = Box<[OnceLock<Entry>]>;

/// The first chunk: it holds all names of nearly every run, and is there from the start.
static FIRST: [OnceLock<Entry>; CHUNK] = [const { OnceLock::new() }; CHUNK];
/// Their digests again, side by side: every event and every lookup by name needs one.
static DIGESTS: [AtomicU64; CHUNK] = [const { AtomicU64::new(0) }; CHUNK];
/// The others; the place of the first stays empty.
static TABLE: [OnceLock<Chunk>; CHUNKS] = [const { OnceLock::new() }; CHUNKS];
static INDEX: Mutex<BTreeMap<&'static str, Name>> = Mutex::new(BTreeMap::new());

/// Memory that names of strangers' choosing may still take, in bytes: [`Name::told`].
static ROOM: AtomicUsize = AtomicUsize::new(usize::MAX);
/// About what a name takes beside its text.
const ENTRY: usize = 64;

/// An interned string, such as a node, a topic or a path.
///
/// Names are process-wide and live as long as the process, so only what recurs may be interned (never a record's value).
/// They compare and hash by their text: the order in which they were interned has no influence on a run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Name(NonZeroU32);

/// Names a thread remembers, so that interning a recurring text takes no lock: traces are read by several threads.
const REMEMBERED: usize = 1024;

thread_local! {
    static RECENT: [Cell<Option<Name>>; REMEMBERED] = const { [const { Cell::new(None) }; REMEMBERED] };
}

impl Name {
    /// Interns `text`.
    pub fn new(text: &str) -> Name {
        let digest = digest(text);
        let place = (digest ^ (digest >> 32)) as usize % REMEMBERED;
        RECENT.with(|recent| match recent[place].get().filter(|name| name.as_str() == text) {
            Some(name) => name,
            None => {
                let name = Name::intern(text, digest);
                recent[place].set(Some(name));
                name
            }
        })
    }

    /// The name of a text, if it has one: who only looks something up need not keep what strangers ask for.
    pub fn known(text: &str) -> Option<Name> {
        INDEX.lock().expect("no panic while interning").get(text).copied()
    }

    /// Interns a text that a stranger chose and that events alone tell, such as a znode's path. Where [`Name::bound_told`] was called and
    /// the room is used up, the name of a text not yet known is [`Name::BEYOND`]: else strangers could fill the memory.
    pub fn told(text: &str) -> Name {
        if let Some(known) = Name::known(text) {
            return known;
        }
        let takes_room = |room: usize| room.checked_sub(text.len() + ENTRY);
        let has_room = ROOM.fetch_update(Ordering::Relaxed, Ordering::Relaxed, takes_room).is_ok();
        Name::new(if has_room { text } else { Name::BEYOND })
    }

    /// What stands for texts that found no room.
    pub const BEYOND: &str = "(not kept)";

    /// From now on [`Name::told`] keeps new texts of at most so many bytes in all, for as long as this process lives. Simulations never
    /// call it: there a name must not depend on what ran before.
    pub fn bound_told(bytes: usize) {
        ROOM.store(bytes, Ordering::Relaxed);
    }

    fn intern(text: &str, digest: u64) -> Name {
        let mut index = INDEX.lock().expect("no panic while interning");
        if let Some(name) = index.get(text) {
            return *name;
        }
        let position = index.len();
        assert!(position < CHUNK * CHUNKS, "more than {} distinct names", CHUNK * CHUNKS);
        let chunk = match position / CHUNK {
            0 => FIRST.as_slice(),
            later => TABLE[later].get_or_init(|| (0..CHUNK).map(|_| OnceLock::new()).collect()),
        };
        let text: &'static str = Box::leak(text.into());
        let entry = Entry { text, digest, start: start(text) };
        assert!(chunk[position % CHUNK].set(entry).is_ok(), "a name's place is filled once");
        if let Some(place) = DIGESTS.get(position) {
            // A thread gets the name through the index's lock, or from a thread that has it.
            place.store(digest, Ordering::Relaxed);
        }
        let name = Name(NonZeroU32::new(position as u32 + 1).expect("one added"));
        index.insert(text, name);
        name
    }

    #[inline]
    fn entry(self) -> &'static Entry {
        FIRST.get(self.position()).and_then(OnceLock::get).unwrap_or_else(|| self.later_entry())
    }

    #[cold]
    fn later_entry(self) -> &'static Entry {
        let chunk = TABLE[self.position() / CHUNK].get().expect("a name's chunk exists");
        chunk[self.position() % CHUNK].get().expect("a name's entry exists")
    }

    #[inline]
    fn position(self) -> usize {
        self.0.get() as usize - 1
    }

    fn compare_texts(self, other: Name) -> std::cmp::Ordering {
        let (own, other) = (self.entry(), other.entry());
        own.start.cmp(&other.start).then_with(|| own.text.cmp(other.text))
    }

    /// The text.
    #[inline]
    pub fn as_str(self) -> &'static str {
        self.entry().text
    }

    /// A stable 64-bit hash of the text.
    #[inline]
    pub fn digest(self) -> u64 {
        let position = self.position();
        if position < CHUNK { DIGESTS[position].load(Ordering::Relaxed) } else { self.later_entry().digest }
    }
}

/// FNV-1a: stable over versions and machines, computed once a name.
fn digest(text: &str) -> u64 {
    text.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3))
}

fn start(text: &str) -> u128 {
    let mut first = [0; 16];
    first.iter_mut().zip(text.bytes()).for_each(|(place, byte)| *place = byte);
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
    fn equal_texts_are_one_name() {
        assert_eq!(Name::new("broker-1"), Name::new("broker-1"));
        assert_ne!(Name::new("broker-1"), Name::new("broker-2"));
        assert_eq!(Name::new("broker-1").as_str(), "broker-1");
        assert_eq!(std::mem::size_of::<Option<Name>>(), 4);
    }

    #[test]
    fn looking_a_name_up_does_not_keep_it() {
        assert_eq!(Name::known("never-interned"), None);
        assert_eq!(Name::known("never-interned"), None);
        let name = Name::new("interned-here");
        assert_eq!(Name::known("interned-here"), Some(name));
    }

    #[test]
    fn strangers_names_take_no_more_room_than_there_is() {
        let before = Name::told("/locks/lock-0000000001");
        Name::bound_told(2 * ENTRY);
        assert_eq!(Name::told("/locks/lock-0000000002").as_str(), "/locks/lock-0000000002");
        assert_eq!(Name::told(&"x".repeat(ENTRY)).as_str(), Name::BEYOND);
        assert_eq!(Name::told("/locks/lock-0000000001"), before, "what is known takes no room");
        Name::bound_told(usize::MAX);
    }

    #[test]
    fn names_order_by_text_not_by_age() {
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
