//! Handles leader elections, ISR changes and reassignments, like Kafka's `ReplicationControlManager`.

use uuid::Uuid;
use wire::kafka::ErrorCode;
use wire::metadata::{MetadataRecord, PartitionChange};

use super::{ControllerState, Records};
use crate::Flaw;
use crate::config::{Settings, TopicSettings};
use crate::metadata::election::RequestedIsr;
use crate::metadata::quorum::directory_assignments::DirectoryAssignments;
use crate::metadata::quorum::image::{NO_LEADER, PartitionRegistration};
use crate::metadata::quorum::partition_change::{self, Election, ElectionContext};
use crate::metadata::reassignment::{self, Placement};
use crate::metadata::store::ConfigResource;
use crate::request::ApiError;

/// Options for one partition's election.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ElectionOptions {
    /// A broker that must not be elected, although its registration may not say so yet.
    pub excluded: Option<i32>,
    /// A broker that returned after an unclean shutdown.
    pub unclean_stop: Option<i32>,
    /// Overrides the election type that the topic's settings imply.
    pub election: Option<Election>,
}

impl ControllerState {
    fn topic_settings(&self, topic: Uuid) -> TopicSettings {
        let name = self.image.topics.get(&topic).map_or("", |topic| topic.name.as_str());
        let overrides = self.image.overrides(ConfigResource::Topic(name));
        let cluster_defaults = self.image.overrides(ConfigResource::AllBrokers);
        let parse = |settings: &Settings| {
            TopicSettings::parse(settings, &overrides).unwrap_or_else(|_| settings.topic_defaults())
        };
        if cluster_defaults.is_empty() {
            parse(&self.settings)
        } else {
            parse(&self.settings.with_overrides(&cluster_defaults))
        }
    }

    /// Sets a partition's ISR, and elects a leader if needed.
    pub(super) fn update_isr(
        &mut self,
        (topic, index): (Uuid, i32),
        isr: Vec<i32>,
        options: ElectionOptions,
        records: &mut Records,
    ) {
        let Some(state) = self.image.partition(topic, index) else { return };
        let requested = (state.placement.clone(), isr);
        self.update_partition((topic, index), requested, options, records);
    }

    /// Sets a partition's placement and ISR, and elects a leader if needed.
    fn update_partition(
        &mut self,
        (topic, index): (Uuid, i32),
        requested: (Placement, Vec<i32>),
        options: ElectionOptions,
        records: &mut Records,
    ) {
        let ElectionOptions { excluded, unclean_stop, election } = options;
        let Some(state) = self.image.partition(topic, index) else { return };
        let settings = self.topic_settings(topic);
        let unclean = settings.unclean_leader_election_enable;
        let election = election.unwrap_or(if unclean { Election::Unclean } else { Election::Online });
        let may_lead = |id: i32| Some(id) != excluded && !state.lost.contains(&id) && self.image.is_active(id);
        let min_isr = settings.min_isr(requested.0.replicas.len());
        let has_elr = self.settings.has_eligible_leader_replicas();
        let context = ElectionContext { may_lead: &may_lead, min_isr, unclean_stop, has_elr };
        if let Some(change) = partition_change::build_change((topic, index), state, requested, election, &context) {
            self.append(records, MetadataRecord::PartitionChange(change));
        }
    }

    /// Applies a leader's AlterPartition change, and returns the partition's new state.
    ///
    /// # Errors
    /// `NOT_CONTROLLER` if the leader knows a later epoch, `FENCED_LEADER_EPOCH` if its leader epoch is stale,
    /// `INVALID_UPDATE_VERSION` if its partition epoch is stale, `INVALID_REQUEST` if it is not the leader or omits
    /// itself, `INELIGIBLE_REPLICA` if a member is fenced, shutting down or offline.
    pub fn alter_isr(
        &mut self,
        broker: i32,
        requested: &RequestedIsr,
    ) -> (Records, Result<PartitionRegistration, ErrorCode>) {
        let mut records = Records::new();
        let checked = self.check_isr(broker, requested);
        if checked.is_ok() {
            let partition = (requested.topic, requested.index);
            self.update_isr(partition, requested.isr.clone(), ElectionOptions::default(), &mut records);
            // An ISR change from the leader ends its recovery from an unclean election.
            let recovering =
                self.image.partition(requested.topic, requested.index).is_some_and(|state| state.recovering);
            if let Some(MetadataRecord::PartitionChange(change)) = records.last_mut().filter(|_| recovering) {
                change.recovering = Some(false);
                let change = change.clone();
                self.mark_recovered(&change);
            }
        }
        let state =
            checked.map(|()| self.image.partition(requested.topic, requested.index).cloned().unwrap_or_default());
        (records, state)
    }

    fn mark_recovered(&mut self, change: &PartitionChange) {
        let topic = self.image.topics.get_mut(&change.topic);
        if let Some(state) = topic.and_then(|topic| topic.partitions.get_mut(&change.index)) {
            state.recovering = false;
        }
    }

    fn check_isr(&self, broker: i32, requested: &RequestedIsr) -> Result<(), ErrorCode> {
        let state = self.image.partition(requested.topic, requested.index).ok_or(ErrorCode::UnknownTopicId)?;
        if requested.leader_epoch > state.leader_epoch || requested.partition_epoch > state.partition_epoch {
            return Err(ErrorCode::NotController);
        }
        if requested.leader_epoch < state.leader_epoch {
            return Err(ErrorCode::FencedLeaderEpoch);
        }
        if state.leader != broker || !requested.isr.contains(&broker) {
            return Err(ErrorCode::InvalidRequest);
        }
        if requested.partition_epoch < state.partition_epoch {
            return Err(ErrorCode::InvalidUpdateVersion);
        }
        let fenced_may_join = self.flaws.is_on(Flaw::FencedJoinsIsr);
        let may_join = |id: &i32| !state.lost.contains(id) && self.image.is_active(*id);
        match fenced_may_join || requested.isr.iter().all(may_join) {
            true => Ok(()),
            false => Err(ErrorCode::IneligibleReplica),
        }
    }

    /// Handles AssignReplicasToDirs: marks a broker's replicas as lost or as back online.
    pub fn assign_directories(&mut self, broker: i32, assignments: &DirectoryAssignments) -> Records {
        let mut records = Records::new();
        for (&(topic, index), &is_lost) in assignments {
            let Some(state) = self.image.partition(topic, index) else { continue };
            if !state.placement.replicas.contains(&broker) || state.lost.contains(&broker) == is_lost {
                continue;
            }
            let mut lost = state.lost.clone();
            lost.retain(|id| *id != broker);
            lost.extend(is_lost.then_some(broker));
            let mut isr = state.isr.clone();
            isr.retain(|id| !is_lost || *id != broker);
            let directories = Some(state.directories(&lost));
            let change = PartitionChange { index, topic, directories, ..PartitionChange::default() };
            self.append(&mut records, MetadataRecord::PartitionChange(change));
            self.update_isr((topic, index), isr, ElectionOptions::default(), &mut records);
        }
        records
    }

    /// Whether the broker is registered under this epoch.
    pub fn is_registered(&self, broker: i32, epoch: i64) -> bool {
        self.image.brokers.get(&broker).is_some_and(|known| known.epoch == epoch)
    }

    /// Handles ElectLeaders for one partition: elects the preferred replica or, with `unclean`, any replica if there is
    /// no leader.
    ///
    /// # Errors
    /// `ELECTION_NOT_NEEDED`; `PREFERRED_LEADER_NOT_AVAILABLE` or `ELIGIBLE_LEADERS_NOT_AVAILABLE` if no replica can be
    /// elected.
    pub fn elect_leader(&mut self, (topic, index): (Uuid, i32), unclean: bool) -> Result<Records, ErrorCode> {
        let state = self.image.partition(topic, index).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let has_leader = match unclean {
            true => state.leader != NO_LEADER,
            false => state.placement.replicas.first() == Some(&state.leader),
        };
        if has_leader {
            return Err(ErrorCode::ElectionNotNeeded);
        }
        let election = Some(if unclean { Election::Unclean } else { Election::Preferred });
        let (isr, mut records) = (state.isr.clone(), Records::new());
        self.update_isr((topic, index), isr, ElectionOptions { election, ..ElectionOptions::default() }, &mut records);
        match (records.is_empty(), unclean) {
            (false, _) => Ok(records),
            (true, false) => Err(ErrorCode::PreferredLeaderNotAvailable),
            (true, true) => Err(ErrorCode::EligibleLeadersNotAvailable),
        }
    }

    /// Starts a reassignment to `target`, or cancels the one in progress if `target` is `None`.
    ///
    /// # Errors
    /// `UNKNOWN_TOPIC_OR_PARTITION`, `INVALID_REPLICA_ASSIGNMENT`, `NO_REASSIGNMENT_IN_PROGRESS`.
    pub fn reassign(&mut self, (topic, index): (Uuid, i32), target: Option<&[i32]>) -> Result<Records, ApiError> {
        let unknown = || ApiError::new(ErrorCode::UnknownTopicOrPartition, "there is no such partition");
        let state = self.image.partition(topic, index).ok_or_else(unknown)?;
        let is_known = |id| self.image.brokers.contains_key(&id);
        let requested = reassignment::alter_reassignment(&state.placement, target, is_known)?;
        let mut isr = state.isr.clone();
        isr.retain(|id| requested.replicas.contains(id));
        let mut records = Records::new();
        if isr.is_empty() && !state.isr.is_empty() {
            let message = "only replicas that would go are in sync";
            return Err(ApiError::new(ErrorCode::InvalidReplicaAssignment, message));
        }
        self.update_partition((topic, index), (requested, isr), ElectionOptions::default(), &mut records);
        Ok(records)
    }

    /// Moves leadership back to the preferred replica wherever possible.
    pub fn elect_preferred(&mut self) -> Records {
        let lacks_preferred_leader = |state: &PartitionRegistration| {
            state.placement.replicas.first().is_some_and(|first| *first != state.leader)
        };
        self.elect(lacks_preferred_leader, Election::Preferred)
    }

    /// Elects leaders for leaderless partitions whose topics allow unclean elections.
    pub fn elect_unclean(&mut self) -> Records {
        self.elect(|state| state.leader == NO_LEADER, Election::Online)
    }

    fn elect(&mut self, is_affected: impl Fn(&PartitionRegistration) -> bool, election: Election) -> Records {
        let mut records = Records::new();
        let partitions: Vec<(Uuid, i32, Vec<i32>)> = self
            .image
            .partitions()
            .filter(|(_, _, state)| is_affected(state))
            .map(|(id, index, state)| (id, index, state.isr.clone()))
            .collect();
        let election = Some(election).filter(|election| *election == Election::Preferred);
        for (topic, index, isr) in partitions {
            self.update_isr(
                (topic, index),
                isr,
                ElectionOptions { election, ..ElectionOptions::default() },
                &mut records,
            );
        }
        records
    }
}
