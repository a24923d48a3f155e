//! Writes the trace while the cluster runs. The file can be read while it grows.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};

use trace::{Event, Header, SCHEMA_VERSION, TraceReader, TraceWriter};

use crate::ServeError;

/// The trace file of a cluster.
pub struct TraceFile {
    path: PathBuf,
    writer: TraceWriter<File>,
}

impl TraceFile {
    /// Checks, without changing anything, that a trace may be written to `path`.
    ///
    /// # Errors
    /// If `path` is a non-empty file that is not a trace, or a trace that another process is writing.
    pub fn check(path: &Path) -> Result<(), ServeError> {
        // Pipes and devices hold nothing that could be lost.
        if !path.metadata().is_ok_and(|found| found.is_file() && found.len() > 0) {
            return Ok(());
        }
        let error = |problem| Err(ServeError::Trace { path: path.to_owned(), problem });
        let file = File::open(path).map_err(ServeError::file("read", path))?;
        if matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)) {
            return error("is being written by another process");
        }
        if TraceReader::new(file).is_err() {
            return error("exists and is not a trace, so it is not replaced");
        }
        Ok(())
    }

    /// Creates the file, compressed if its name ends with `.zst`. `commit` is the Git commit that the program was built
    /// from.
    ///
    /// # Errors
    /// If the file cannot be written, or [`TraceFile::check`] fails.
    pub fn create(path: &Path, commit: &str) -> Result<TraceFile, ServeError> {
        TraceFile::check(path)?;
        let header = Header {
            format: Header::FORMAT.into(),
            schema: SCHEMA_VERSION,
            scenario: "serve".into(),
            seed: 0,
            plan: String::new(),
            version: env!("CARGO_PKG_VERSION").into(),
            commit: commit.into(),
            dropped: 0,
        };
        let compressed = path.extension().is_some_and(|extension| extension == "zst");
        let file = File::create(path).map_err(ServeError::file("create", path))?;
        // The lock only informs `check`; a file system without locks can still take the trace.
        let _ = file.try_lock();
        let writer = TraceWriter::new(file, &header, compressed).and_then(|mut writer| {
            writer.flush()?;
            Ok(writer)
        });
        Ok(TraceFile { path: path.to_owned(), writer: writer.map_err(ServeError::file("write", path))? })
    }

    /// Writes and flushes events, so that readers see them immediately.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn write(&mut self, events: &[Event]) -> Result<(), ServeError> {
        let written = events.iter().try_for_each(|event| self.writer.event(event));
        let flushed = written.and_then(|()| if events.is_empty() { Ok(()) } else { self.writer.flush() });
        flushed.map_err(ServeError::file("write", &self.path))
    }

    /// Completes and closes the file.
    ///
    /// # Errors
    /// If the remaining data cannot be written.
    pub fn finish(self) -> Result<(), ServeError> {
        let path = self.path;
        self.writer.finish().map(drop).map_err(ServeError::file("write", &path))
    }
}
