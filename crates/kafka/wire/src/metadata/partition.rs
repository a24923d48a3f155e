//! The records that create and change a partition.

use uuid::Uuid;

use super::tagged_fields::{Tagged, tagged};
use crate::codec::{Malformed, Reader, Writer};

/// Stands for the directory of a replica that its broker has not placed yet, or has not named (`DirectoryId.UNASSIGNED`).
pub const UNASSIGNED: Uuid = Uuid::nil();
/// Stands for a directory that has failed (`DirectoryId.LOST`).
pub const LOST: Uuid = Uuid::from_u128(1);
/// Stands for a leader that did not change.
const SAME_LEADER: i32 = -2;

/// A new partition.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Partition {
    /// Its index.
    pub index: i32,
    /// Its topic.
    pub topic: Uuid,
    /// Its replicas, preferred leader first.
    pub replicas: Vec<i32>,
    /// Its in-sync replicas.
    pub isr: Vec<i32>,
    /// Replicas that go when a reassignment is over.
    pub removing: Vec<i32>,
    /// Replicas that a reassignment brings.
    pub adding: Vec<i32>,
    /// Its leader, or -1.
    pub leader: i32,
    /// Its leader epoch.
    pub leader_epoch: i32,
    /// How often it was changed.
    pub partition_epoch: i32,
    /// Whether the leader has to recover from an unclean election.
    pub recovering: bool,
    /// Replicas outside the ISR that have all that is committed (KIP-966).
    pub eligible: Vec<i32>,
    /// The last leader of a partition that no one may lead.
    pub last_known: Vec<i32>,
    /// The log directory of each replica; none where all are [`UNASSIGNED`].
    pub directories: Vec<Uuid>,
}

/// What is different about a partition; none where nothing is.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PartitionChange {
    /// Its index.
    pub index: i32,
    /// Its topic.
    pub topic: Uuid,
    /// The in-sync replicas.
    pub isr: Option<Vec<i32>>,
    /// The leader, or -1. One that is named begins a leader epoch, even if it is the same.
    pub leader: Option<i32>,
    /// All replicas, preferred leader first.
    pub replicas: Option<Vec<i32>>,
    /// Replicas that go when a reassignment is over.
    pub removing: Option<Vec<i32>>,
    /// Replicas that a reassignment brings.
    pub adding: Option<Vec<i32>>,
    /// Whether the leader has to recover from an unclean election.
    pub recovering: Option<bool>,
    /// Replicas outside the ISR that have all that is committed (KIP-966).
    pub eligible: Option<Vec<i32>>,
    /// The last leader of a partition that no one may lead.
    pub last_known: Option<Vec<i32>>,
    /// The log directory of each replica.
    pub directories: Option<Vec<Uuid>>,
}

fn put_ids(writer: &mut Writer, ids: &[i32]) {
    writer.compact_array(ids, |writer, id| writer.i32(*id));
}

/// Directories of these replicas; without names their brokers choose.
fn put_directories(writer: &mut Writer, replicas: &[i32], named: &[Uuid]) {
    match named {
        [] => writer.compact_array(replicas, |writer, _| writer.uuid(UNASSIGNED)),
        named => writer.compact_array(named, |writer, id| writer.uuid(*id)),
    }
}

/// None where nothing is said of any replica. Up to 7e171b0 every directory was written as [`LOST`]: where all of them are, the brokers
/// name those again that really are.
fn named_directories(directories: Vec<Uuid>) -> Vec<Uuid> {
    let are_all = |id: Uuid| directories.iter().all(|it| *it == id);
    if are_all(UNASSIGNED) || are_all(LOST) { Vec::new() } else { directories }
}

fn get_ids(reader: &mut Reader) -> Result<Vec<i32>, Malformed> {
    reader.compact_array(Reader::i32)
}

impl Partition {
    pub(super) fn put(&self, writer: &mut Writer, tagged: &mut Tagged) {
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
            directories: named_directories(directories),
            ..Self::default()
        };
        tagged(reader, |tag, field| {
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

fn put_changed(tagged: &mut Tagged, tag: u32, ids: &Option<Vec<i32>>) {
    if let Some(ids) = ids {
        tagged.field(tag, |writer| put_ids(writer, ids));
    }
}

impl PartitionChange {
    pub(super) fn put(&self, writer: &mut Writer, tagged: &mut Tagged) {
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
        tagged(reader, |tag, field| {
            match tag {
                0 => change.isr = Some(get_ids(field)?),
                1 => change.leader = Some(field.i32()?).filter(|leader| *leader != SAME_LEADER),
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
        // With other replicas come directories that no one has named.
        if change.replicas.is_some() {
            change.directories = change.directories.map(named_directories).filter(|named| !named.is_empty());
        }
        Ok(change)
    }
}
