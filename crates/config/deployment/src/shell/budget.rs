//! Limits the work for scripts, whose loops and variables can multiply.

use std::cell::{Cell, RefCell};

use crate::{Location, Message};

/// An amount of work, roughly in bytes of the texts that are expanded and copied.
pub(crate) struct Budget {
    spent: Cell<usize>,
    limit: usize,
    /// The subject of the error's sentence.
    subject: &'static str,
    /// The line of the workload or service that is being read.
    pub location: RefCell<Location>,
}

impl Budget {
    pub fn new(limit: usize, subject: &'static str, location: Location) -> Budget {
        Budget { spent: Cell::new(0), limit, subject, location: location.into() }
    }

    pub fn spend(&self, work: usize) -> Result<(), Message> {
        self.spent.set(self.spent.get().saturating_add(work));
        if self.spent.get() <= self.limit {
            return Ok(());
        }
        let text = format!("{} expand to more than the limit of {} bytes", self.subject, self.limit);
        Err(Message::new(self.location.borrow().clone(), text).help("name only the files of one cluster"))
    }
}
