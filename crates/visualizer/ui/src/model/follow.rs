//! Follows a trace file that a run is still writing.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::PathBuf;

use super::Model;
use super::load::{LoadError, ReadPosition, append_lines};

/// Limits one poll, so that it does not delay a UI frame.
const MAX_BYTES_PER_POLL: u64 = 1 << 20;

/// An uncompressed trace file and the position up to which it was read.
pub struct Follower {
    path: PathBuf,
    end: ReadPosition,
    has_invalid_line: bool,
}

impl Follower {
    pub(crate) fn new(path: PathBuf, end: ReadPosition) -> Follower {
        Follower { path, end, has_invalid_line: false }
    }

    /// Appends the file's new events to `model` and returns their number. Call it a few times per second.
    ///
    /// # Errors
    /// If the file is missing, or is shorter than before, which means that it was replaced and must be reopened. An
    /// invalid line becomes [`Model::problem`], as in the initial load.
    pub fn poll(&mut self, model: &mut Model) -> Result<usize, LoadError> {
        if self.has_invalid_line {
            return Ok(0);
        }
        let fail = |error: std::io::Error| LoadError(format!("{}: {error}", self.path.display()));
        let mut file = File::open(&self.path).map_err(fail)?;
        let length = file.metadata().map_err(fail)?.len();
        if length < self.end.byte {
            let message = format!("another file replaced {}: open it again", self.path.display());
            return Err(LoadError(message));
        }
        file.seek(SeekFrom::Start(self.end.byte)).map_err(fail)?;
        let mut bytes = Vec::new();
        file.take(MAX_BYTES_PER_POLL).read_to_end(&mut bytes).map_err(fail)?;
        let complete_bytes = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
        if complete_bytes == 0 {
            return Ok(0);
        }
        let added = append_lines(model, &bytes[..complete_bytes], &mut self.end);
        self.has_invalid_line = model.problem().is_some();
        Ok(added)
    }
}
