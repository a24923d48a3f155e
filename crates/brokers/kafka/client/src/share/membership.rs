//! The state of a share group's member: its epoch, its assignment and its timers.

use std::time::Duration;

use host::Time;
use trace::Name;
use uuid::Uuid;
use wire::kafka::messages::{GroupId, ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse};
use wire::kafka::{ErrorCode, Request, StrBytes};

use crate::config::ShareConfig;
use crate::error::GroupError;
use crate::network::topic_name;

const JOIN_EPOCH: i32 = 0;
const LEAVE_EPOCH: i32 = -1;

/// The member's next action after a heartbeat's response.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum HeartbeatResult {
    /// Sends the next heartbeat when it is due.
    Continue,
    /// Sends the heartbeat again after a backoff.
    Retry,
    /// Looks for the coordinator after a backoff.
    FindCoordinator,
}

pub(super) struct Membership {
    /// The client chooses the member id, and keeps it when it rejoins.
    pub(super) id: Name,
    pub(super) topics: Vec<Name>,
    /// Topic ids and partition indexes. A share group's member has nothing to revoke, so this applies at once.
    pub(super) assignment: Vec<(Uuid, i32)>,
    pub(super) failure: Option<GroupError>,
    pub(super) next_heartbeat: Time,
    /// The time at which the member leaves unless it polls; `None` before its first poll and after it has left.
    pub(super) poll_deadline: Option<Time>,
    epoch: i32,
    /// The subscription that the coordinator is known to have. Heartbeats omit it while it is unchanged.
    sent_topics: Option<Vec<Name>>,
}

impl Membership {
    pub(super) fn new(id: Name) -> Membership {
        Membership {
            id,
            topics: Vec::new(),
            assignment: Vec::new(),
            failure: None,
            next_heartbeat: Time::ZERO,
            poll_deadline: None,
            epoch: JOIN_EPOCH,
            sent_topics: None,
        }
    }

    pub(super) fn heartbeat_request(&mut self, config: &ShareConfig) -> Request {
        let is_changed = self.sent_topics.replace(self.topics.clone()).as_ref() != Some(&self.topics);
        let topics = is_changed.then(|| self.topics.iter().copied().map(topic_name).collect());
        let rack = config.rack.filter(|_| is_changed).map(|rack| StrBytes::from_static_str(rack.as_str()));
        self.request(config, self.epoch).with_subscribed_topic_names(topics).with_rack_id(rack).into()
    }

    /// Gives up the membership, and returns the request that reports this. The member keeps the records that it holds.
    pub(super) fn leave(&mut self, config: &ShareConfig) -> Request {
        self.reset();
        self.poll_deadline = None;
        self.request(config, LEAVE_EPOCH).into()
    }

    fn request(&self, config: &ShareConfig, epoch: i32) -> ShareGroupHeartbeatRequest {
        ShareGroupHeartbeatRequest::default()
            .with_group_id(GroupId(StrBytes::from_static_str(config.group.as_str())))
            .with_member_id(StrBytes::from_static_str(self.id.as_str()))
            .with_member_epoch(epoch)
    }

    /// Makes the next heartbeat a full one, because the last may not have arrived.
    pub(super) fn on_heartbeat_failure(&mut self) {
        self.sent_topics = None;
    }

    pub(super) fn on_heartbeat_response(
        &mut self,
        response: &ShareGroupHeartbeatResponse,
        now: Time,
    ) -> HeartbeatResult {
        let error = ErrorCode::from_code(response.error_code);
        if !error.is_none() {
            self.on_heartbeat_failure();
        }
        match error {
            ErrorCode::None => {
                self.epoch = response.member_epoch;
                self.next_heartbeat = now + Duration::from_millis(response.heartbeat_interval_ms.max(1) as u64);
                if let Some(assignment) = &response.assignment {
                    let topics = assignment.topic_partitions.iter();
                    self.assignment = topics
                        .flat_map(|topic| topic.partitions.iter().map(|index| (topic.topic_id, *index)))
                        .collect();
                }
            }
            ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable => return HeartbeatResult::FindCoordinator,
            ErrorCode::CoordinatorLoadInProgress => return HeartbeatResult::Retry,
            ErrorCode::UnknownMemberId | ErrorCode::FencedMemberEpoch => {
                let was_joining = self.epoch == JOIN_EPOCH;
                self.reset();
                if was_joining {
                    return HeartbeatResult::Retry;
                }
            }
            error => self.fail(error),
        }
        HeartbeatResult::Continue
    }

    /// Stops the member for good.
    pub(super) fn fail(&mut self, error: ErrorCode) {
        self.reset();
        self.poll_deadline = None;
        self.failure = Some(GroupError::Refused(error));
    }

    fn reset(&mut self) {
        (self.epoch, self.next_heartbeat, self.sent_topics) = (JOIN_EPOCH, Time::ZERO, None);
        self.assignment.clear();
    }
}

/// Formats random numbers as Kafka prints a UUID: 22 characters of URL-safe Base64. Brokers of 4.1 parse a member id so.
pub(super) fn member_id(mut random: impl FnMut() -> u64) -> Name {
    const ALPHABET: &[u8] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    let digits = (0..21).map(|_| char::from(ALPHABET[(random() % ALPHABET.len() as u64) as usize]));
    // The last character holds only two bits.
    Name::new(&digits.chain(['A']).collect::<String>())
}
