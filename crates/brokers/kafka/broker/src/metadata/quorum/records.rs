//! Encodes and decodes the record batches of the metadata log and its snapshots.

use bytes::Bytes;
use kafka_protocol::protocol::Encodable;
use wire::batch::{self, BatchBuilder};
use wire::kafka::BrokerId;
use wire::kafka::messages::leader_change_message::Voter;
use wire::kafka::messages::{LeaderChangeMessage, SnapshotFooterRecord, SnapshotHeaderRecord};
use wire::metadata::MetadataRecord;

/// Control record types, as encoded in the record's key.
const LEADER_CHANGE: u8 = 2;
const SNAPSHOT_HEADER: u8 = 3;
const SNAPSHOT_FOOTER: u8 = 4;

pub(super) fn batch(records: &[MetadataRecord], wall_ms: i64) -> Bytes {
    let mut builder = BatchBuilder::default();
    for record in records {
        builder.append(wall_ms, None, Some(&record.encode()), &[]);
    }
    builder.build(0, -1)
}

/// The first batch of an epoch, which names the leader.
pub(super) fn leader_change(leader: i32, voters: &[i32], wall_ms: i64) -> Bytes {
    let voters = voters.iter().map(|id| Voter::default().with_voter_id(*id)).collect();
    let message = LeaderChangeMessage::default().with_version(0).with_leader_id(BrokerId(leader)).with_voters(voters);
    control(LEADER_CHANGE, &message, wall_ms)
}

/// The first batch of a snapshot.
pub(super) fn snapshot_header(wall_ms: i64) -> Bytes {
    let message = SnapshotHeaderRecord::default().with_last_contained_log_timestamp(wall_ms);
    control(SNAPSHOT_HEADER, &message, wall_ms)
}

/// The last batch of a snapshot. A file without it is incomplete.
pub(super) fn snapshot_footer(wall_ms: i64) -> Bytes {
    control(SNAPSHOT_FOOTER, &SnapshotFooterRecord::default(), wall_ms)
}

fn control(kind: u8, message: &impl Encodable, wall_ms: i64) -> Bytes {
    let mut value = Vec::new();
    message.encode(&mut value, 0).expect("plain fields fit every version");
    let mut builder = BatchBuilder::default();
    builder.control();
    builder.append(wall_ms, Some(&[0, 0, 0, kind]), Some(&value), &[]);
    builder.build(0, -1)
}

/// Decodes a snapshot. `None` if a batch is corrupt or the footer is missing.
pub(super) fn read_snapshot(bytes: &Bytes) -> Option<Vec<MetadataRecord>> {
    let (mut found, mut has_footer) = (Vec::new(), false);
    for batch in batch::batches(bytes.clone()) {
        let batch = batch.ok()?;
        batch::verify_crc(&batch.bytes).ok()?;
        let records = batch::records(&batch.bytes).ok()?;
        if batch.header.is_control() {
            has_footer = records.iter().any(|record| record.key.as_deref() == Some(&[0, 0, 0, SNAPSHOT_FOOTER]));
        } else {
            let values = records.into_iter().filter_map(|record| record.value);
            found.extend(values.filter_map(|value| MetadataRecord::decode(value).ok()));
        }
    }
    has_footer.then_some(found)
}

/// Decodes the records from offset `from` on. Returns them with their offsets, and the offset after the last batch.
pub(super) fn read(bytes: Bytes, from: i64) -> (Vec<(i64, MetadataRecord)>, i64) {
    let (mut records, mut end) = (Vec::new(), from);
    for batch in batch::batches(bytes).map_while(Result::ok) {
        end = batch.header.base_offset + i64::from(batch.header.last_offset_delta) + 1;
        if batch.header.is_control() {
            continue;
        }
        for record in batch::records(&batch.bytes).unwrap_or_default() {
            let value = record.value.filter(|_| record.offset >= from);
            // Skips records of unknown types.
            if let Some(Ok(decoded)) = value.map(MetadataRecord::decode) {
                records.push((record.offset, decoded));
            }
        }
    }
    (records, end)
}
