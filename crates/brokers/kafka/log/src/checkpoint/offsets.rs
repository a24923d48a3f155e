//! Reads and writes the checkpoints that store one offset per partition, such as high watermarks and recovery points.

use std::collections::BTreeMap;
use std::io;

use host::Disk;
use trace::Partition;

use super::{CheckpointError, decode_lines, encode_lines, expect_end, parse_field};

/// The file that stores high watermarks.
pub const REPLICATION_OFFSET_CHECKPOINT: &str = "replication-offset-checkpoint";
/// The file that stores recovery points.
pub const RECOVERY_POINT_CHECKPOINT: &str = "recovery-point-offset-checkpoint";
/// The file that stores log start offsets which DeleteRecords has moved inside a segment.
pub const LOG_START_OFFSET_CHECKPOINT: &str = "log-start-offset-checkpoint";
/// The file that stores the cleaner's first dirty offsets.
pub const CLEANER_OFFSET_CHECKPOINT: &str = "cleaner-offset-checkpoint";

/// An offset for each partition.
pub type Offsets = BTreeMap<Partition, i64>;

/// Encodes an offset checkpoint.
pub fn encode_offsets(offsets: &Offsets) -> Vec<u8> {
    encode_lines(offsets.iter().map(|(partition, offset)| format!("{} {} {offset}", partition.topic, partition.index)))
}

/// Decodes an offset checkpoint.
///
/// # Errors
/// If the file is torn, lists a partition twice, or contains a negative offset.
pub fn decode_offsets(bytes: &[u8]) -> Result<Offsets, CheckpointError> {
    let mut offsets = Offsets::new();
    for (line, text) in decode_lines(bytes)? {
        let mut fields = text.split(' ');
        let topic = fields.next().filter(|topic| !topic.is_empty());
        let topic = topic.ok_or(CheckpointError { line, problem: "missing topic name" })?;
        let (index, offset): (i32, i64) = (parse_field(line, fields.next())?, parse_field(line, fields.next())?);
        expect_end(line, fields.next())?;
        if index < 0 || offset < 0 {
            return Err(CheckpointError { line, problem: "negative partition or offset" });
        }
        if offsets.insert(Partition::new(topic, index), offset).is_some() {
            return Err(CheckpointError { line, problem: "duplicate partition" });
        }
    }
    Ok(offsets)
}

/// Reads the checkpoint at `path`. A missing file is an empty checkpoint.
///
/// # Errors
/// If the disk fails; `InvalidData` if the file is corrupt.
pub fn read_offsets(disk: &Disk, path: &str) -> io::Result<Offsets> {
    match disk.read(path) {
        Ok(bytes) => Ok(decode_offsets(&bytes)?),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Offsets::new()),
        Err(error) => Err(error),
    }
}

/// Replaces the file at `path`, durably.
///
/// # Errors
/// If the disk fails.
pub async fn write_offsets(disk: &Disk, path: &str, offsets: &Offsets) -> io::Result<()> {
    disk.write_atomically(path, &encode_offsets(offsets)).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offset_checkpoint_uses_kafkas_text_format() {
        let offsets = Offsets::from([(Partition::new("orders", 1), 7), (Partition::new("email", 0), 1234)]);
        let bytes = encode_offsets(&offsets);
        assert_eq!(bytes, b"0\n2\nemail 0 1234\norders 1 7\n");
        assert_eq!(decode_offsets(&bytes), Ok(offsets));
    }

    #[test]
    fn a_damaged_offset_checkpoint_is_an_error_that_names_the_line() {
        for (text, line) in [
            ("", 1),
            ("0\n1\nemail 0 12", 1),
            ("0\n2\nemail 0 12\n", 2),
            ("0\n1\nemail 0\n", 3),
            ("0\n1\nemail 0 -1\n", 3),
            ("0\n2\nemail 0 1\nemail 0 2\n", 4),
            ("0\n18446744073709551616\n", 2),
        ] {
            assert_eq!(decode_offsets(text.as_bytes()).unwrap_err().line, line, "{text:?}");
        }
    }
}
