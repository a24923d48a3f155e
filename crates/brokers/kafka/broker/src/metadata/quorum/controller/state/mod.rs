//! The active controller's state machine. Each input yields records, which are applied to the image at once and
//! committed later.
//!
//! [`brokers`] handles registrations and heartbeats, [`partitions`] leaders and ISRs, and [`topics`] topics, settings,
//! quotas and producer ids.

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
pub use self::topics::validate_min_isr_change;
use crate::Flaws;
use crate::config::Settings;
use crate::metadata::quorum::image::MetadataImage;

type Records = Vec<MetadataRecord>;

/// The state of the active controller.
pub struct ControllerState {
    /// The cluster including uncommitted records.
    pub image: MetadataImage,
    settings: Rc<Settings>,
    flaws: Flaws,
    sessions: Map<i32, Session>,
}

impl ControllerState {
    /// Starts a new session for every unfenced broker.
    pub fn new(
        image: MetadataImage,
        settings: Rc<Settings>,
        flaws: Flaws,
        now: Time,
        event: EventId,
    ) -> ControllerState {
        let session = Session::new(now, event);
        let live = image.brokers.iter().filter(|(_, it)| !it.fenced).map(|(id, _)| (*id, session));
        ControllerState { sessions: live.collect(), image, settings, flaws }
    }

    /// Applies a record to the image and adds it to `records`.
    fn append(&mut self, records: &mut Records, record: MetadataRecord) {
        self.image.apply(&record);
        records.push(record);
    }
}
