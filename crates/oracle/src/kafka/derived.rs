//! Which record a service made of which.
//!
//! What a processor writes is caused by the work that it did for a record: that event tells both.

use sorted::Set;
use trace::{Event, EventId, EventRange, Name};

use crate::Context;
use crate::sparse::Table;

/// A record: its producer, and its number there.
pub(crate) type Id = (Name, u64);

/// See the module.
#[derive(Default)]
pub(crate) struct Derived {
    processors: Set<Name>,
    /// What each processor worked for last.
    last: Table<Name, (EventId, Id)>,
    parents: Table<Id, Id>,
}

impl Derived {
    pub fn new(context: &Context) -> Derived {
        let processors = context.clients.iter().filter(|(_, facts)| facts.output.is_some()).map(|(name, _)| *name);
        Derived { processors: processors.collect(), ..Derived::default() }
    }

    /// A service did its work for records of `producer`.
    #[inline]
    pub fn processed(&mut self, range: EventRange<'_>, producer: Name) {
        let service = range.first().node;
        if self.processors.contains(&service)
            && let Some((work, _, sequence)) = range.records().last()
        {
            self.last.insert(service, (work, (producer, sequence)));
        }
    }

    /// A service sent its record `sequence`.
    #[inline]
    pub fn sent(&mut self, event: &Event, sequence: u64) {
        if let Some((_, parent)) = self.last.get(&event.node).filter(|(work, _)| *work == event.cause) {
            self.parents.insert((event.node, sequence), *parent);
        }
    }

    /// The record that a processor made this one of.
    pub fn parent(&self, record: Id) -> Option<Id> {
        self.parents.get(&record).copied()
    }

    /// The record that this one goes back to: itself, if no processor made it.
    pub fn root(&self, record: Id) -> Id {
        std::iter::successors(Some(record), |record| self.parent(*record)).last().unwrap_or(record)
    }
}
