//! Reads and writes snapshots, which replace a prefix of the metadata log (KIP-630), in Kafka's file format.

use std::fmt::Write;
use std::io;

use bytes::{Bytes, BytesMut};
use host::Disk;
use quorum::OffsetAndEpoch;
use trace::{EventKind, Fingerprint};
use wire::batch::{self, BatchHeader};

use super::image::MetadataImage;
use super::records;

const SUFFIX: &str = ".checkpoint";

/// The contents of a snapshot file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Snapshot {
    /// The first offset after the snapshot, and the epoch of the last record that it covers.
    pub end: OffsetAndEpoch,
    /// Record batches, from the header to the footer.
    pub bytes: Bytes,
}

impl Snapshot {
    /// Encodes `image`, which must reflect the log up to `end`.
    pub fn from_image(image: &MetadataImage, end: OffsetAndEpoch, wall_ms: i64) -> Snapshot {
        let batches = [
            records::snapshot_header(wall_ms),
            records::batch(&image.records(), wall_ms),
            records::snapshot_footer(wall_ms),
        ];
        let (mut bytes, mut offset) = (BytesMut::new(), 0);
        for batch in batches {
            bytes.extend_from_slice(&batch::relocated(&batch, offset, end.epoch));
            offset +=
                i64::from(BatchHeader::parse(&batch).expect("a newly built batch has a valid header").record_count);
        }
        Snapshot { end, bytes: bytes.freeze() }
    }

    /// Decodes the image. `None` if the file is corrupt or incomplete.
    pub fn image(&self) -> Option<MetadataImage> {
        let mut image = MetadataImage::default();
        for record in records::read_snapshot(&self.bytes)? {
            image.apply(&record);
        }
        Some(image)
    }

    /// The trace event for this snapshot, which was encoded from `image`.
    pub fn taken_event(&self, image: &MetadataImage) -> EventKind {
        let image = normalize(image.clone());
        let applied = hash_image(&image);
        let decoded = match self.image().map(normalize) {
            Some(decoded) if decoded == image => applied,
            Some(decoded) => hash_image(&decoded),
            None => 0,
        };
        EventKind::MetadataSnapshotTaken { to: self.end.offset, epoch: self.end.epoch, applied, decoded }
    }

    fn file_name(&self) -> String {
        format!("{:020}-{:010}{SUFFIX}", self.end.offset, self.end.epoch)
    }
}

/// Removes the differences that have no meaning: resources without settings, and the order of lost replicas.
pub(super) fn normalize(mut image: MetadataImage) -> MetadataImage {
    image.settings.retain(|_, overrides| !overrides.is_empty());
    let partitions = image.topics.values_mut().flat_map(|topic| topic.partitions.values_mut());
    partitions.for_each(|partition| partition.lost.sort_unstable());
    image
}

/// Hashes every field of an image, independently of the encoding of snapshots.
pub(super) fn hash_image(image: &MetadataImage) -> u64 {
    let mut text = String::with_capacity(16 << 10);
    write!(text, "{image:?}").expect("writing to a string cannot fail");
    let mut hasher = Fingerprint::default();
    hasher.bytes(text.as_bytes());
    hasher.finish()
}

/// Reads the newest intact snapshot in a directory.
///
/// # Errors
/// If the disk fails.
pub(super) fn read_latest(disk: &Disk, directory: &str) -> io::Result<Option<Snapshot>> {
    let mut ends: Vec<(OffsetAndEpoch, String)> = disk
        .list(directory)?
        .into_iter()
        .filter_map(|entry| Some((parse_snapshot_id(&entry.name)?, entry.name)))
        .collect();
    sorted::sort_by_key(&mut ends, |(end, _)| std::cmp::Reverse(end.offset));
    for (end, name) in ends {
        let snapshot = Snapshot { end, bytes: disk.read(&format!("{directory}/{name}"))?.into() };
        if snapshot.image().is_some() {
            return Ok(Some(snapshot));
        }
    }
    Ok(None)
}

/// Writes a snapshot durably, then deletes the older ones.
///
/// # Errors
/// If the disk fails.
pub(super) async fn write(disk: &Disk, directory: &str, snapshot: &Snapshot) -> io::Result<()> {
    let path = format!("{directory}/{}", snapshot.file_name());
    disk.write_atomically(&path, &snapshot.bytes).await?;
    // A later snapshot may have replaced this one meanwhile.
    if disk.exists(&path) {
        disk.expect_durable(&path, "deletes older snapshots and segments");
    }
    for entry in disk.list(directory)? {
        if parse_snapshot_id(&entry.name).is_some_and(|end| end.offset < snapshot.end.offset) {
            disk.delete(&format!("{directory}/{}", entry.name))?;
        }
    }
    Ok(())
}

fn parse_snapshot_id(name: &str) -> Option<OffsetAndEpoch> {
    let (offset, epoch) = name.strip_suffix(SUFFIX)?.split_once('-')?;
    Some(OffsetAndEpoch { offset: offset.parse().ok()?, epoch: epoch.parse().ok()? })
}
