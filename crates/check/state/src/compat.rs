//! Deprecated names of renamed items, kept so that existing programs compile.

use trace::{Event, EventId};

use crate::{
    BatchState, Batches, Blocked, Causes, GroupMember, LISTED_WHEN_TRUNCATED, MAX_LISTED, MixHasher,
    OUTAGE_THRESHOLD_NS, explain_event, format_event,
};

/// Deprecated name of [`OUTAGE_THRESHOLD_NS`].
#[deprecated(since = "0.3.0", note = "renamed to `OUTAGE_THRESHOLD_NS`")]
pub const NOTICED: u64 = OUTAGE_THRESHOLD_NS;

/// Deprecated name of [`MAX_LISTED`].
#[deprecated(since = "0.3.0", note = "renamed to `MAX_LISTED`")]
pub const LISTED: usize = MAX_LISTED;

/// Deprecated name of [`LISTED_WHEN_TRUNCATED`].
#[deprecated(since = "0.3.0", note = "renamed to `LISTED_WHEN_TRUNCATED`")]
pub const NAMED: usize = LISTED_WHEN_TRUNCATED;

/// Deprecated name of [`MixHasher`].
#[deprecated(since = "0.3.0", note = "renamed to `MixHasher`")]
pub type Mix = MixHasher;

/// Deprecated name of [`format_event`].
#[deprecated(since = "0.3.0", note = "renamed to `format_event`")]
pub fn line(event: &Event) -> String {
    format_event(event)
}

/// Deprecated name of [`explain_event`].
#[deprecated(since = "0.3.0", note = "renamed to `explain_event`")]
pub fn explained(events: &[Event], of: EventId) -> Option<String> {
    explain_event(events, of)
}

impl Batches {
    /// Deprecated name of [`Batches::iter_from`].
    #[deprecated(since = "0.3.0", note = "renamed to `iter_from`")]
    pub fn from(&self, index: usize) -> impl Iterator<Item = &BatchState> {
        self.iter_from(index)
    }

    /// Deprecated name of [`Batches::index_of`].
    #[deprecated(since = "0.3.0", note = "renamed to `index_of`")]
    pub fn place_of(&self, offset: i64) -> usize {
        self.index_of(offset)
    }
}

impl Blocked {
    /// Deprecated name of [`Blocked::on_sent`].
    #[deprecated(since = "0.3.0", note = "renamed to `on_sent`")]
    pub fn sent(&mut self, now: u64) {
        self.on_sent(now);
    }

    /// Deprecated name of [`Blocked::on_acked`].
    #[deprecated(since = "0.3.0", note = "renamed to `on_acked`")]
    pub fn acked(&mut self, now: u64) {
        self.on_acked(now);
    }

    /// Deprecated name of [`Blocked::on_batch_acked`].
    #[deprecated(since = "0.3.0", note = "renamed to `on_batch_acked`")]
    pub fn acked_together(&mut self, now: u64, count: u64) {
        self.on_batch_acked(now, count);
    }

    /// Deprecated name of [`Blocked::on_failed`].
    #[deprecated(since = "0.3.0", note = "renamed to `on_failed`")]
    pub fn given_up(&mut self, now: u64) {
        self.on_failed(now);
    }

    /// Deprecated name of [`Blocked::on_buffer_full`].
    #[deprecated(since = "0.3.0", note = "renamed to `on_buffer_full`")]
    pub fn filled(&mut self, now: u64) {
        self.on_buffer_full(now);
    }

    /// Deprecated name of [`Blocked::on_buffer_freed`].
    #[deprecated(since = "0.3.0", note = "renamed to `on_buffer_freed`")]
    pub fn freed(&mut self, now: u64) {
        self.on_buffer_freed(now);
    }

    /// Deprecated name of [`Blocked::on_stopped`].
    #[deprecated(since = "0.3.0", note = "renamed to `on_stopped`")]
    pub fn stopped(&mut self, now: u64) {
        self.on_stopped(now);
    }

    /// Deprecated name of [`Blocked::current_duration`].
    #[deprecated(since = "0.3.0", note = "renamed to `current_duration`")]
    pub fn lasts(&self, now: u64) -> u64 {
        self.current_duration(now)
    }
}

impl<'a> Causes<'a> {
    /// Deprecated name of [`Causes::other_evidence`].
    #[deprecated(since = "0.3.0", note = "renamed to `other_evidence`")]
    pub fn also(&self, of: EventId) -> Vec<(&'a Event, &'a Event)> {
        self.other_evidence(of)
    }
}

impl GroupMember {
    /// Deprecated name of [`GroupMember::describe_assignment`].
    #[deprecated(since = "0.3.0", note = "renamed to `describe_assignment`")]
    pub fn owns(&self) -> String {
        self.describe_assignment()
    }
}
