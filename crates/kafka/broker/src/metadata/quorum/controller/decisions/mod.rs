//! What the active controller decides: each input makes records, which are in the image at once and in the log soon.
//!
//! [`brokers`] come and go, [`partitions`] get leaders and ISRs, [`topics`] are what administrators ask for.

pub mod brokers;
mod partitions;
#[cfg(test)]
mod tests;
mod topics;

use std::rc::Rc;

use host::Time;
use sorted::Map;
use trace::EventId;
use wire::metadata::MetadataRecord;

use self::brokers::Session;
pub use self::topics::keeps_min_isr;
use crate::Flaws;
use crate::config::Settings;
use crate::metadata::quorum::image::Image;

type Records = Vec<MetadataRecord>;

/// The state of the active controller.
pub struct Decisions {
    /// The cluster with all that was decided, committed or not.
    pub image: Image,
    settings: Rc<Settings>,
    flaws: Flaws,
    sessions: Map<i32, Session>,
}

impl Decisions {
    /// A new controller gives every broker that is not fenced a whole session from now on.
    pub fn new(image: Image, settings: Rc<Settings>, flaws: Flaws, now: Time, event: EventId) -> Decisions {
        let session = Session::begun(now, event);
        let live = image.brokers.iter().filter(|(_, it)| !it.fenced).map(|(id, _)| (*id, session));
        Decisions { sessions: live.collect(), image, settings, flaws }
    }

    /// Takes a record into the image and passes it on.
    fn put(&mut self, records: &mut Records, record: MetadataRecord) {
        self.image.apply(&record);
        records.push(record);
    }
}
