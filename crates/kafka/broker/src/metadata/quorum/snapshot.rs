//! Snapshots: the cluster as it was at an offset, in place of the metadata log before it (KIP-630). Files and records are Kafka's.

use std::io;

use bytes::{Bytes, BytesMut};
use host::Disk;
use quorum::OffsetAndEpoch;
use wire::batch::{self, BatchHeader};

use super::image::Image;
use super::records;

const SUFFIX: &str = ".checkpoint";

/// A snapshot as its file holds it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Snapshot {
    /// Where the log goes on, and the epoch of the last record that the snapshot stands for.
    pub end: OffsetAndEpoch,
    /// Record batches, from the header to the footer.
    pub bytes: Bytes,
}

impl Snapshot {
    /// A snapshot of the cluster that the log describes up to `end`.
    pub fn of(image: &Image, end: OffsetAndEpoch, wall_ms: i64) -> Snapshot {
        let batches = [
            records::snapshot_header(wall_ms),
            records::batch(&image.records(), wall_ms),
            records::snapshot_footer(wall_ms),
        ];
        let (mut bytes, mut offset) = (BytesMut::new(), 0);
        for batch in batches {
            bytes.extend_from_slice(&batch::relocated(&batch, offset, end.epoch));
            offset += i64::from(BatchHeader::parse(&batch).expect("it was just built").record_count);
        }
        Snapshot { end, bytes: bytes.freeze() }
    }

    /// The cluster; none if a part of the file is damaged or missing.
    pub fn image(&self) -> Option<Image> {
        let mut image = Image::default();
        for record in records::read_snapshot(&self.bytes)? {
            image.apply(&record);
        }
        Some(image)
    }

    fn name(&self) -> String {
        format!("{:020}-{:010}{SUFFIX}", self.end.offset, self.end.epoch)
    }
}

/// The newest snapshot in a directory that is whole.
///
/// # Errors
/// Of the disk.
pub(super) fn newest(disk: &Disk, directory: &str) -> io::Result<Option<Snapshot>> {
    let mut ends: Vec<(OffsetAndEpoch, String)> =
        disk.list(directory)?.into_iter().filter_map(|entry| Some((end(&entry.name)?, entry.name))).collect();
    ends.sort_by_key(|(end, _)| std::cmp::Reverse(end.offset));
    for (end, name) in ends {
        let snapshot = Snapshot { end, bytes: disk.read(&format!("{directory}/{name}"))?.into() };
        if snapshot.image().is_some() {
            return Ok(Some(snapshot));
        }
    }
    Ok(None)
}

/// Writes a snapshot; it is on the disk afterwards, and the ones before are gone.
///
/// # Errors
/// Of the disk.
pub(super) async fn write(disk: &Disk, directory: &str, snapshot: &Snapshot) -> io::Result<()> {
    disk.write_atomically(&format!("{directory}/{}", snapshot.name()), &snapshot.bytes).await?;
    for entry in disk.list(directory)? {
        if end(&entry.name).is_some_and(|end| end.offset < snapshot.end.offset) {
            disk.delete(&format!("{directory}/{}", entry.name))?;
        }
    }
    Ok(())
}

fn end(name: &str) -> Option<OffsetAndEpoch> {
    let (offset, epoch) = name.strip_suffix(SUFFIX)?.split_once('-')?;
    Some(OffsetAndEpoch { offset: offset.parse().ok()?, epoch: epoch.parse().ok()? })
}
