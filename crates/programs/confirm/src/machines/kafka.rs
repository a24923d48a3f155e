//! Identifies the files of Kafka and ZooKeeper that a power loss or a disk replacement treats specially.

use std::path::Path;
use std::{fs, io};

/// Whether a file is an offset or time index. Kafka writes these through memory maps, which the fsync shim does not
/// see, and rebuilds missing ones from the segment.
pub fn is_index(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension == "index" || extension == "timeindex")
}

/// Whether an operator would put this file on a new disk: ZooKeeper's `myid` and, with KRaft, the output of `kafka-storage format`.
/// Removes the directory id from a `meta.properties` that is preserved.
pub fn preserve_on_new_disk(path: &Path, is_kraft: bool) -> io::Result<bool> {
    match path.file_name().and_then(|name| name.to_str()) {
        Some("myid" | "bootstrap.checkpoint") => Ok(true),
        // Kafka generates a new id for a directory that has none (KIP-858).
        Some("meta.properties") if is_kraft => {
            let text = fs::read_to_string(path)?;
            let lines = text.split_inclusive('\n').filter(|line| !line.starts_with("directory.id="));
            fs::write(path, lines.collect::<String>())?;
            Ok(true)
        }
        _ => Ok(false),
    }
}
