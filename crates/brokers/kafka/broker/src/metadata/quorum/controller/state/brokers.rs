//! Handles broker registration, heartbeats, fencing and controlled shutdown.

use std::time::Duration;

use host::{Address, Time};
use trace::EventId;
use uuid::Uuid;
use wire::kafka::ErrorCode;
use wire::metadata::{MetadataRecord, RegisterBroker};

use super::partitions::ElectionOptions;
use super::{ControllerState, Records};
use crate::Flaw;
use crate::config::milliseconds;
use crate::metadata::quorum::image::{NO_LEADER, PartitionRegistration};

/// The fields of a BrokerRegistration request.
#[derive(Clone, Debug)]
pub struct RegistrationRequest {
    pub broker: i32,
    /// Identifies the broker's process.
    pub incarnation: Uuid,
    pub address: Address,
    pub rack: Option<String>,
    /// The broker epoch at the last clean shutdown, or -1.
    pub previous_epoch: i64,
}

/// The fields of a BrokerHeartbeat request.
#[derive(Clone, Copy, Debug)]
pub struct Heartbeat {
    pub broker: i32,
    pub epoch: i64,
    /// The offset of the last metadata record that the broker has applied.
    pub applied: i64,
    /// Whether the broker wants to be fenced because it is not ready.
    pub wants_fence: bool,
    /// Whether the broker wants to shut down.
    pub wants_shutdown: bool,
}

/// The fields of a BrokerHeartbeat response.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HeartbeatReply {
    /// Whether the broker has applied its own registration.
    pub caught_up: bool,
    pub fenced: bool,
    /// Whether the broker may shut down now.
    pub should_shut_down: bool,
}

/// A broker's heartbeat session.
#[derive(Clone, Copy, Debug)]
pub(super) struct Session {
    last_contact: Time,
    /// The event of the last contact.
    event: EventId,
    applied: i64,
    /// The controlled shutdown offset: the active brokers must apply the log up to here before this one may shut down.
    shutdown_offset: Option<i64>,
}

impl Session {
    /// A session that starts now, caused by `event`.
    pub(super) fn new(now: Time, event: EventId) -> Session {
        Session { last_contact: now, event, applied: -1, shutdown_offset: None }
    }
}

impl ControllerState {
    fn session_timeout(&self) -> Duration {
        milliseconds(self.settings.broker_session_timeout_ms)
    }

    /// Whether the last heartbeat is within the session timeout. The id stays taken that long even after fencing or a
    /// clean shutdown.
    fn has_session(&self, broker: i32, now: Time) -> bool {
        self.sessions.get(&broker).is_some_and(|it| now <= it.last_contact + self.session_timeout())
    }

    /// Registers a broker. A new incarnation gets `next_offset`, the offset of the next record, as its epoch.
    ///
    /// # Errors
    /// `DUPLICATE_BROKER_REGISTRATION` while the previous incarnation's session is valid.
    pub fn register(
        &mut self,
        incoming: &RegistrationRequest,
        next_offset: i64,
        now: Time,
    ) -> Result<(Records, i64), ErrorCode> {
        let broker = incoming.broker;
        let known = self.image.brokers.get(&broker).cloned();
        let is_same_incarnation = known.as_ref().is_some_and(|known| known.incarnation == incoming.incarnation);
        if self.has_session(broker, now) && !is_same_incarnation {
            return Err(ErrorCode::DuplicateBrokerRegistration);
        }
        let mut records = Records::new();
        let before = known.as_ref().map(|known| known.epoch);
        let unclean = !is_same_incarnation && before.is_some_and(|before| before != incoming.previous_epoch);
        if unclean && !self.flaws.is_on(Flaw::UncleanStopStaysEligible) {
            self.remove_from_isrs(broker, Some(broker), &mut records);
        }
        let epoch = if is_same_incarnation { before.unwrap_or(next_offset) } else { next_offset };
        let registration = RegisterBroker {
            broker,
            incarnation: incoming.incarnation,
            broker_epoch: epoch,
            host: incoming.address.host.to_string(),
            port: incoming.address.port,
            rack: incoming.rack.clone(),
            fenced: known.as_ref().filter(|_| is_same_incarnation).is_none_or(|known| known.fenced),
            stopping: known.filter(|_| is_same_incarnation).is_some_and(|known| known.stopping),
        };
        self.append(&mut records, MetadataRecord::RegisterBroker(registration));
        if !is_same_incarnation {
            // Only a heartbeat starts a session, so a delayed registration from a dead process does not block its
            // successor.
            self.sessions.remove(&broker);
        }
        Ok((records, epoch))
    }

    /// Handles a heartbeat: fences or unfences the broker, or advances its controlled shutdown.
    ///
    /// # Errors
    /// `BROKER_ID_NOT_REGISTERED` or `STALE_BROKER_EPOCH`.
    pub fn handle_heartbeat(
        &mut self,
        heartbeat: &Heartbeat,
        now: Time,
        event: EventId,
        next_offset: i64,
    ) -> Result<(Records, HeartbeatReply), ErrorCode> {
        let Heartbeat { broker, epoch, applied, wants_fence, wants_shutdown } = *heartbeat;
        let known = self.image.brokers.get(&broker).ok_or(ErrorCode::BrokerIdNotRegistered)?;
        if known.epoch != epoch {
            return Err(ErrorCode::StaleBrokerEpoch);
        }
        let (was_fenced, mut records) = (known.fenced, Records::new());
        let caught_up = applied >= epoch;
        let shutdown_offset = self.sessions.get(&broker).and_then(|session| session.shutdown_offset);
        let session = Session { last_contact: now, event, applied, shutdown_offset };
        self.sessions.insert(broker, session);
        let (mut fenced, mut should_shut_down) = (was_fenced, false);
        match (was_fenced, shutdown_offset) {
            (true, _) if wants_shutdown => should_shut_down = true,
            (true, _) if !wants_fence && caught_up => {
                self.unfence(broker, &mut records);
                fenced = false;
            }
            (true, _) => {}
            (false, None) if wants_fence => {
                self.fence(broker, &mut records);
                (fenced, should_shut_down) = (true, wants_shutdown);
            }
            (false, None) if wants_shutdown && self.leads_any(broker) => {
                self.begin_controlled_shutdown(broker, &mut records);
                let shutdown_offset = Some(next_offset + records.len() as i64);
                self.sessions.insert(broker, Session { shutdown_offset, ..session });
            }
            (false, None) if wants_shutdown => {
                self.fence(broker, &mut records);
                (fenced, should_shut_down) = (true, true);
            }
            (false, None) => {}
            // The other brokers must apply the leadership changes before this one may shut down.
            (false, Some(offset)) => {
                if !self.leads_any(broker) && self.all_applied(offset) {
                    self.fence(broker, &mut records);
                    (fenced, should_shut_down) = (true, true);
                }
            }
        }
        Ok((records, HeartbeatReply { caught_up, fenced, should_shut_down }))
    }

    fn leads_any(&self, broker: i32) -> bool {
        self.image.partitions().any(|(_, _, state)| state.leader == broker)
    }

    /// Whether every active broker has applied the log up to `offset`.
    fn all_applied(&self, offset: i64) -> bool {
        let active = self.sessions.iter().filter(|(id, _)| self.image.is_active(**id));
        active.map(|(_, session)| session.applied + 1).min().is_none_or(|lowest| lowest >= offset)
    }

    /// Fences the broker whose session expired first, and returns the event of its last contact. Fences only one, so
    /// that the next decision sees the result.
    pub fn fence_expired(&mut self, now: Time) -> Option<(Records, EventId)> {
        let timeout = self.session_timeout();
        let is_expired = |(id, session): &(&i32, &Session)| {
            let live = self.image.brokers.get(id).is_some_and(|it| !it.fenced);
            live && now > session.last_contact + timeout
        };
        let expired: Vec<(i32, Session)> =
            self.sessions.iter().filter(is_expired).map(|(id, session)| (*id, *session)).collect();
        let (first, session) = *expired.iter().min_by_key(|(_, session)| session.last_contact)?;
        let mut records = Records::new();
        if self.flaws.is_on(Flaw::ConcurrentExpirations) {
            self.fence_concurrently(expired.iter().map(|(broker, _)| *broker), &mut records);
        } else {
            self.fence(first, &mut records);
        }
        Some((records, session.event))
    }

    /// The flaw `concurrent-expirations`: fences each broker as if the others were still alive.
    fn fence_concurrently(&mut self, expired: impl Iterator<Item = i32>, records: &mut Records) {
        let before = self.image.clone();
        for broker in expired {
            self.image = before.clone();
            self.fence(broker, records);
        }
        self.image = before;
        records.iter().for_each(|record| drop(self.image.apply(record)));
    }

    /// The earliest time at which an unfenced broker's session can expire.
    pub fn next_expiry(&self) -> Option<Time> {
        let live = self.sessions.iter().filter(|(id, _)| self.image.brokers.get(id).is_some_and(|it| !it.fenced));
        live.map(|(_, session)| session.last_contact + self.session_timeout() + Duration::from_millis(1)).min()
    }

    fn fence(&mut self, broker: i32, records: &mut Records) {
        self.remove_from_isrs(broker, None, records);
        self.change_registration(broker, Some(true), false, records);
        if let Some(session) = self.sessions.get_mut(&broker) {
            session.shutdown_offset = None;
        }
    }

    fn unfence(&mut self, broker: i32, records: &mut Records) {
        self.change_registration(broker, Some(false), false, records);
        let has_leader = |state: &PartitionRegistration| state.leader != NO_LEADER;
        let leaderless: Vec<(Uuid, i32)> =
            self.image.partitions().filter(|(_, _, it)| !has_leader(it)).map(|(id, index, _)| (id, index)).collect();
        for (topic, index) in leaderless {
            let isr = self.image.partition(topic, index).map_or(Vec::new(), |state| state.isr.clone());
            self.update_isr((topic, index), isr, ElectionOptions::default(), records);
        }
    }

    fn begin_controlled_shutdown(&mut self, broker: i32, records: &mut Records) {
        self.change_registration(broker, None, true, records);
        self.remove_from_isrs(broker, None, records);
    }

    fn change_registration(&mut self, broker: i32, fenced: Option<bool>, stopping: bool, records: &mut Records) {
        let broker_epoch = self.image.brokers.get(&broker).map_or(-1, |known| known.epoch);
        self.append(records, MetadataRecord::BrokerRegistrationChange { broker, broker_epoch, fenced, stopping });
    }

    /// Removes a broker from every ISR and, after an unclean shutdown, from every ELR.
    fn remove_from_isrs(&mut self, broker: i32, unclean_stop: Option<i32>, records: &mut Records) {
        let is_affected = |state: &PartitionRegistration| {
            state.isr.contains(&broker) || (unclean_stop.is_some() && state.eligible.contains(&broker))
        };
        let partitions: Vec<(Uuid, i32)> =
            self.image.partitions().filter(|(_, _, it)| is_affected(it)).map(|(id, index, _)| (id, index)).collect();
        for (topic, index) in partitions {
            let Some(state) = self.image.partition(topic, index) else { continue };
            let isr = state.isr.iter().copied().filter(|id| *id != broker).collect();
            let options = ElectionOptions { excluded: Some(broker), unclean_stop, election: None };
            self.update_isr((topic, index), isr, options, records);
        }
    }
}
