//! Defines a descriptor that several parts of the tracer's state hold, and that a checkpoint can save.
//!
//! A descriptor has no serialized form of its own. It is written as an index into a list, which the caller saves as kernel objects.

use std::cell::RefCell;
use std::ops::Deref;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::rc::Rc;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

thread_local! {
    static LIST: RefCell<Vec<SharedFd>> = const { RefCell::new(Vec::new()) };
}

/// A descriptor that is closed with its last clone.
#[derive(Clone)]
pub struct SharedFd(Rc<OwnedFd>);

impl SharedFd {
    /// Calls `convert`, in which serializing appends to `list`, and deserializing reads from it. Returns the list.
    pub fn with_list<T>(list: Vec<SharedFd>, convert: impl FnOnce() -> T) -> (T, Vec<SharedFd>) {
        LIST.set(list);
        (convert(), LIST.take())
    }
}

impl From<OwnedFd> for SharedFd {
    fn from(descriptor: OwnedFd) -> SharedFd {
        SharedFd(Rc::new(descriptor))
    }
}

impl Deref for SharedFd {
    type Target = OwnedFd;

    fn deref(&self) -> &OwnedFd {
        &self.0
    }
}

impl AsFd for SharedFd {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

impl Serialize for SharedFd {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        LIST.with_borrow_mut(|list| {
            list.push(self.clone());
            (list.len() - 1).serialize(serializer)
        })
    }
}

impl<'de> Deserialize<'de> for SharedFd {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<SharedFd, D::Error> {
        let index = usize::deserialize(deserializer)?;
        LIST.with_borrow(|list| list.get(index).cloned()).ok_or_else(|| de::Error::custom("an unknown descriptor"))
    }
}

/// Converts descriptors with the events that a thread waits for.
pub mod with_events {
    use rustix::event::PollFlags;

    use super::*;

    pub fn serialize<S: Serializer>(all: &[(SharedFd, PollFlags)], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(all.iter().map(|(copy, events)| (copy, events.bits())))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<(SharedFd, PollFlags)>, D::Error> {
        let all = Vec::<(SharedFd, u16)>::deserialize(deserializer)?;
        Ok(all.into_iter().map(|(copy, events)| (copy, PollFlags::from_bits_retain(events))).collect())
    }
}
