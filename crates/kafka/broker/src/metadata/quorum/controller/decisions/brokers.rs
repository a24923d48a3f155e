//! Brokers register, send heartbeats, are fenced when they fall silent, and hand over before they stop.

use std::time::Duration;

use host::{Address, Time};
use trace::EventId;
use uuid::Uuid;
use wire::kafka::ErrorCode;
use wire::metadata::{MetadataRecord, RegisterBroker};

use super::partitions::Occasion;
use super::{Decisions, Records};
use crate::Flaw;
use crate::config::milliseconds;
use crate::metadata::quorum::image::{NO_LEADER, Stored};

/// A broker's process wants to take part.
#[derive(Clone, Debug)]
pub struct Applicant {
    /// The broker.
    pub broker: i32,
    /// Its process.
    pub incarnation: Uuid,
    /// Where it is reached.
    pub address: Address,
    /// Its rack.
    pub rack: Option<String>,
    /// The epoch in which it stopped cleanly, or -1.
    pub previous_epoch: i64,
}

/// A broker says that it is there.
#[derive(Clone, Copy, Debug)]
pub struct Heartbeat {
    /// The broker.
    pub broker: i32,
    /// Its broker epoch.
    pub epoch: i64,
    /// The last offset of the metadata log that it has applied.
    pub applied: i64,
    /// Whether it wants to be fenced, since it is not ready.
    pub wants_fence: bool,
    /// Whether it wants to stop.
    pub wants_stop: bool,
}

/// What a broker is told.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Standing {
    /// Whether it knows of its own registration.
    pub caught_up: bool,
    /// Whether it is fenced.
    pub fenced: bool,
    /// Whether it may end.
    pub may_stop: bool,
}

/// When a broker was there last.
#[derive(Clone, Copy, Debug)]
pub(super) struct Session {
    heard: Time,
    /// The event by which it was heard.
    event: EventId,
    applied: i64,
    /// The offset up to which others must have applied the log before it may end.
    leaves_at: Option<i64>,
}

impl Session {
    /// One that begins now, because of `event`.
    pub(super) fn begun(now: Time, event: EventId) -> Session {
        Session { heard: now, event, applied: -1, leaves_at: None }
    }
}

impl Decisions {
    fn session_timeout(&self) -> Duration {
        milliseconds(self.settings.broker_session_timeout_ms)
    }

    /// Whether a heartbeat came in time, also from a broker that is fenced: after a clean stop too the id is taken until then.
    fn has_session(&self, broker: i32, now: Time) -> bool {
        self.sessions.get(&broker).is_some_and(|it| now <= it.heard + self.session_timeout())
    }

    /// Registers a broker under the epoch `next`, the offset of what is written now.
    ///
    /// # Errors
    /// `DUPLICATE_BROKER_REGISTRATION` while the session of an earlier process runs.
    pub fn register(&mut self, applicant: &Applicant, next: i64, now: Time) -> Result<(Records, i64), ErrorCode> {
        let broker = applicant.broker;
        let known = self.image.brokers.get(&broker).cloned();
        let is_same = known.as_ref().is_some_and(|known| known.incarnation == applicant.incarnation);
        if self.has_session(broker, now) && !is_same {
            return Err(ErrorCode::DuplicateBrokerRegistration);
        }
        let mut records = Records::new();
        let before = known.as_ref().map(|known| known.epoch);
        let unclean = !is_same && before.is_some_and(|before| before != applicant.previous_epoch);
        if unclean && !self.flaws.has(Flaw::UncleanStopStaysEligible) {
            self.without(broker, Some(broker), &mut records);
        }
        let epoch = if is_same { before.unwrap_or(next) } else { next };
        let registration = RegisterBroker {
            broker,
            incarnation: applicant.incarnation,
            broker_epoch: epoch,
            host: applicant.address.host.to_string(),
            port: applicant.address.port,
            rack: applicant.rack.clone(),
            fenced: known.as_ref().filter(|_| is_same).is_none_or(|known| known.fenced),
            stopping: known.filter(|_| is_same).is_some_and(|known| known.stopping),
        };
        self.put(&mut records, MetadataRecord::RegisterBroker(registration));
        if !is_same {
            // The first heartbeat begins a session, so that the registration of a dead process that comes late holds up no one.
            self.sessions.remove(&broker);
        }
        Ok((records, epoch))
    }

    /// Takes a heartbeat, and fences, unfences or relieves the broker if that is due.
    ///
    /// # Errors
    /// `BROKER_ID_NOT_REGISTERED` or `STALE_BROKER_EPOCH`.
    pub fn heartbeat(
        &mut self,
        beat: &Heartbeat,
        now: Time,
        event: EventId,
        next: i64,
    ) -> Result<(Records, Standing), ErrorCode> {
        let Heartbeat { broker, epoch, applied, wants_fence, wants_stop } = *beat;
        let known = self.image.brokers.get(&broker).ok_or(ErrorCode::BrokerIdNotRegistered)?;
        if known.epoch != epoch {
            return Err(ErrorCode::StaleBrokerEpoch);
        }
        let (was_fenced, mut records) = (known.fenced, Records::new());
        let caught_up = applied >= epoch;
        let leaves_at = self.sessions.get(&broker).and_then(|session| session.leaves_at);
        let session = Session { heard: now, event, applied, leaves_at };
        self.sessions.insert(broker, session);
        let (mut fenced, mut may_stop) = (was_fenced, false);
        match (was_fenced, leaves_at) {
            (true, _) if wants_stop => may_stop = true,
            (true, _) if !wants_fence && caught_up => {
                self.unfence(broker, &mut records);
                fenced = false;
            }
            (true, _) => {}
            (false, None) if wants_fence => {
                self.fence(broker, &mut records);
                (fenced, may_stop) = (true, wants_stop);
            }
            (false, None) if wants_stop && self.leads_any(broker) => {
                self.relieve(broker, &mut records);
                let leaves_at = Some(next + records.len() as i64);
                self.sessions.insert(broker, Session { leaves_at, ..session });
            }
            (false, None) if wants_stop => {
                self.fence(broker, &mut records);
                (fenced, may_stop) = (true, true);
            }
            (false, None) => {}
            // Others must have applied what was moved off it before it may go.
            (false, Some(offset)) => {
                if !self.leads_any(broker) && self.all_applied(offset) {
                    self.fence(broker, &mut records);
                    (fenced, may_stop) = (true, true);
                }
            }
        }
        Ok((records, Standing { caught_up, fenced, may_stop }))
    }

    fn leads_any(&self, broker: i32) -> bool {
        self.image.partitions().any(|(_, _, stored)| stored.leader == broker)
    }

    /// Whether every broker that may lead has applied the log up to `offset`.
    fn all_applied(&self, offset: i64) -> bool {
        let active = self.sessions.iter().filter(|(id, _)| self.image.is_active(**id));
        active.map(|(_, session)| session.applied + 1).min().is_none_or(|lowest| lowest >= offset)
    }

    /// Fences one broker whose session is over; what it was last heard by is behind that. Only one, so that the next decision knows of it.
    pub fn fence_silent(&mut self, now: Time) -> Option<(Records, EventId)> {
        let timeout = self.session_timeout();
        let is_silent = |(id, session): &(&i32, &Session)| {
            let live = self.image.brokers.get(id).is_some_and(|it| !it.fenced);
            live && now > session.heard + timeout
        };
        let silent: Vec<(i32, Session)> =
            self.sessions.iter().filter(is_silent).map(|(id, session)| (*id, *session)).collect();
        let (first, session) = *silent.iter().min_by_key(|(_, session)| session.heard)?;
        let mut records = Records::new();
        if self.flaws.has(Flaw::ConcurrentExpirations) {
            self.fence_side_by_side(silent.iter().map(|(broker, _)| *broker), &mut records);
        } else {
            self.fence(first, &mut records);
        }
        Some((records, session.event))
    }

    /// Flaw `concurrent-expirations`: each is fenced as if the others lived.
    fn fence_side_by_side(&mut self, silent: impl Iterator<Item = i32>, records: &mut Records) {
        let before = self.image.clone();
        for broker in silent {
            self.image = before.clone();
            self.fence(broker, records);
        }
        self.image = before;
        records.iter().for_each(|record| drop(self.image.apply(record)));
    }

    /// When the next session ends, if no heartbeat comes before.
    pub fn next_expiry(&self) -> Option<Time> {
        let live = self.sessions.iter().filter(|(id, _)| self.image.brokers.get(id).is_some_and(|it| !it.fenced));
        live.map(|(_, session)| session.heard + self.session_timeout() + Duration::from_millis(1)).min()
    }

    fn fence(&mut self, broker: i32, records: &mut Records) {
        self.without(broker, None, records);
        self.registration_changes(broker, Some(true), false, records);
        if let Some(session) = self.sessions.get_mut(&broker) {
            session.leaves_at = None;
        }
    }

    fn unfence(&mut self, broker: i32, records: &mut Records) {
        self.registration_changes(broker, Some(false), false, records);
        let led = |stored: &Stored| stored.leader != NO_LEADER;
        let leaderless: Vec<(Uuid, i32)> =
            self.image.partitions().filter(|(_, _, it)| !led(it)).map(|(id, index, _)| (id, index)).collect();
        for (topic, index) in leaderless {
            let isr = self.image.partition(topic, index).map_or(Vec::new(), |stored| stored.isr.clone());
            self.decide((topic, index), isr, Occasion::default(), records);
        }
    }

    fn relieve(&mut self, broker: i32, records: &mut Records) {
        self.registration_changes(broker, None, true, records);
        self.without(broker, None, records);
    }

    fn registration_changes(&mut self, broker: i32, fenced: Option<bool>, stopping: bool, records: &mut Records) {
        let broker_epoch = self.image.brokers.get(&broker).map_or(-1, |known| known.epoch);
        self.put(records, MetadataRecord::BrokerRegistrationChange { broker, broker_epoch, fenced, stopping });
    }

    /// Takes a broker out of every ISR; after an unclean stop also from among those that may lead without being in one.
    fn without(&mut self, broker: i32, unclean_stop: Option<i32>, records: &mut Records) {
        let concerned = |stored: &Stored| {
            stored.isr.contains(&broker) || (unclean_stop.is_some() && stored.eligible.contains(&broker))
        };
        let partitions: Vec<(Uuid, i32)> =
            self.image.partitions().filter(|(_, _, it)| concerned(it)).map(|(id, index, _)| (id, index)).collect();
        for (topic, index) in partitions {
            let Some(stored) = self.image.partition(topic, index) else { continue };
            let isr = stored.isr.iter().copied().filter(|id| *id != broker).collect();
            let occasion = Occasion { gone: Some(broker), unclean_stop, election: None };
            self.decide((topic, index), isr, occasion, records);
        }
    }
}
