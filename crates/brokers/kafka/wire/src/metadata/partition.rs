//! Encodes and decodes Kafka's `PartitionRecord` and `PartitionChangeRecord`.

use uuid::Uuid;

use super::tagged_fields::{TaggedFieldsWriter, read_tagged_fields};
use crate::codec::{Malformed, Reader, Writer};

/// The directory id of a replica that its broker has not yet placed or reported (`DirectoryId.UNASSIGNED`).
pub const UNASSIGNED: Uuid = Uuid::nil();
/// The directory id of a replica whose log directory has failed (`DirectoryId.LOST`).
pub const LOST: Uuid = Uuid::from_u128(1);
/// The leader id that means "unchanged".
const NO_LEADER_CHANGE: i32 = -2;

/// A new partition.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Partition {
    /// Index within the topic.
    pub index: i32,
    /// The topic's id.
    pub topic: Uuid,
    /// All replicas, preferred leader first.
    pub replicas: Vec<i32>,
    /// The in-sync replicas.
    pub isr: Vec<i32>,
    /// Replicas being removed by a reassignment.
    pub removing: Vec<i32>,
    /// Replicas being added by a reassignment.
    pub adding: Vec<i32>,
    /// The leader's broker id, or -1.
    pub leader: i32,
    /// The leader epoch.
    pub leader_epoch: i32,
    /// Incremented by every change to the partition.
    pub partition_epoch: i32,
    /// Whether the leader has to recover from an unclean election.
    pub recovering: bool,
    /// Eligible leader replicas: outside the ISR, but with all committed records (KIP-966).
    pub eligible: Vec<i32>,
    /// The last known leader, while no replica is eligible to lead.
    pub last_known: Vec<i32>,
    /// The log directory of each replica. Empty if all are [`UNASSIGNED`].
    pub directories: Vec<Uuid>,
}

/// A change to a partition. Fields that are `None` are unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PartitionChange {
    /// Index within the topic.
    pub index: i32,
    /// The topic's id.
    pub topic: Uuid,
    /// The in-sync replicas.
    pub isr: Option<Vec<i32>>,
    /// The leader's broker id, or -1. Setting it bumps the leader epoch, even if the leader is the same.
    pub leader: Option<i32>,
    /// All replicas, preferred leader first.
    pub replicas: Option<Vec<i32>>,
    /// Replicas being removed by a reassignment.
    pub removing: Option<Vec<i32>>,
    /// Replicas being added by a reassignment.
    pub adding: Option<Vec<i32>>,
    /// Whether the leader has to recover from an unclean election.
    pub recovering: Option<bool>,
    /// Eligible leader replicas: outside the ISR, but with all committed records (KIP-966).
    pub eligible: Option<Vec<i32>>,
    /// The last known leader, while no replica is eligible to lead.
    pub last_known: Option<Vec<i32>>,
    /// The log directory of each replica.
    pub directories: Option<Vec<Uuid>>,
}

fn put_ids(writer: &mut Writer, ids: &[i32]) {
    writer.compact_array(ids, |writer, id| writer.i32(*id));
}

/// Writes each replica's directory id. If none are assigned, writes [`UNASSIGNED`] for each, so that the brokers
/// choose.
fn put_directories(writer: &mut Writer, replicas: &[i32], assigned: &[Uuid]) {
    match assigned {
        [] => writer.compact_array(replicas, |writer, _| writer.uuid(UNASSIGNED)),
        assigned => writer.compact_array(assigned, |writer, id| writer.uuid(*id)),
    }
}

/// Returns an empty list if no replica has an assigned directory. A list of only [`LOST`] counts as unassigned too,
/// because logs from older releases have it in every record. Brokers report the directories that really are lost again.
fn assigned_directories(directories: Vec<Uuid>) -> Vec<Uuid> {
    let all_equal = |id: Uuid| directories.iter().all(|it| *it == id);
    if all_equal(UNASSIGNED) || all_equal(LOST) { Vec::new() } else { directories }
}

fn get_ids(reader: &mut Reader) -> Result<Vec<i32>, Malformed> {
    reader.compact_array(Reader::i32)
}

impl Partition {
    pub(super) fn put(&self, writer: &mut Writer, tagged: &mut TaggedFieldsWriter) {
        writer.i32(self.index);
        writer.uuid(self.topic);
        put_ids(writer, &self.replicas);
        put_ids(writer, &self.isr);
        put_ids(writer, &self.removing);
        put_ids(writer, &self.adding);
        writer.i32(self.leader);
        writer.i32(self.leader_epoch);
        writer.i32(self.partition_epoch);
        put_directories(writer, &self.replicas, &self.directories);
        if self.recovering {
            tagged.field(0, |writer| writer.i8(1));
        }
        for (tag, ids) in [(1, &self.eligible), (2, &self.last_known)] {
            if !ids.is_empty() {
                tagged.field(tag, |writer| put_ids(writer, ids));
            }
        }
    }

    pub(super) fn get(reader: &mut Reader, version: u32) -> Result<Self, Malformed> {
        let (index, topic) = (reader.i32()?, reader.uuid()?);
        let (replicas, isr) = (get_ids(reader)?, get_ids(reader)?);
        let (removing, adding) = (get_ids(reader)?, get_ids(reader)?);
        let (leader, leader_epoch, partition_epoch) = (reader.i32()?, reader.i32()?, reader.i32()?);
        let directories = if version >= 1 { reader.compact_array(Reader::uuid)? } else { Vec::new() };
        let mut partition = Self {
            index,
            topic,
            replicas,
            isr,
            removing,
            adding,
            leader,
            leader_epoch,
            partition_epoch,
            directories: assigned_directories(directories),
            ..Self::default()
        };
        read_tagged_fields(reader, |tag, field| {
            match tag {
                0 => partition.recovering = field.i8()? == 1,
                1 => partition.eligible = get_ids(field)?,
                2 => partition.last_known = get_ids(field)?,
                _ => {}
            }
            Ok(())
        })?;
        Ok(partition)
    }
}

fn put_changed(tagged: &mut TaggedFieldsWriter, tag: u32, ids: &Option<Vec<i32>>) {
    if let Some(ids) = ids {
        tagged.field(tag, |writer| put_ids(writer, ids));
    }
}

impl PartitionChange {
    pub(super) fn put(&self, writer: &mut Writer, tagged: &mut TaggedFieldsWriter) {
        writer.i32(self.index);
        writer.uuid(self.topic);
        put_changed(tagged, 0, &self.isr);
        if let Some(leader) = self.leader {
            tagged.field(1, |writer| writer.i32(leader));
        }
        put_changed(tagged, 2, &self.replicas);
        put_changed(tagged, 3, &self.removing);
        put_changed(tagged, 4, &self.adding);
        if let Some(recovering) = self.recovering {
            tagged.field(5, |writer| writer.i8(i8::from(recovering)));
        }
        put_changed(tagged, 6, &self.eligible);
        put_changed(tagged, 7, &self.last_known);
        let replicas = self.replicas.as_deref().unwrap_or_default();
        if self.directories.is_some() || !replicas.is_empty() {
            tagged
                .field(8, |writer| put_directories(writer, replicas, self.directories.as_deref().unwrap_or_default()));
        }
    }

    pub(super) fn get(reader: &mut Reader) -> Result<Self, Malformed> {
        let mut change = Self { index: reader.i32()?, topic: reader.uuid()?, ..Self::default() };
        read_tagged_fields(reader, |tag, field| {
            match tag {
                0 => change.isr = Some(get_ids(field)?),
                1 => change.leader = Some(field.i32()?).filter(|leader| *leader != NO_LEADER_CHANGE),
                2 => change.replicas = Some(get_ids(field)?),
                3 => change.removing = Some(get_ids(field)?),
                4 => change.adding = Some(get_ids(field)?),
                5 => change.recovering = Some(field.i8()?).filter(|state| *state >= 0).map(|state| state == 1),
                6 => change.eligible = Some(get_ids(field)?),
                7 => change.last_known = Some(get_ids(field)?),
                8 => change.directories = Some(field.compact_array(Reader::uuid)?),
                _ => {}
            }
            Ok(())
        })?;
        // A change of replicas always carries directories, even if none are assigned.
        if change.replicas.is_some() {
            change.directories = change.directories.map(assigned_directories).filter(|assigned| !assigned.is_empty());
        }
        Ok(change)
    }
}
