//! Partitions get leaders and ISRs.

use uuid::Uuid;
use wire::kafka::ErrorCode;
use wire::metadata::{MetadataRecord, PartitionChange};

use super::{Decisions, Records};
use crate::Flaw;
use crate::config::{Settings, TopicSettings};
use crate::metadata::election::WantedIsr;
use crate::metadata::quorum::election::{self, Circumstances, Election};
use crate::metadata::quorum::image::{NO_LEADER, Stored};
use crate::metadata::quorum::whereabouts::Whereabouts;
use crate::metadata::reassignment::{self, Placement};
use crate::metadata::store::Owner;
use crate::request::ApiError;

/// Why a partition is decided about.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Occasion {
    /// This broker may not lead, whatever its registration says yet.
    pub gone: Option<i32>,
    /// This broker came back after an unclean stop.
    pub unclean_stop: Option<i32>,
    /// Leaders are elected in this way, not as the topic's settings say.
    pub election: Option<Election>,
}

impl Decisions {
    fn topic_settings(&self, topic: Uuid) -> TopicSettings {
        let name = self.image.topics.get(&topic).map_or("", |topic| topic.name.as_str());
        let own = self.image.own_settings(Owner::Topic(name));
        let changed = self.image.own_settings(Owner::Brokers);
        let parse =
            |settings: &Settings| TopicSettings::parse(settings, &own).unwrap_or_else(|_| settings.topic_defaults());
        if changed.is_empty() { parse(&self.settings) } else { parse(&self.settings.with_overrides(&changed)) }
    }

    /// Decides about one partition whose ISR is to be `isr`.
    pub(super) fn decide(
        &mut self,
        (topic, index): (Uuid, i32),
        isr: Vec<i32>,
        occasion: Occasion,
        records: &mut Records,
    ) {
        let Some(stored) = self.image.partition(topic, index) else { return };
        let wanted = (stored.placement.clone(), isr);
        self.decide_place((topic, index), wanted, occasion, records);
    }

    /// Decides about one partition that is to be placed so, with this ISR.
    fn decide_place(
        &mut self,
        (topic, index): (Uuid, i32),
        wanted: (Placement, Vec<i32>),
        occasion: Occasion,
        records: &mut Records,
    ) {
        let Occasion { gone, unclean_stop, election } = occasion;
        let Some(stored) = self.image.partition(topic, index) else { return };
        let settings = self.topic_settings(topic);
        let unclean = settings.unclean_leader_election_enable;
        let election = election.unwrap_or(if unclean { Election::Unclean } else { Election::Online });
        let may_lead = |id: i32| Some(id) != gone && !stored.lost.contains(&id) && self.image.is_active(id);
        let min_isr = settings.min_isr(wanted.0.replicas.len());
        let has_elr = self.settings.has_eligible_leader_replicas();
        let circumstances = Circumstances { may_lead: &may_lead, min_isr, unclean_stop, has_elr };
        if let Some(change) = election::change((topic, index), stored, wanted, election, &circumstances) {
            self.put(records, MetadataRecord::PartitionChange(change));
        }
    }

    /// Stores the ISR that a leader wants, and says how the partition is stored then.
    ///
    /// # Errors
    /// `NOT_CONTROLLER` if the leader knows of a later epoch, `FENCED_LEADER_EPOCH` if its own is over, `INVALID_UPDATE_VERSION` if it
    /// does not know the last change, `INVALID_REQUEST` if it does not lead or leaves itself out, `INELIGIBLE_REPLICA` if a member is
    /// fenced or stopping.
    pub fn alter_isr(&mut self, broker: i32, wanted: &WantedIsr) -> (Records, Result<Stored, ErrorCode>) {
        let mut records = Records::new();
        let checked = self.check_isr(broker, wanted);
        if checked.is_ok() {
            let partition = (wanted.topic, wanted.index);
            self.decide(partition, wanted.isr.clone(), Occasion::default(), &mut records);
            // A leader that has found followers again has recovered.
            let recovering = self.image.partition(wanted.topic, wanted.index).is_some_and(|stored| stored.recovering);
            if let Some(MetadataRecord::PartitionChange(change)) = records.last_mut().filter(|_| recovering) {
                change.recovering = Some(false);
                let change = change.clone();
                self.recovered(&change);
            }
        }
        let stored = checked.map(|()| self.image.partition(wanted.topic, wanted.index).cloned().unwrap_or_default());
        (records, stored)
    }

    fn recovered(&mut self, change: &PartitionChange) {
        let topic = self.image.topics.get_mut(&change.topic);
        if let Some(stored) = topic.and_then(|topic| topic.partitions.get_mut(&change.index)) {
            stored.recovering = false;
        }
    }

    fn check_isr(&self, broker: i32, wanted: &WantedIsr) -> Result<(), ErrorCode> {
        let stored = self.image.partition(wanted.topic, wanted.index).ok_or(ErrorCode::UnknownTopicId)?;
        if wanted.leader_epoch > stored.leader_epoch || wanted.partition_epoch > stored.partition_epoch {
            return Err(ErrorCode::NotController);
        }
        if wanted.leader_epoch < stored.leader_epoch {
            return Err(ErrorCode::FencedLeaderEpoch);
        }
        if stored.leader != broker || !wanted.isr.contains(&broker) {
            return Err(ErrorCode::InvalidRequest);
        }
        if wanted.partition_epoch < stored.partition_epoch {
            return Err(ErrorCode::InvalidUpdateVersion);
        }
        let fenced_may_join = self.flaws.has(Flaw::FencedJoinsIsr);
        let may_join = |id: &i32| !stored.lost.contains(id) && self.image.is_active(*id);
        match fenced_may_join || wanted.isr.iter().all(may_join) {
            true => Ok(()),
            false => Err(ErrorCode::IneligibleReplica),
        }
    }

    /// A broker names replicas that it has lost with a log directory, and others that it has again.
    pub fn locate(&mut self, broker: i32, named: &Whereabouts) -> Records {
        let mut records = Records::new();
        for (&(topic, index), &is_lost) in named {
            let Some(stored) = self.image.partition(topic, index) else { continue };
            if !stored.placement.replicas.contains(&broker) || stored.lost.contains(&broker) == is_lost {
                continue;
            }
            let mut lost = stored.lost.clone();
            lost.retain(|id| *id != broker);
            lost.extend(is_lost.then_some(broker));
            let mut isr = stored.isr.clone();
            isr.retain(|id| !is_lost || *id != broker);
            let directories = Some(stored.directories(&lost));
            let change = PartitionChange { index, topic, directories, ..PartitionChange::default() };
            self.put(&mut records, MetadataRecord::PartitionChange(change));
            self.decide((topic, index), isr, Occasion::default(), &mut records);
        }
        records
    }

    /// Whether the broker is registered under this epoch.
    pub fn knows(&self, broker: i32, epoch: i64) -> bool {
        self.image.brokers.get(&broker).is_some_and(|known| known.epoch == epoch)
    }

    /// Elects a partition's leader for an administrator: the preferred one, or any if there is none.
    ///
    /// # Errors
    /// `ELECTION_NOT_NEEDED`; `PREFERRED_LEADER_NOT_AVAILABLE` or `ELIGIBLE_LEADERS_NOT_AVAILABLE` if no one can be elected.
    pub fn elect_one(&mut self, (topic, index): (Uuid, i32), unclean: bool) -> Result<Records, ErrorCode> {
        let stored = self.image.partition(topic, index).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let has_leader = match unclean {
            true => stored.leader != NO_LEADER,
            false => stored.placement.replicas.first() == Some(&stored.leader),
        };
        if has_leader {
            return Err(ErrorCode::ElectionNotNeeded);
        }
        let election = Some(if unclean { Election::Unclean } else { Election::Preferred });
        let (isr, mut records) = (stored.isr.clone(), Records::new());
        self.decide((topic, index), isr, Occasion { election, ..Occasion::default() }, &mut records);
        match (records.is_empty(), unclean) {
            (false, _) => Ok(records),
            (true, false) => Err(ErrorCode::PreferredLeaderNotAvailable),
            (true, true) => Err(ErrorCode::EligibleLeadersNotAvailable),
        }
    }

    /// Begins to move a partition's replicas to these brokers, or takes back the move that is under way.
    ///
    /// # Errors
    /// `UNKNOWN_TOPIC_OR_PARTITION`, `INVALID_REPLICA_ASSIGNMENT`, `NO_REASSIGNMENT_IN_PROGRESS`.
    pub fn reassign(&mut self, (topic, index): (Uuid, i32), target: Option<&[i32]>) -> Result<Records, ApiError> {
        let unknown = || ApiError::new(ErrorCode::UnknownTopicOrPartition, "there is no such partition");
        let stored = self.image.partition(topic, index).ok_or_else(unknown)?;
        let is_known = |id| self.image.brokers.contains_key(&id);
        let wanted = reassignment::ordered(&stored.placement, target, is_known)?;
        let mut isr = stored.isr.clone();
        isr.retain(|id| wanted.replicas.contains(id));
        let mut records = Records::new();
        if isr.is_empty() && !stored.isr.is_empty() {
            let message = "only replicas that would go are in sync";
            return Err(ApiError::new(ErrorCode::InvalidReplicaAssignment, message));
        }
        self.decide_place((topic, index), (wanted, isr), Occasion::default(), &mut records);
        Ok(records)
    }

    /// Gives partitions back to their preferred leaders, all that can.
    pub fn balance(&mut self) -> Records {
        let away = |stored: &Stored| stored.placement.replicas.first().is_some_and(|first| *first != stored.leader);
        self.elect(away, Election::Preferred)
    }

    /// Elects leaders for partitions without one, where topics allow any replica to lead.
    pub fn elect_unclean(&mut self) -> Records {
        self.elect(|stored| stored.leader == NO_LEADER, Election::Online)
    }

    fn elect(&mut self, concerned: impl Fn(&Stored) -> bool, election: Election) -> Records {
        let mut records = Records::new();
        let partitions: Vec<(Uuid, i32, Vec<i32>)> = self
            .image
            .partitions()
            .filter(|(_, _, stored)| concerned(stored))
            .map(|(id, index, stored)| (id, index, stored.isr.clone()))
            .collect();
        let election = Some(election).filter(|election| *election == Election::Preferred);
        for (topic, index, isr) in partitions {
            self.decide((topic, index), isr, Occasion { election, ..Occasion::default() }, &mut records);
        }
        records
    }
}
